package clientset

import (
	"testing"

	"k8s.io/client-go/rest"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
)

func TestAKubeconfigMayLogInByOIDC(t *testing.T) {
	login := &clientcmdapi.AuthProviderConfig{Name: "oidc", Config: map[string]string{"idp-issuer-url": "https://127.0.0.1:1", "client-id": "kubectl"}}
	if _, err := rest.HTTPClientFor(&rest.Config{Host: "https://127.0.0.1:1", AuthProvider: login}); err != nil {
		t.Error(err)
	}
}
