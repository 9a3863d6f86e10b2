package main

import (
	"context"
	"debug/elf"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
)

// Versions of what the cluster runs. Argo's is chosen by the user.
const (
	kubernetesVersion    = "v1.34.3"
	newestVersion        = "v1.37.3" // as tools/kubernetes-newest/go.mod requires it
	etcdVersion          = "v3.6.4"  // as tools/kubernetes/go.mod requires it
	metricsServerVersion = "v0.8.0"  // as tools/kubernetes/go.mod requires it
	metricsServerPackage = "sigs.k8s.io/metrics-server/cmd/metrics-server"
	// MinIO's last version. The module proxy has its releases only by the names of their commits.
	minioVersion   = "v0.0.0-20260212201848-7aac2a2c5b7c"
	minioPackage   = "github.com/minio/minio"
	helmVersion    = "v3.18.6" // as test/chart/go.mod requires it, which renders with it
	helmPackage    = "helm.sh/helm/v3/cmd/helm"
	corednsVersion = "v1.14.7" // as tools/coredns/go.mod requires it
	corednsPackage = "github.com/self-scaling/self-scaling/test/cluster/tools/coredns"
	kwokVersion    = "v0.8.0"
	kwokPackage    = "sigs.k8s.io/kwok/cmd/kwok"
	kedaVersion    = "v2.20.2"
	kedaModule     = "github.com/kedacore/keda/v2"
	modelVersion   = "v0.10.2"
	modelModule    = "github.com/llm-d/llm-d-inference-sim"
	helm4Version   = "v4.2.0"
	helm4Module    = "helm.sh/helm/v4"
	versityVersion = "v1.8.0"
	versityPackage = "github.com/versity/versitygw/cmd/versitygw"
)

// A tool is a binary that is built or installed once per version and kept in the cache.
type tool struct {
	name, version string
	pkg           string // package of its main function
	module        string // folder of the module that pins it, as seen from tools; "": none, it is built as pkg@version
	sources       string // the module that is built with its own replacements, instead
	ldflags       string
	// prebuilt is installed instead where it can be had, which takes seconds instead of minutes.
	prebuilt prebuilt
	inImage  bool // it runs in an image that has no libraries, so it must be linked statically
}

func (t tool) folder() string { return t.name + "-" + t.version }

// toolbox builds tools into dir/<tool>-<version>/<tool>.
type toolbox struct {
	dir    string // the cache
	source string // folder of the modules that pin tools
	log    func(format string, args ...any)
}

// path returns where a tool is kept: the prebuilt program if that is installed, or else the one
// from the sources.
func (b toolbox) path(t tool) string {
	if t.prebuilt.pkg != "" {
		path := b.prebuiltPath(t)
		if _, err := os.Stat(path); err == nil {
			return path
		}
	}
	return filepath.Join(b.dir, t.folder(), t.name)
}

// tools lists what a cluster with this version of Argo needs.
func tools(argo string) []tool {
	var all []tool
	for _, program := range [][2]string{
		{"kubectl", "client"}, {"kube-apiserver", "server"}, {"kube-controller-manager", "server"},
		{"kube-scheduler", "server"}, {"kubelet", "node"}, {"kube-proxy", "node"},
	} {
		all = append(all, kubernetesProgram(program[0], program[1]))
	}
	all = append(all, tool{name: "etcd", version: etcdVersion, pkg: "go.etcd.io/etcd/server/v3", module: "kubernetes", prebuilt: debianEtcd})
	module := argoModule(argo)
	for _, name := range []string{"argo", "argoexec", "workflow-controller"} {
		all = append(all, tool{name: name, version: argo, pkg: module + "/cmd/" + name, module: "argo-" + argoMajor(argo), ldflags: "-X " + module + ".version=" + argo, inImage: true})
	}
	return append(all,
		tool{name: "metrics-server", version: metricsServerVersion, pkg: metricsServerPackage, module: "kubernetes", inImage: true},
		tool{name: "minio", version: minioVersion, pkg: minioPackage, prebuilt: conda("minio-server", "v2025.01.20", "minio"), inImage: true},
		tool{name: "coredns", version: corednsVersion, pkg: corednsPackage, module: "coredns", prebuilt: conda("coredns", "v1.8.4", "coredns"), inImage: true},
		tool{name: "helm", version: helmVersion, pkg: helmPackage, module: "../../chart", ldflags: "-X helm.sh/helm/v3/internal/version.version=" + helmVersion,
			prebuilt: conda("kubernetes-helm", "v3.19.0", "helm")},
		tool{name: "helm4", version: helm4Version, pkg: "./cmd/helm", sources: helm4Module, prebuilt: conda("kubernetes-helm", helm4Version, "helm")})
}

