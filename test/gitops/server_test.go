//go:build gitops

package gitops

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/admission"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
	"github.com/self-scaling/self-scaling/test/internal/orders"
)

// ways are the ways to keep floors. Each has a namespace of that name.
var ways = []string{"policy", "webhook", "none"}

var (
	config *rest.Config
	client *cluster.Client
	folder string
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestMain(m *testing.M) {
	folder = must(os.MkdirTemp("", "gitops"))
	defer os.RemoveAll(folder)
	etcd, port, token := "http://127.0.0.1:"+freePort(), freePort(), rand.Text()
	key := file("key", string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(must(rsa.GenerateKey(rand.Reader, 2048)))})))
	defer daemon("etcd", "--data-dir="+folder+"/etcd", "--unsafe-no-fsync", "--listen-client-urls="+etcd, "--advertise-client-urls="+etcd, "--listen-peer-urls=http://127.0.0.1:"+freePort())()
	defer daemon("kube-apiserver", "--etcd-servers="+etcd, "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", "--secure-port="+port, "--cert-dir="+folder,
		"--token-auth-file="+file("tokens", token+",test,test,system:masters\n"), "--authorization-mode=RBAC", "--disable-admission-plugins=ServiceAccount",
		"--service-account-issuer=test", "--service-account-key-file="+key, "--service-account-signing-key-file="+key,
		"--audit-log-path="+folder+"/audit.log", "--audit-log-maxsize=0", "--audit-policy-file="+file("audit.yaml", auditPolicy),
		"--feature-gates=MutatingAdmissionPolicy=true", "--runtime-config=admissionregistration.k8s.io/v1beta1=true")()
	must(0, os.Setenv("KUBECACHEDIR", folder))
	must(0, os.Setenv("KUBECONFIG", file("kubeconfig", fmt.Sprintf(`apiVersion: v1
kind: Config
current-context: test
contexts: [{name: test, context: {cluster: test, user: test}}]
clusters: [{name: test, cluster: {server: "https://127.0.0.1:%s", certificate-authority: apiserver.crt}}]
users: [{name: test, user: {token: %q}}]`, port, token))))
	must(0, eventually(func() error { _, err := run("", "kubectl", "get", "--raw=/readyz"); return err }))
	config = must(cluster.LoadConfig())
	config.QPS, config.WarningHandler = -1, rest.NoWarnings{}
	client = must(cluster.NewClient(config))
	must(run(string(v1alpha1.CRD)+definition("keda.sh", "v1alpha1", "ScaledObject", "scaledobjects")+
		definition("external.metrics.k8s.io", "v1beta1", "ExternalMetricValue", "loads"), "kubectl", "create", "--filename=-"))
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	for _, way := range ways {
		install(ctx, way)
	}
	m.Run()
}

func definition(group, version, kind, plural string) string {
	return fmt.Sprintf(`
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: %[4]s.%[1]s, annotations: {api-approved.kubernetes.io: unapproved}}
spec:
  group: %[1]s
  scope: Namespaced
  names: {kind: %[3]s, plural: %[4]s}
  versions: [{name: %[2]s, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]
`, group, version, kind, plural)
}

// account is that of the webhook.
const account = "system:serviceaccount:webhook:self-scaling-controller"

// install creates the namespace of a way with what the chart has for it, and waits until that works.
func install(ctx context.Context, way string) {
	must(run("", "kubectl", "create", "namespace", way))
	if way == "none" {
		return
	}
	args := []string{"template", "self-scaling", "../../charts/self-scaling", "--namespace=" + way, "--set=watchNamespaces={" + way + "},engine=jobs", "--show-only=templates/floors-" + way + ".yaml"}
	if way == "policy" {
		args = append(args, "--validate", "--set=crds.enabled=false") // with the resources of the server
	} else {
		args = append(args, "--kube-version=1.33.0")
	}
	manifests := must(run("", "helm", args...))
	if way == "webhook" {
		l := must(net.Listen("tcp", "127.0.0.1:0"))
		manifests = regexp.MustCompile(`service: \{.*\}`).ReplaceAllString(manifests, "url: https://"+l.Addr().String())
		limited := rest.CopyConfig(config)
		limited.Impersonate.UserName = account
		go func() {
			must(0, admission.Serve(ctx, must(cluster.NewClient(limited)), "webhook-self-scaling-floors", l, slog.New(slog.DiscardHandler)))
		}()
	}
	must(run(manifests, "kubectl", "apply", "--server-side", "--filename=-"))
	for _, keda := range []bool{false, true} {
		m := orders.Manifest{Namespace: way, Name: "probe", KEDA: keda, Min: 2, Max: 40, Target: 60}
		must(0, eventually(func() error {
			defer remove(m)
			if err := apply(m, "tool"); err != nil {
				return err
			}
			return errors.Join(decide(m, 12, false), apply(m, "tool"), is(values(m)[:2], "12"))
		}))
	}
}

