package clientset

import (
	"context"

	authenticationv1 "k8s.io/api/authentication/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/self-scaling/self-scaling/controller/cluster/slim"
)

// Slim returns the part of a clientset that the packages below slim need.
func Slim(all kubernetes.Interface) slim.API { return api{all} }

type api struct{ all kubernetes.Interface }

func (a api) Services(ctx context.Context, namespace, selector string) (*corev1.ServiceList, error) {
	return a.all.CoreV1().Services(namespace).List(ctx, metav1.ListOptions{LabelSelector: selector})
}

func (a api) Service(ctx context.Context, namespace, name string) (*corev1.Service, error) {
	return a.all.CoreV1().Services(namespace).Get(ctx, name, metav1.GetOptions{})
}

func (a api) Pods(ctx context.Context, namespace, selector string) (*corev1.PodList, error) {
	return a.all.CoreV1().Pods(namespace).List(ctx, metav1.ListOptions{LabelSelector: selector})
}

func (a api) Token(ctx context.Context, namespace, account string, r *authenticationv1.TokenRequest) (*authenticationv1.TokenRequest, error) {
	return a.all.CoreV1().ServiceAccounts(namespace).CreateToken(ctx, account, r, metav1.CreateOptions{})
}

func (a api) May(ctx context.Context, what authorizationv1.ResourceAttributes) (bool, error) {
	r := &authorizationv1.SelfSubjectAccessReview{Spec: authorizationv1.SelfSubjectAccessReviewSpec{ResourceAttributes: &what}}
	r, err := a.all.AuthorizationV1().SelfSubjectAccessReviews().Create(ctx, r, metav1.CreateOptions{})
	return err == nil && r.Status.Allowed, err
}

func (a api) Groups(_ context.Context) (*metav1.APIGroupList, error) {
	return a.all.Discovery().ServerGroups()
}

func (a api) Resources(_ context.Context, apiVersion string) ([]metav1.APIResource, error) {
	list, err := a.all.Discovery().ServerResourcesForGroupVersion(apiVersion)
	if err != nil {
		return nil, err
	}
	return list.APIResources, nil
}