// kubernetesProgram returns a program of Kubernetes' client, server or node. With KUBERNETES=newest
// only the node keeps its version, because a kubelet may be three releases behind the API server.
func kubernetesProgram(name, part string) tool {
	t := tool{name: name, pkg: "k8s.io/kubernetes/cmd/" + name, version: newestVersion, module: "kubernetes-newest"}
	if os.Getenv("KUBERNETES") != "newest" || part == "node" {
		t.version, t.module, t.prebuilt = kubernetesVersion, "kubernetes", conda("kubernetes-"+part, kubernetesVersion, name)
	}
	t.ldflags = "-X k8s.io/component-base/version.gitVersion=" + t.version
	return t
}

// named returns the tools with these names, of the cluster's own and those that only some tests need.
func named(argo string, names []string) ([]tool, error) {
	all := slices.Concat(tools(argo), kedaPrograms, []tool{simulator, modelServer, versityGateway})
	var found []tool
	for _, name := range names {
		i := slices.IndexFunc(all, func(t tool) bool { return t.name == name })
		if i < 0 {
			var known []string
			for _, t := range all {
				known = append(known, t.name)
			}
			return nil, fmt.Errorf("unknown program %q: choose from %s", name, strings.Join(known, ", "))
		}
		found = append(found, all[i])
	}
	return found, nil
}

// withoutNode are the programs of the tests that start an API server, but no node.
var withoutNode = []string{"etcd", "kube-apiserver", "kube-controller-manager", "kubectl", "helm", "helm4"}

// versityGateway is the S3 server of compose.yaml.
var versityGateway = tool{name: "versitygw", version: versityVersion, pkg: versityPackage}

// kedaPrograms are KEDA's operator, its metrics server and its webhook.
var kedaPrograms = []tool{
	{name: "keda", version: kedaVersion, pkg: "./cmd/operator", sources: kedaModule, inImage: true},
	{name: "keda-adapter", version: kedaVersion, pkg: "./cmd/adapter", sources: kedaModule, inImage: true},
	{name: "keda-admission-webhooks", version: kedaVersion, pkg: "./cmd/webhooks", sources: kedaModule, inImage: true},
}

// simulator is built only for the tests of scale: it plays the nodes of a large
// cluster.
var simulator = tool{name: "kwok", version: kwokVersion, pkg: kwokPackage}

// modelServer is built only for the test of queues: it plays vLLM without a GPU.
var modelServer = tool{name: "llm-d-inference-sim", version: modelVersion, pkg: "./cmd/llm-d-inference-sim", sources: modelModule, inImage: true}

func argoMajor(version string) string { major, _, _ := strings.Cut(version, "."); return major }
func argoModule(version string) string {
	return "github.com/argoproj/argo-workflows/" + argoMajor(version)
}

// build gets the tools that the cache does not hold yet, prebuilt or else from
// their sources: those of one module one after the other, since they share most
// packages, and two modules at a time, so that one is compiled while the other is
// downloaded or linked. A binary is moved to its place whole, so that an interrupted
// build leaves nothing that looks like one.
func (b toolbox) build(ctx context.Context, all []tool) error {
	missing, err := b.missing(all)
	if err != nil {
		return err
	}
	b.install(ctx, missing)
	if missing, err = b.missing(missing); err != nil {
		return err
	}
	var modules [][]tool
	for _, t := range missing {
		if i := slices.IndexFunc(modules, func(m []tool) bool {
			return t.module+t.sources != "" && m[0].module == t.module && m[0].sources == t.sources
		}); i >= 0 {
			modules[i] = append(modules[i], t)
		} else {
			modules = append(modules, []tool{t})
		}
	}
	now := &building{}
	for _, module := range modules {
		now.total += len(module)
	}
	if now.total == 0 {
		return nil
	}
	b.log("building %d programs from their sources, once for this machine. Each takes up to several minutes", now.total)
	defer now.report(b.log, reportEvery)()
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(2)
	for _, module := range modules {
		group.Go(func() error {
			for _, t := range module {
				began := time.Now()
				now.begin(t.name)
				if err := b.one(ctx, t); err != nil {
					return fmt.Errorf("building %s %s: %w", t.name, t.version, err)
				}
				b.log("built %s %s in %.0f s, %d of %d", t.name, t.version, time.Since(began).Seconds(), now.end(t.name), now.total)
			}
			return nil
		})
	}
	return group.Wait()
}

