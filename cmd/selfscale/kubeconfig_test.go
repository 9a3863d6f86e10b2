package main

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
)

// A login plugin exists only in a program that links it, so this test runs the program.
func TestAKubeconfigMayLogInByOIDC(t *testing.T) {
	token := "e30." + base64.RawURLEncoding.EncodeToString([]byte(`{"exp":4000000000}`)) + ".e30"
	api := clustertest.New(t, clustertest.Kinds()...)
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer "+token {
			http.Error(w, "the token is missing", http.StatusUnauthorized)
			return
		}
		api.ServeHTTP(w, r)
	}))
	defer server.Close()
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	text := fmt.Appendf(nil, `current-context: test
contexts: [{name: test, context: {cluster: test, user: test}}]
clusters: [{name: test, cluster: {server: %[1]q, insecure-skip-tls-verify: true}}]
users: [{name: test, user: {auth-provider: {name: oidc, config: {idp-issuer-url: %[1]q, client-id: kubectl, id-token: %[2]q}}}}]
`, server.URL, token)
	if err := os.WriteFile(kubeconfig, text, 0o600); err != nil {
		t.Fatal(err)
	}
	out, err := exec.CommandContext(t.Context(), "selfscale", "release", "--all", "--kubeconfig", kubeconfig).CombinedOutput()
	if err != nil || api.Requests() == 0 {
		t.Errorf("%v after %d requests: %s", err, api.Requests(), out)
	}
}
