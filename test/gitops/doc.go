// Package gitops deploys autoscalers under a floor, on a real API server with the admission of the chart:
// with kubectl, Helm, the apply library of Flux and, by hand, Argo CD. It is a module of its own, because
// it links that library. From the top folder:
//
//	make test-gitops
//
// The tests start etcd, kube-apiserver and kube-controller-manager of the PATH on the loopback interface,
// and use its kubectl, helm and helm4. To try another version of Kubernetes, put its programs first. Some
// tests run only if they are asked for: those of make test-pause, test-writes, test-tenants and test-standalone, and
//
//	go test -tags gitops -run ArgoCD . -args -argocd PROGRAM -argocd-crds FOLDER
//
// Argo CD needs git, redis-server and its own git-verify-wrapper.sh in the PATH. Its controller serves
// metrics on all interfaces, so give that test a network namespace of its own.
package gitops