func freePort() string {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	defer l.Close()
	return fmt.Sprint(l.Addr().(*net.TCPAddr).Port)
}

func file(name, text string) string {
	path := filepath.Join(folder, name)
	must(0, errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)))
	return path
}

// daemon starts a program, and returns what ends it. If it fails before, the end of its log is shown.
func daemon(program string, args ...string) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	cmd, log := exec.CommandContext(ctx, program, args...), must(os.CreateTemp(folder, filepath.Base(program)+"-*.log"))
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = log, log, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	must(0, cmd.Start())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		defer log.Close()
		if err := cmd.Wait(); ctx.Err() == nil {
			text := must(os.ReadFile(log.Name()))
			fmt.Fprintf(os.Stderr, "%s has ended: %v\n%s", program, err, text[max(0, len(text)-2000):])
		}
	}()
	return func() { cancel(); <-ended }
}

func run(input, program string, args ...string) (string, error) {
	var problems bytes.Buffer
	cmd := exec.Command(program, args...)
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), &problems
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s %s: %w: %s%s", program, args, err, out, &problems)
	}
	return string(out), err
}

func do(input, program string, args ...string) error {
	_, err := run(input, program, args...)
	return err
}

func eventually(try func() error) error {
	for deadline := time.Now().Add(2 * time.Minute); ; time.Sleep(500 * time.Millisecond) {
		if err := try(); err == nil || time.Now().After(deadline) {
			return err
		}
	}
}

func is[T comparable](got, want T) error {
	if got != want {
		return fmt.Errorf("got %v, want %v", got, want)
	}
	return nil
}

func objects(m orders.Manifest) dynamic.ResourceInterface {
	return client.Dynamic.Resource(m.Resource()).Namespace(m.Namespace)
}

func text(m orders.Manifest) string { return string(must(m.Object().MarshalJSON())) }

func apply(m orders.Manifest, manager string) error {
	_, err := objects(m).Apply(context.Background(), m.Name, m.Object(), metav1.ApplyOptions{FieldManager: manager})
	return err
}

func remove(m orders.Manifest) {
	_ = objects(m).Delete(context.Background(), m.Name, metav1.DeleteOptions{}) // it may not exist
}

func live(m orders.Manifest) *cluster.Autoscaler {
	return &cluster.Autoscaler{Resource: m.Resource(), Object: must(objects(m).Get(context.Background(), m.Name, metav1.GetOptions{}))}
}

// values returns the minimum, the target and the window in the cluster.
func values(m orders.Manifest) string {
	a := live(m)
	least, _ := a.Live()
	target, _ := a.LiveTarget()
	window, _ := a.LiveWindow()
	return fmt.Sprint(least, target, window)
}

// decide writes a floor and, with tuning, a target of 80 % and a window of 60 s.
func decide(m orders.Manifest, floor int32, tuning bool) error {
	d := m.Decision(floor, time.Now())
	if tuning {
		d.Policy.TunedTarget, d.Policy.TunedWindow = .8, 60
	}
	return orders.Decide(context.Background(), client, live(m), d)
}

// schedule writes the floor of an event that lasts for an hour.
func schedule(ctx context.Context, m orders.Manifest, floor int32) error {
	all := cluster.NewAutoscalers()
	all.Add(m.Resource(), live(m).Object)
	now := time.Now()
	event := bind.EventFloor{Component: m.Component(), Autoscaler: all.All()[0], Replicas: floor, Event: "shop/sale", Until: now.Add(time.Hour), Before: floor}
	_, err := bind.NewKeeper(client).SetEventFloors(ctx, all, now, []bind.EventFloor{event})
	return err
}

func reconcile(namespaces ...string) error {
	_, err := bind.Reconcile(context.Background(), client, time.Now(), orders.Keep, namespaces...)
	return err
}

// released gives everything back, and compares the result with the manifest.
func released(m orders.Manifest) error {
	a := live(m)
	if err := bind.Release(context.Background(), client, a); err != nil {
		return err
	}
	fresh := m.Object()
	fresh.SetName("fresh")
	fresh = must(objects(m).Create(context.Background(), fresh, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}}))
	return errors.Join(is(fmt.Sprint(a.Object.Object["spec"]), fmt.Sprint(fresh.Object["spec"])), is(a.Object.GetAnnotations()[cluster.AnnotationComponent], ""))
}
