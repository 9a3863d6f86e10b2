//go:build page

package page

import (
	"crypto/rand"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/security"
	"github.com/chromedp/chromedp"
)

// workloadIn returns a namespace with a Deployment and its HPA.
func workloadIn(namespace, name string) string {
	return fmt.Sprintf(`
---
{apiVersion: v1, kind: Namespace, metadata: {name: %[1]s}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: %[2]s, namespace: %[1]s}
spec: {selector: {matchLabels: {app: %[2]s}}, template: {metadata: {labels: {app: %[2]s}}, spec: {containers: [{name: a, image: none}]}}}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: %[2]s, namespace: %[1]s}
spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: %[2]s}, maxReplicas: 10}
`, namespace, name)
}

// The RoleBinding is on a real API server, and refers to the chart's own ClusterRole.
func TestATeamWithARoleBindingSeesOnlyItsNamespace(t *testing.T) {
	provider, dir := trusting(t)
	roles := must(exec.Command("helm", "template", "self-scaling", "../../charts/self-scaling", "--namespace=default", "--kube-version=1.33.0",
		"--set=mode=standalone", "--show-only=templates/rbac.yaml").Output())
	apply := exec.Command("kubectl", "apply", "--server-side", "--filename=-", "--kubeconfig="+dir+"/kubeconfig", "--cache-dir="+dir)
	apply.Stdin = strings.NewReader(string(roles) + workloadIn("shop", "checkout") + workloadIn("bank", "ledger") + `---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: scaling, namespace: shop}
roleRef: {kind: ClusterRole, name: default-self-scaling-edit}
subjects: [{kind: Group, name: shop-team}]
`)
	if out, err := apply.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	address := freeAddress()
	w := serve(t, address, "--data="+dir+"/data", "--kubeconfig="+dir+"/kubeconfig", "--auth=kubernetes", "--audience=self-scaling",
		"--login-issuer="+provider.Issuer(), "--login-client-id="+provider.ClientID, "--login-url=http://"+address, "--login-secrets="+dir)
	p := newTab(t, desk)
	must(chromedp.Call(p.ctx, security.SetIgnoreCertificateErrors, security.SetIgnoreCertificateErrorsParams{Ignore: true})) // that of the provider
	const button = "Sign in with your cluster account"
	p.open(w.url + "#/components")
	p.sees(button)
	jane := member("shop-team")
	for range 200 { // so many that the browser has to collect the session in several cookies
		jane.Groups = append(jane.Groups, rand.Text())
	}
	provider.QueueUser(jane)
	p.click("button", button)

	p.sees("checkout")
	p.sees("1 namespace")
	p.until("nothing of the other namespace or of the whole installation is shown", `!/ledger|Pause all|Read only/.test(document.body.innerText) && !document.querySelector('nav a[href="#/runs"]')`)
	p.accessible()
	p.shoot("team")
	for path, want := range map[string]int{"v1/components/shop/checkout/checkout": 200, "v1/components/bank/ledger/ledger": 403, "v1/savings": 200, "v1/runs": 403} {
		var got int
		p.eval(fmt.Sprintf(`fetch(%q).then(r => r.status)`, path), &got)
		if got != want {
			t.Errorf("GET %s: %d, want %d", path, got, want)
		}
	}
}