// missing returns those tools that the cache does not hold, or not as they must be.
func (b toolbox) missing(all []tool) ([]tool, error) {
	var missing []tool
	for _, t := range all {
		switch static, err := isStatic(b.path(t)); {
		case errors.Is(err, fs.ErrNotExist), err == nil && !static && t.inImage:
			missing = append(missing, t)
		case err != nil:
			return nil, err
		}
	}
	return missing, nil
}

// aside works in a folder of the cache that is gone afterwards.
func (b toolbox) aside(work func(tmp string) error) error {
	if err := os.MkdirAll(b.dir, 0o755); err != nil {
		return err
	}
	tmp, err := os.MkdirTemp(b.dir, "build-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(tmp)
	return work(tmp)
}

// keep moves a program to its place.
func keep(program, place string) error {
	if err := os.MkdirAll(filepath.Dir(place), 0o755); err != nil {
		return err
	}
	return os.Rename(program, place)
}

// reportEvery is the time between two reports of what is being built. The first program of a
// module takes minutes, because it compiles what the others share.
const reportEvery = 20 * time.Second

// building is what toolbox.build works on.
type building struct {
	total int // programs

	mu    sync.Mutex
	names []string
	done  int
}

func (b *building) begin(name string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.names = append(b.names, name)
}

// end returns how many programs are built.
func (b *building) end(name string) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.names = slices.DeleteFunc(b.names, func(n string) bool { return n == name })
	b.done++
	return b.done
}

func (b *building) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return fmt.Sprintf("still building %s, %d of %d are done", strings.Join(b.names, " and "), b.done, b.total)
}

// report logs what is being built, again and again until the function that it returns is called.
func (b *building) report(log func(string, ...any), every time.Duration) func() {
	ended, closed := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(closed)
		tick := time.NewTicker(every)
		defer tick.Stop()
		for {
			select {
			case <-ended:
				return
			case <-tick.C:
				log("%s", b)
			}
		}
	}()
	return func() { close(ended); <-closed }
}

// isStatic tells whether a program needs none of the machine's libraries, as it must
// in an image of its own. Who else fills the cache may have built it otherwise.
func isStatic(path string) (bool, error) {
	f, err := elf.Open(path)
	if err != nil {
		return false, err
	}
	defer f.Close()
	return !slices.ContainsFunc(f.Progs, func(p *elf.Prog) bool { return p.Type == elf.PT_INTERP }), nil
}

func (b toolbox) one(ctx context.Context, t tool) error {
	return b.aside(func(tmp string) error {
		program := filepath.Join(tmp, t.name)
		ldflags := strings.TrimSpace("-s -w " + t.ldflags)
		build := func(dir string, flags ...string) error {
			args := slices.Concat([]string{"build"}, flags, []string{"-trimpath", "-ldflags", ldflags, "-o", program, t.pkg})
			return run(ctx, command{dir: dir, env: buildEnv, nice: true}, "go", args...)
		}
		var dir string
		var err error
		switch {
		case t.sources != "":
			if dir, err = b.moduleDir(ctx, t.sources, t.version); err == nil {
				// They share few packages with ours, and compile sooner without inlining.
				err = build(dir, "-gcflags=all=-dwarf=false -l", "-gcflags=std=-dwarf=false")
			}
		case t.module == "":
			err = run(ctx, command{dir: tmp, env: append(buildEnv, "GOBIN="+tmp), nice: true},
				"go", "install", "-trimpath", "-ldflags", ldflags, t.pkg+"@"+t.version)
		case strings.HasPrefix(t.module, "argo-"):
			if dir, err = b.vendorArgo(ctx, t); err == nil {
				err = build(dir, "-mod=vendor")
			}
		default:
			err = build(filepath.Join(b.source, t.module))
		}
		if err != nil {
			return err
		}
		return keep(program, filepath.Join(b.dir, t.folder(), t.name))
	})
}

