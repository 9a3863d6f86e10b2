// Package permissions checks the permissions of an account, for programs that have a clientset.
// Package slim/permissions does the work.
package permissions

import (
	"context"

	"k8s.io/client-go/kubernetes"

	"github.com/self-scaling/self-scaling/controller/cluster/clientset"
	"github.com/self-scaling/self-scaling/controller/cluster/slim/permissions"
)

// Grant is [permissions.Grant].
type Grant permissions.Grant

// Report is [permissions.Report].
type Report permissions.Report

// Parse is [permissions.Parse].
func Parse(s string) (Grant, error) {
	out, err := permissions.Parse(s)
	return Grant(out), err
}

// Check is [permissions.Check].
func Check(ctx context.Context, client kubernetes.Interface, grants []Grant) (Report, error) {
	all := make([]permissions.Grant, len(grants))
	for i, g := range grants {
		all[i] = permissions.Grant(g)
	}
	out, err := permissions.Check(ctx, clientset.Slim(client), all)
	return Report(out), err
}
