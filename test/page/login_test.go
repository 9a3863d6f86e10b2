//go:build page

package page

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/security"
	"github.com/chromedp/chromedp"
	"github.com/oauth2-proxy/mockoidc"

	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// trusting starts an OIDC provider and an API server that trusts it. The folder has a kubeconfig and the
// secrets of the login. Members of the group viewers may read.
func trusting(t *testing.T) (provider *mockoidc.MockOIDC, dir string) {
	dir = t.TempDir()
	file := func(name, text string) string {
		return must(filepath.Join(dir, name), os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	certified := httptest.NewTLSServer(nil)
	certified.Close()
	provider = must(mockoidc.NewServer(nil))
	must(0, provider.Start(must(tls.Listen("tcp", "127.0.0.1:0", certified.TLS)), certified.TLS.Clone()))
	t.Cleanup(func() { _ = provider.Server.Close() })
	file("clientSecret", provider.ClientSecret)
	file("sessionKey", rand.Text()+rand.Text())
	ca := file("ca.crt", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certified.Certificate().Raw})))
	key := file("key", string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(must(mockoidc.RandomKeypair(2048)).PrivateKey)})))

	etcd, address, token := "http://"+freeAddress(), freeAddress(), rand.Text()
	daemon(t, "etcd", "--data-dir="+dir+"/etcd", "--unsafe-no-fsync", "--listen-client-urls="+etcd, "--advertise-client-urls="+etcd, "--listen-peer-urls=http://"+freeAddress())
	daemon(t, "kube-apiserver", "--etcd-servers="+etcd, "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none",
		"--secure-port="+strings.TrimPrefix(address, "127.0.0.1:"), "--cert-dir="+dir, "--token-auth-file="+file("tokens", token+",test,test,system:masters\n"), "--authorization-mode=RBAC",
		"--service-account-issuer=test", "--service-account-key-file="+key, "--service-account-signing-key-file="+key,
		"--oidc-issuer-url="+provider.Issuer(), "--oidc-client-id="+provider.ClientID, "--oidc-ca-file="+ca, "--oidc-username-claim=email", "--oidc-groups-claim=groups")
	config := file("kubeconfig", fmt.Sprintf(`current-context: test
contexts: [{name: test, context: {cluster: test, user: test}}]
clusters: [{name: test, cluster: {server: "https://%s", certificate-authority: apiserver.crt}}]
users: [{name: test, user: {token: %s}}]`, address, token))
	objects := file("objects.yaml", string(v1alpha1.CRD)+`
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: viewer}, rules: [{apiGroups: [self-scaling.github.io], resources: ["*"], verbs: [get]}]}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRoleBinding, metadata: {name: viewers}, roleRef: {kind: ClusterRole, name: viewer}, subjects: [{kind: Group, name: viewers}]}`)
	session := must(provider.SessionStore.NewSession("openid email groups", "", member("viewers"), "", ""))
	for _, args := range [][]string{
		{"get", "--raw=/readyz"}, {"apply", "--server-side", "--filename=" + objects}, {"get", "scalingpolicies"},
		{"auth", "whoami", "--token=" + must(session.IDToken(provider.Config(), provider.Keypair, provider.Now()))},
	} {
		eventually(t, "kubectl "+args[0], func() bool {
			return exec.Command("kubectl", append(args, "--kubeconfig="+config, "--cache-dir="+dir)...).Run() == nil
		})
	}
	return provider, dir
}

func member(group string) *mockoidc.MockUser {
	return &mockoidc.MockUser{Subject: "jane", Email: "jane@example.org", EmailVerified: true, Groups: []string{group}}
}

// People log in through the provider that a real API server trusts, and have the permissions that it gives them.
func TestLoginThroughTheClustersProvider(t *testing.T) {
	provider, dir := trusting(t)
	address := freeAddress()
	w := serve(t, address, "--data="+dir+"/data", "--kubeconfig="+dir+"/kubeconfig", "--auth=kubernetes", "--audience=self-scaling",
		"--login-issuer="+provider.Issuer(), "--login-client-id="+provider.ClientID, "--login-url=http://"+address, "--login-secrets="+dir)
	p := newTab(t, desk)
	must(chromedp.Call(p.ctx, security.SetIgnoreCertificateErrors, security.SetIgnoreCertificateErrorsParams{Ignore: true})) // that of the provider
	const button = "Sign in with your cluster account"
	answers := func(method, path string, want int) {
		t.Helper()
		var got int
		if p.eval(fmt.Sprintf(`fetch(%q, {method: %q}).then(r => r.status)`, path, method), &got); got != want {
			t.Errorf("%s %s: %d, want %d", method, path, got, want)
		}
	}
	p.open(w.url + "#/savings?days=7")
	p.sees(button)
	p.accessible()
	p.shoot("login")
	provider.QueueUser(member("viewers"))
	p.click("button", button)
	p.sees("Read only")
	p.until("the view is the same, and scripts see no secret", `location.hash === '#/savings?days=7' && document.cookie === '' && sessionStorage.length === 0`)
	answers("GET", "v1/savings.csv", 200)
	answers("PUT", "v1/pause", 403)

	// A session that ends is renewed, with the groups that the user has then.
	provider.QueueUser(member("system:masters"))
	answers("POST", "logout", 204)
	p.sees("Pause all")
	answers("PUT", "v1/pause", 200)

	p.click("summary", "Settings")
	p.sees("Signed in as jane@example.org")
	p.click("button", "Sign out")
	p.sees(button)
	answers("GET", "v1/status", 401)

	provider.QueueUser(member("strangers"))
	p.click("button", button)
	p.sees("jane@example.org must have the right to get components")
}
