//go:build gitops

package gitops

import (
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

var versitygw = flag.String("versitygw", "", "the `program` versitygw")

// outsideNamespace has no admission, like a cluster without the chart.
const outsideNamespace = "none"

// A checkout is a user's folder with the chart in it. Its PATH has the built programs.
type checkout struct{ dir, path string }

// newCheckout also deletes the CRDs, so that only the documented commands can bring them back.
func newCheckout(t *testing.T) *checkout {
	t.Helper()
	if *selfscale == "" || *steady == "" || *versitygw == "" {
		t.Skip("make test-versity runs it")
	}
	c := &checkout{dir: t.TempDir(), path: filepath.Dir(*selfscale) + ":" + filepath.Dir(*versitygw) + ":" + os.Getenv("PATH")}
	check(t, os.Symlink(must(filepath.Abs("../../charts")), filepath.Join(c.dir, "charts")))
	for _, crd := range must(filepath.Glob(chart + "/files/scaling*.yaml")) {
		check(t, do("", "kubectl", "delete", "--ignore-not-found", "--timeout=1m", "--filename="+crd))
	}
	return c
}

// shell returns the arguments of env that run a line in the checkout.
func (c *checkout) shell(line string) []string {
	return []string{"PATH=" + c.path, "sh", "-ec", `cd "$0"; exec ` + line, c.dir}
}

// prepare finds the block of docs/reference/special-setups.md whose last command begins with prefix. It runs the commands
// before that one, and returns the last.
func (c *checkout) prepare(t *testing.T, prefix string) string {
	t.Helper()
	manual := string(must(os.ReadFile("../../docs/reference/special-setups.md")))
	block := regexp.MustCompile("```console\n((?:\\$ .*\n)*)\\$ (" + regexp.QuoteMeta(prefix) + ".*)\n```").FindStringSubmatch(manual)
	if block == nil {
		t.Fatalf("no block of docs/reference/special-setups.md ends with %s", prefix)
	}
	for line := range strings.Lines(block[1]) {
		check(t, do("", "env", c.shell(strings.TrimPrefix(line, "$ "))...))
	}
	check(t, do("", "kubectl", "wait", "--for=condition=Established", "--timeout=1m", "crd", "--all"))
	return block[2]
}

// answersOK checks that a URL answers with the status 200.
func answersOK(url string) error {
	response, err := http.Get(url)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	return is(response.StatusCode, http.StatusOK)
}

// raisesAndReleasesAFloor follows the manual for a workload with two days of history in the store: the process
// that start starts finds it, raises its minimum in mode Auto, and leaves the floor for selfscale release.
func raisesAndReleasesAFloor(t *testing.T, address string, start func() (stop func())) {
	t.Helper()
	const in = "--namespace=" + outsideNamespace
	manifest := fmt.Sprintf(labelledWorkload, "s0", "", "")
	check(t, do(manifest, "kubectl", "apply", "--server-side", "--validate=false", in, "--filename=-"))
	defer func() { check(t, do(manifest, "kubectl", "delete", in, "--filename=-")) }()
	minimum := func() int {
		return must(strconv.Atoi(must(run("", "kubectl", "get", "hpa/s0", in, "--output=jsonpath={.spec.minReplicas}"))))
	}
	infer := func() error { return do("", *selfscale, "infer", "--wait", "--server=http://"+address) }

	stop := start()
	defer stop()
	check(t, eventually(func() error { return answersOK("http://" + address + "/") }))
	check(t, eventually(func() error { return do("", "kubectl", "get", "scalingpolicy/s0", in) }))
	check(t, eventually(infer))
	check(t, is(minimum(), 2)) // in mode Shadow

	check(t, do("", "kubectl", "patch", "scalingpolicy/s0", in, "--type=merge", `--patch={"spec":{"mode":"Auto"}}`))
	check(t, eventually(func() error {
		err := infer()
		if minimum() <= 2 {
			return errors.Join(errors.New("the HPA has no floor"), err)
		}
		return err
	}))

	stop()
	if minimum() <= 2 {
		t.Error("the floor has gone with the process, but the manual says that it stays")
	}
	check(t, do("", *selfscale, "release", "--all"))
	check(t, is(minimum(), 2))
}

func TestOutsideTheClusterWithAFolder(t *testing.T) {
	c := newCheckout(t)
	line, address := c.prepare(t, "selfscale serve --data ./data"), "127.0.0.1:"+freePort()
	start := func() (stop func()) { return daemon("env", c.shell(line+" --listen="+address)...) }

	stop := start() // the folder does not exist yet
	defer stop()
	check(t, eventually(func() error { return answersOK("http://" + address + "/v1/status") }))
	stop()

	data := filepath.Join(c.dir, "data")
	check(t, os.RemoveAll(data)) // steady is the first to write a history
	check(t, do("", *steady, "-data="+data, "-namespace="+outsideNamespace))
	raisesAndReleasesAFloor(t, address, start)
}

// composeService is what a plain process can follow of a service in compose.yaml.
type composeService struct {
	Entrypoint, Command []string
	Environment         map[string]string
	Healthcheck         struct{ Test []string }
}

// composeServices reads compose.yaml as Compose does when no variable is set. Local turns the addresses and paths
// of containers into those of this machine.
func composeServices(t *testing.T, local *strings.Replacer) map[string]composeService {
	t.Helper()
	written := string(must(os.ReadFile("../../compose.yaml")))
	expanded := regexp.MustCompile(`\$\{\w+:-([^}]*)\}`).ReplaceAllString(written, "$1")
	var compose struct{ Services map[string]composeService }
	check(t, yaml.Unmarshal([]byte(local.Replace(expanded)), &compose))
	for name, s := range compose.Services {
		if command := strings.Join(s.Command, " "); !strings.Contains(command, "127.0.0.1:") || strings.Contains(command, "0.0.0.0") {
			t.Fatalf("the service %s would not stay on loopback: %s", name, command)
		}
	}
	return compose.Services
}

// process returns the arguments of env that run a command with only the service's variables.
func (s composeService) process(path string, command ...string) []string {
	args := []string{"-i", "PATH=" + path}
	for name, value := range s.Environment {
		args = append(args, name+"="+value)
	}
	return append(args, command...)
}

// No container runs here. Each service is a process with the command and the environment of compose.yaml.
func TestOutsideTheClusterWithCompose(t *testing.T) {
	c := newCheckout(t)
	c.prepare(t, "docker compose up")
	storeAddress, address := "127.0.0.1:"+freePort(), "127.0.0.1:"+freePort()
	kubeconfig := file("compose/kubeconfig", must(run("", "kubectl", "config", "view", "--minify", "--flatten")))
	volume := filepath.Join(c.dir, "objects")
	services := composeServices(t, strings.NewReplacer(
		"--port :9000", "--port "+storeAddress, "store:9000", storeAddress, "127.0.0.1:9000", storeAddress, "0.0.0.0:8080", address,
		" /data", " "+volume, "--iam-dir /tmp", "--iam-dir "+t.TempDir(), "=/etc/kubeconfig", "="+kubeconfig,
	))
	// The image's entrypoint is selfscale.
	start := func(s composeService) (stop func()) {
		return daemon("env", s.process(c.path, slices.Concat([]string{*selfscale}, s.Command)...)...)
	}

	t.Run("up", func(t *testing.T) {
		store, server := services["store"], services["selfscale"]
		stop := daemon("env", store.process(c.path, slices.Concat(store.Entrypoint, store.Command)...)...)
		defer stop()
		health := store.Healthcheck.Test
		check(t, eventually(func() error { return answersOK(health[len(health)-1]) }))
		data := slices.IndexFunc(server.Command, func(arg string) bool { return strings.HasPrefix(arg, "--data=") })
		if data < 0 {
			t.Fatalf("the command %q names no store", server.Command)
		}
		check(t, do("", "env", server.process(c.path, *steady, server.Command[data], "-namespace="+outsideNamespace)...))
		raisesAndReleasesAFloor(t, address, func() func() { return start(server) })
		if heads, err := os.ReadDir(filepath.Join(volume, "self-scaling", "heads")); len(heads) == 0 {
			t.Errorf("the volume has no heads of a store: %v", err)
		}
	})
	t.Run("demo", func(t *testing.T) {
		stop := start(services["demo"])
		defer stop()
		check(t, eventually(func() error { return answersOK("http://" + address + "/v1/status") }))
	})
}

func TestTheAPIServerAcceptsTheS3Example(t *testing.T) {
	check(t, do("", "kubectl", "apply", "--server-side", "--dry-run=server", "--validate=strict", "--namespace=none", "--filename=../../examples/s3/versitygw.yaml"))
}