// Programs are built as .ci/run builds the tests, with which they have packages in common.
var buildEnv = []string{"CGO_ENABLED=0", "GOFLAGS=-buildvcs=false -gcflags=all=-dwarf=false '-toolexec=env GOGC=off GOMEMLIMIT=1500MiB'"}

// vendorArgo lays Argo's sources out where they can be completed: its module has a
// symbolic link, which module archives leave out, and embeds a web page that is
// built elsewhere.
func (b toolbox) vendorArgo(ctx context.Context, t tool) (string, error) {
	dir := filepath.Join(b.dir, "sources", t.module+"-"+t.version)
	done := filepath.Join(dir, "complete")
	if _, err := os.Stat(done); err == nil {
		return dir, nil
	}
	if err := os.RemoveAll(dir); err != nil {
		return "", err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	for _, name := range []string{"go.mod", "go.sum"} {
		if err := copyFile(filepath.Join(dir, name), filepath.Join(b.source, t.module, name), 0o644); err != nil {
			return "", err
		}
	}
	// -e: the page that is embedded is missing, and comes below. It would hide a failed download, too.
	for _, args := range [][]string{{"mod", "download"}, {"mod", "vendor", "-e"}} {
		if err := run(ctx, command{dir: dir, env: buildEnv, nice: true}, "go", args...); err != nil {
			return "", err
		}
	}
	root := filepath.Join(dir, "vendor", argoModule(t.version))
	signals := filepath.Join(root, "workflow", "executor", "osspecific")
	if err := copyFile(filepath.Join(signals, "signal_linux.go"), filepath.Join(signals, "signal_darwin.go"), 0o644); err != nil {
		return "", err
	}
	page := filepath.Join(root, "ui", "dist", "app")
	if err := os.MkdirAll(page, 0o755); err != nil {
		return "", err
	}
	if err := os.WriteFile(filepath.Join(page, "index.html"), []byte("<!doctype html><title>Argo Workflows</title>\n"), 0o644); err != nil {
		return "", err
	}
	return dir, os.WriteFile(done, nil, 0o644)
}

// prometheus returns the folder with the programs of Debian's package.
func (b toolbox) prometheus(ctx context.Context) (string, error) {
	return b.unpack(ctx, "prometheus-debian", "", "prometheus")
}

// moduleDir returns the folder of a module's sources, with its manifests.
func (b toolbox) moduleDir(ctx context.Context, module, version string) (string, error) {
	out, err := output(ctx, command{dir: os.TempDir(), env: []string{"GOFLAGS="}}, "go", "mod", "download", "-json", module+"@"+version)
	if err != nil {
		return "", err
	}
	const key = `"Dir": "`
	_, rest, ok := strings.Cut(out, key)
	dir, _, closed := strings.Cut(rest, `"`)
	if !ok || !closed {
		return "", fmt.Errorf("module %s@%s has no folder: %s", module, version, out)
	}
	return dir, nil
}

// A command is how a program is run.
type command struct {
	dir   string
	env   []string // added to this process's
	stdin string
	nice  bool // with low priority
}

// run runs a program; its output is part of the error when it fails.
func run(ctx context.Context, c command, name string, args ...string) error {
	_, err := output(ctx, c, name, args...)
	return err
}

// output returns what a program writes to its standard output.
func output(ctx context.Context, c command, name string, args ...string) (string, error) {
	argv := append([]string{name}, args...)
	if c.nice {
		if nice, err := exec.LookPath("nice"); err == nil {
			argv = append([]string{nice, "-n", "5"}, argv...)
		}
	}
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Dir, cmd.Env = c.dir, slices.Concat(os.Environ(), c.env)
	if c.stdin != "" {
		cmd.Stdin = strings.NewReader(c.stdin)
	}
	var stdout, stderr strings.Builder
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		return stdout.String(), fmt.Errorf("%s: %w\n%s", strings.Join(append([]string{name}, args...), " "), err, tail(stderr.String()+stdout.String(), 40))
	}
	return stdout.String(), nil
}

// tail returns the last lines of a text.
func tail(text string, lines int) string {
	all := strings.Split(strings.TrimRight(text, "\n"), "\n")
	return strings.Join(all[max(0, len(all)-lines):], "\n")
}

func copyFile(to, from string, mode fs.FileMode) error {
	data, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return os.WriteFile(to, data, mode)
}
