package doctor_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
)

func TestAMissingImageOrStorageClassIsNamed(t *testing.T) {
	const waiting = `---
apiVersion: v1
kind: Pod
metadata: {name: one, namespace: release, labels: {app.kubernetes.io/part-of: self-scaling}}
spec: {volumes: [{name: tmp, emptyDir: {}}, {name: data, persistentVolumeClaim: {claimName: data}}]}
status: {phase: Pending, containerStatuses: [{image: "example.org/selfscale:1", state: {waiting: {reason: %s}}}]}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data, namespace: release}
spec: {%s}
status: {phase: %s}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: slow}
`
	all := append(kinds(), clustertest.Kind{APIVersion: "v1", Kind: "PersistentVolumeClaim", Resource: "persistentvolumeclaims"},
		clustertest.Kind{APIVersion: "storage.k8s.io/v1", Kind: "StorageClass", Resource: "storageclasses"})
	for _, tt := range []struct{ reason, claim, phase, want string }{
		{"ImagePullBackOff", "", "Bound", "pod release/one cannot get the image example.org/selfscale:1"},
		{"ContainerCreating", "", "Pending", "waits for the volume data: the cluster has no default StorageClass"},
		{"ContainerCreating", "storageClassName: fast", "Pending", "the cluster has no StorageClass fast"},
		{"ContainerCreating", "storageClassName: slow", "Pending", ""},
		{"ContainerCreating", "", "Bound", ""},
	} {
		_, rest := examine(t, all, whole+fmt.Sprintf(waiting, tt.reason, tt.claim, tt.phase), nil)
		if got := strings.Join(rest, "\n"); !strings.Contains(got, tt.want) || tt.want == "" && got != "" {
			t.Errorf("%+v: the findings are %q", tt, got)
		}
	}
}
