package uninstall

import (
	"context"
	"errors"
	"fmt"

	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/self-scaling/self-scaling/controller/cluster"
)

// DeleteRole deletes the Role of the uninstall's hooks, and its RoleBinding of the same name, in each namespace that
// still has them. Helm leaves both, because the last hook needs them after the release is gone.
func DeleteRole(ctx context.Context, client *cluster.Client, name string, namespaces ...string) error {
	var errs []error
	for _, namespace := range namespaces {
		errs = append(errs, cluster.Error("delete Role "+namespace+"/"+name, deleteRole(ctx, client, namespace, name)))
	}
	return errors.Join(errs...)
}

// deleteRole leaves the RoleBinding to the garbage collector: without one of the two, we may not delete the other.
func deleteRole(ctx context.Context, client *cluster.Client, namespace, name string) error {
	roles := client.Metadata.Resource(rbacv1.SchemeGroupVersion.WithResource("roles")).Namespace(namespace)
	role, err := roles.Get(ctx, name, metav1.GetOptions{})
	if apierrors.IsForbidden(err) || apierrors.IsNotFound(err) { // it is already gone
		return nil
	}
	if err != nil {
		return err
	}
	owner := fmt.Appendf(nil, `{"metadata": {"ownerReferences": [{"apiVersion": %q, "kind": "Role", "name": %q, "uid": %q}]}}`, rbacv1.SchemeGroupVersion, name, role.UID)
	bindings := client.Metadata.Resource(rbacv1.SchemeGroupVersion.WithResource("rolebindings")).Namespace(namespace)
	if _, err := bindings.Patch(ctx, name, types.MergePatchType, owner, metav1.PatchOptions{}); err != nil {
		return err
	}
	return roles.Delete(ctx, name, metav1.DeleteOptions{})
}
