package history

import "bytes"

// This file finds the workload of a pod by the pod's name.

// Kubernetes cuts the name of a pod's owner, with a dash, to longestStem characters, and adds
// randomLength random ones.
const (
	longestStem  = 58
	randomLength = 5
)

// origin is what the name of a pod says about its owner.
type origin int

const (
	ofNobody      origin = iota
	ofStatefulSet        // web-0
	ofDaemonSet          // web-x2x4z
	ofDeployment         // web-7d9f8c6b5d-x2x4z
	ofCronJob            // web-29540160-x2x4z
)

// generated reports whether a text has only the characters that Kubernetes adds to names. They
// make no words.
func generated(b []byte) bool { return len(bytes.TrimLeft(b, "bcdfghjklmnpqrstvwxz2456789")) == 0 }

func digits(b []byte) bool { return len(b) > 0 && len(bytes.TrimLeft(b, "0123456789")) == 0 }

// lastWord cuts a name at its last dash. Word is empty if there is none.
func lastWord(name []byte) (before, word []byte) {
	if i := bytes.LastIndexByte(name, '-'); i > 0 {
		return name[:i], name[i+1:]
	}
	return name, nil
}

// workload returns the name of the workload of a pod. It is a part of the pod's name.
func workload(pod []byte) ([]byte, origin) {
	owner, word := lastWord(pod)
	cut := len(pod) == longestStem+randomLength && len(word) != randomLength && generated(pod[longestStem:])
	switch {
	case cut:
		owner = pod[:longestStem]
	case len(word) < randomLength && digits(word):
		return owner, ofStatefulSet
	case len(word) != randomLength || !generated(word):
		return pod, ofNobody
	}
	name, word := lastWord(owner)
	switch n := len(word); {
	// The name of a Job has the minutes since 1970. No hash begins with these digits.
	case digits(word) && (word[0] == '2' || word[0] == '3') && (n == 8 || cut && n >= 5 && n < 8):
		return name, ofCronJob
	case generated(word) && n <= 10 && (n >= 6 || cut && n > 0):
		return name, ofDeployment
	case cut:
		return owner, ofDeployment
	}
	return owner, ofDaemonSet
}

// isPod reports whether a name can only be that of a pod.
func isPod(name []byte) bool {
	if n := len(name); n <= randomLength || name[n-randomLength-1] != '-' && n != longestStem+randomLength {
		return false
	}
	_, of := workload(name)
	return of >= ofDeployment
}

// scrapers are the programs that measure the pods of others. Their names are in labels such as
// service and app.
var scrapers = [][]byte{[]byte("kubelet"), []byte("cadvisor"), []byte("kube-state-metrics")}

// scrapes reports whether a name is that of the program that has measured something else.
func scrapes(name, measured []byte) bool {
	for _, s := range scrapers {
		if bytes.HasSuffix(name, s) && !bytes.Contains(measured, s) {
			return true
		}
	}
	return false
}

// complete adds the names that a file does not have. A pod has the name of its workload, a
// component alone is a service of its own, as on a cluster without labels, and a file without
// any name has one component, which is called as the file.
func (f *file) complete(n *names) {
	if n.pod == nil && isPod(n.component) {
		n.pod, n.component = n.component, nil
	}
	if n.pod != nil && scrapes(n.service, n.pod) {
		n.service = nil
	}
	if n.pod != nil && (len(n.component) == 0 || scrapes(n.component, n.pod)) {
		n.component = nil
	}
	switch {
	case n.component != nil:
	case n.pod != nil:
		var of origin
		n.component, of = workload(n.pod)
		if n.naming = byPod; of == ofCronJob {
			n.naming = byJob
		}
	case n.service != nil:
		n.component = n.service
	default:
		n.component, n.container, n.naming = f.itself, nil, byFile
	}
	if n.service == nil {
		n.service = n.component
	}
}

// naming says where the name of a component comes from.
type naming uint8

const (
	byColumn naming = iota
	byPod
	byJob
	byFile
)
