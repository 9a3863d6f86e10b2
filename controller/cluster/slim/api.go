package slim

import (
	"context"
	"net/http"

	authenticationv1 "k8s.io/api/authentication/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/self-scaling/self-scaling/controller/cluster"
)

// API is what the packages below this one ask of an API server. The errors are those of the server.
type API interface {
	Services(ctx context.Context, namespace, selector string) (*corev1.ServiceList, error)
	Service(ctx context.Context, namespace, name string) (*corev1.Service, error)
	Pods(ctx context.Context, namespace, selector string) (*corev1.PodList, error)
	Token(ctx context.Context, namespace, account string, r *authenticationv1.TokenRequest) (*authenticationv1.TokenRequest, error)
	May(ctx context.Context, what authorizationv1.ResourceAttributes) (bool, error)
	Groups(ctx context.Context) (*metav1.APIGroupList, error)
	Resources(ctx context.Context, apiVersion string) ([]metav1.APIResource, error)
}

// For returns the API of a client. It makes no request.
func For(c *cluster.Client) API { return api{c} }

type api struct{ client *cluster.Client }

func (a api) Services(ctx context.Context, namespace, selector string) (*corev1.ServiceList, error) {
	return List[corev1.ServiceList](ctx, a.client, Path("v1", namespace, "services"), selector)
}

func (a api) Service(ctx context.Context, namespace, name string) (*corev1.Service, error) {
	return Get[corev1.Service](ctx, a.client, Path("v1", namespace, "services", name))
}

func (a api) Pods(ctx context.Context, namespace, selector string) (*corev1.PodList, error) {
	return List[corev1.PodList](ctx, a.client, Path("v1", namespace, "pods"), selector)
}

func (a api) Token(ctx context.Context, namespace, account string, r *authenticationv1.TokenRequest) (*authenticationv1.TokenRequest, error) {
	r = r.DeepCopy()
	r.SetGroupVersionKind(authenticationv1.SchemeGroupVersion.WithKind("TokenRequest"))
	return send(ctx, Path("v1", namespace, "serviceaccounts", account, "token")(a.client.Request(http.MethodPost)), r)
}

func (a api) May(ctx context.Context, what authorizationv1.ResourceAttributes) (bool, error) {
	r := &authorizationv1.SelfSubjectAccessReview{Spec: authorizationv1.SelfSubjectAccessReviewSpec{ResourceAttributes: &what}}
	r.SetGroupVersionKind(authorizationv1.SchemeGroupVersion.WithKind("SelfSubjectAccessReview"))
	r, err := send(ctx, Path(r.APIVersion, "", "selfsubjectaccessreviews")(a.client.Request(http.MethodPost)), r)
	return err == nil && r.Status.Allowed, err
}

func (a api) Groups(ctx context.Context) (*metav1.APIGroupList, error) {
	list, err := decode[metav1.APIGroupList](a.client.Request(http.MethodGet).AbsPath("/apis").Do(ctx))
	if err == nil { // the list lacks the core group
		list.Groups = append(list.Groups, metav1.APIGroup{Versions: []metav1.GroupVersionForDiscovery{{GroupVersion: "v1", Version: "v1"}}})
	}
	return list, err
}

func (a api) Resources(ctx context.Context, apiVersion string) ([]metav1.APIResource, error) {
	return a.client.Resources(ctx, apiVersion)
}
