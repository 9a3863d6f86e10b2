// Images builds the images of the chart with Go alone. It loads them into a local cluster, or pushes
// them to a registry. They have the same layout as those of the Dockerfiles. With -install, it also
// installs the chart in the current cluster.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"go.yaml.in/yaml/v3"
)

const help = `Usage: go -C charts/images run . [flags] [program...]

Builds the image of each program, or of all. A standalone installation needs only selfscale.

  go -C charts/images run . -load kind selfscale
  go -C charts/images run . -push registry.example.org/team -arch amd64

With -install, it builds the standalone image for the cluster of your current kubectl context,
and installs the chart there. Arguments after -- go to Helm.

  go -C charts/images run . -install -- --set prometheus.url=http://prometheus.monitoring:9090

Flags:
`

// root is the repository, seen from this module.
const root = "../.."

type options struct {
	push, load, save, cluster, arch, tag string
	install                              bool
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, os.Args[1:], os.Stdout)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "images:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string, out io.Writer) error {
	var chart struct {
		AppVersion string `yaml:"appVersion"`
		Image      struct{ Registry string }
	}
	for _, file := range []string{"Chart.yaml", "values.yaml"} {
		data, err := os.ReadFile(filepath.Join(root, "charts/self-scaling", file))
		if err := errors.Join(err, yaml.Unmarshal(data, &chart)); err != nil {
			return err
		}
	}
	var o options
	flags := flag.NewFlagSet("images", flag.ExitOnError)
	flags.Usage = func() { fmt.Fprint(flags.Output(), help); flags.PrintDefaults() }
	flags.StringVar(&o.push, "push", "", "`registry` to push to, with the login of Docker or Podman")
	flags.StringVar(&o.load, "load", "", "`tool` of the local cluster to load into: kind or minikube")
	flags.StringVar(&o.cluster, "cluster", "", "`name` of that cluster (default: that of the tool)")
	flags.StringVar(&o.save, "save", "", "absolute `folder` for archives that docker load and ctr images import read")
	flags.StringVar(&o.arch, "arch", "", "`processor` of the nodes: amd64 or arm64 (default: this machine's, or with -install the nodes')")
	flags.StringVar(&o.tag, "tag", chart.AppVersion, "`tag` of the images")
	flags.BoolVar(&o.install, "install", false, "install the chart in standalone mode; kind and minikube need no -push or -load")
	if err := flags.Parse(args); err != nil {
		return err
	}
	registry := cmp.Or(strings.TrimSuffix(o.push, "/"), chart.Image.Registry)
	if o.install {
		return buildAndInstall(ctx, o, registry, flags.Args(), out)
	}
	o.arch = cmp.Or(o.arch, runtime.GOARCH)
	if err := o.validate(); err != nil {
		return err
	}
	programs, err := choose(flags.Args())
	if err != nil {
		return err
	}
	for _, program := range programs {
		if _, err := o.provide(ctx, registry, program, out); err != nil {
			return err
		}
	}
	if registry != chart.Image.Registry || o.tag != chart.AppVersion {
		fmt.Fprintf(out, "Install the chart with: --set image.registry=%s --set-string image.tag=%s\n", registry, o.tag)
	}
	return nil
}

// provide builds the image of a program and delivers it. It returns the image's tag.
func (o *options) provide(ctx context.Context, registry, program string, out io.Writer) (string, error) {
	tag, err := name.NewTag(registry+"/"+program+":"+o.tag, name.StrictValidation)
	if err != nil {
		return "", fmt.Errorf("-push and -tag must make a name such as registry.example.org/team/%s:1.0, but are %q and %q", program, o.push, o.tag)
	}
	work, err := os.MkdirTemp("", "images")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(work)
	fmt.Fprintln(out, "building", tag)
	image, err := build(ctx, program, o.arch, o.tag, work)
	if err != nil {
		return "", fmt.Errorf("%s: %w", tag, err)
	}
	if o.install {
		unique, err := tagOf(o.tag, image)
		if err != nil {
			return "", err
		}
		tag = tag.Tag(unique)
		fmt.Fprintln(out, "delivering it as", tag)
	}
	if err := o.deliver(ctx, image, tag, filepath.Join(cmp.Or(o.save, work), program+".tar")); err != nil {
		return "", fmt.Errorf("%s: %w", tag, err)
	}
	return tag.TagStr(), nil
}

func (o *options) validate() error {
	switch {
	case len(slices.DeleteFunc([]string{o.push, o.load, o.save}, func(s string) bool { return s == "" })) != 1:
		return errors.New("one of -push, -load and -save must say where the images go, before the names of programs")
	case o.save != "" && !filepath.IsAbs(o.save):
		return fmt.Errorf("-save must be an absolute folder, but is %q", o.save)
	case o.arch != "amd64" && o.arch != "arm64":
		return fmt.Errorf("-arch must be amd64 or arm64, but is %q", o.arch)
	case o.load == "kind", o.load == "minikube":
		_, err := exec.LookPath(o.load)
		return err
	case o.load != "":
		return fmt.Errorf("-load must be kind or minikube, but is %q", o.load)
	}
	return nil
}

// choose returns the named programs, or all.
func choose(named []string) ([]string, error) {
	all, err := filepath.Glob(filepath.Join(root, "cmd/*/main.go"))
	for i, path := range all {
		all[i] = filepath.Base(filepath.Dir(path))
	}
	for _, program := range named {
		if !slices.Contains(all, program) {
			return nil, fmt.Errorf("a program must be one of %s, but is %q", strings.Join(all, ", "), program)
		}
	}
	if len(named) > 0 {
		return named, nil
	}
	return all, err
}

func (o *options) deliver(ctx context.Context, image v1.Image, tag name.Tag, archive string) error {
	if o.push != "" {
		return remote.Write(tag, image, remote.WithContext(ctx), remote.WithAuthFromKeychain(authn.DefaultKeychain))
	}
	if err := os.MkdirAll(filepath.Dir(archive), 0o777); err != nil {
		return err
	}
	if err := tarball.WriteToFile(archive, tag, image); err != nil || o.load == "" {
		return err
	}
	args, cluster := []string{"load", "image-archive", archive}, "--name"
	if o.load == "minikube" {
		args, cluster = []string{"image", "load", archive}, "--profile"
	}
	if o.cluster != "" {
		args = append(args, cluster, o.cluster)
	}
	return call(exec.CommandContext(ctx, o.load, args...))
}

func call(cmd *exec.Cmd) error {
	_, err := output(cmd)
	return err
}
