package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
)

// release is the name of the Helm release and of its namespace, as in the manual.
const release = "self-scaling"

// cluster is the cluster of one context of the kubeconfig. Every command names that context, so a
// switch in another terminal during the build cannot send the installation elsewhere.
type cluster struct{ context string }

func currentCluster(ctx context.Context) (cluster, error) {
	for _, program := range []string{"kubectl", "helm"} {
		if _, err := exec.LookPath(program); err != nil {
			return cluster{}, fmt.Errorf("the installation needs the program %s in the PATH", program)
		}
	}
	name, err := output(exec.CommandContext(ctx, "kubectl", "config", "current-context"))
	if err != nil {
		return cluster{}, fmt.Errorf("no Kubernetes cluster is configured; create one with `kind create cluster`, or set KUBECONFIG: %w", err)
	}
	return cluster{strings.TrimSpace(name)}, nil
}

// get decodes the answer of kubectl get.
func (c cluster) get(ctx context.Context, into any, args ...string) error {
	text, err := output(exec.CommandContext(ctx, "kubectl", append([]string{"--context", c.context, "get", "--output=json"}, args...)...))
	if err != nil {
		return err
	}
	return json.Unmarshal([]byte(cmp.Or(text, "{}")), into)
}

// object has the fields of nodes, StorageClasses and APIServices that the checks read.
type object struct {
	Metadata struct{ Labels, Annotations map[string]string }
	Status   struct {
		NodeInfo   struct{ Architecture string }
		Conditions []struct{ Type, Status string }
	}
}

// complete fills in how the image gets to the nodes, and their processor.
func (c cluster) complete(ctx context.Context, o *options) error {
	var nodes struct{ Items []object }
	if err := c.get(ctx, &nodes, "nodes"); err != nil {
		return fmt.Errorf("cannot list the nodes of the context %s: %w", c.context, err)
	}
	var processors []string
	var minikube string
	for _, node := range nodes.Items {
		processors = append(processors, node.Status.NodeInfo.Architecture)
		minikube = cmp.Or(minikube, node.Metadata.Labels["minikube.k8s.io/name"])
	}
	if o.arch == "" {
		slices.Sort(processors)
		processors = slices.Compact(processors)
		if len(processors) != 1 {
			return fmt.Errorf("the nodes have the processors %q, and an image is for one; choose it with -arch, and select such nodes with the value standalone.nodeSelector", processors)
		}
		o.arch = processors[0]
	}
	kind, isKind := strings.CutPrefix(c.context, "kind-")
	switch {
	case o.push != "" || o.load != "":
	case isKind:
		o.load, o.cluster = "kind", kind
	case minikube != "":
		o.load, o.cluster = "minikube", minikube
	default:
		return fmt.Errorf("the context %s is neither kind nor minikube, so its nodes must pull the image from a registry; name yours, as in `make install REGISTRY=registry.example.org/team`", c.context)
	}
	return nil
}

// missing returns what the cluster lacks, each with the remedy. Values are the arguments for Helm.
func (c cluster) missing(ctx context.Context, tool string, values []string) error {
	var metrics object
	var classes struct{ Items []object }
	if err := errors.Join(c.get(ctx, &metrics, "apiservice", "v1beta1.metrics.k8s.io", "--ignore-not-found"), c.get(ctx, &classes, "storageclasses")); err != nil {
		return fmt.Errorf("cannot check the cluster: %w", err)
	}
	var lacks []error
	if !slices.Contains(metrics.Status.Conditions, struct{ Type, Status string }{"Available", "True"}) {
		lacks = append(lacks, errors.New("the metrics API is not available, and both your HPAs and self-scaling need it. If you have just installed metrics-server, try again in a minute. Otherwise install it:\n"+metricsServerCommands(tool)))
	}
	isDefault := func(class object) bool {
		return class.Metadata.Annotations["storageclass.kubernetes.io/is-default-class"] == "true"
	}
	mayNameVolume := func(arg string) bool {
		return strings.Contains(arg, "persistence") || strings.HasPrefix(arg, "-f") || strings.HasPrefix(arg, "--values")
	}
	if !slices.ContainsFunc(classes.Items, isDefault) && !slices.ContainsFunc(values, mayNameVolume) {
		lacks = append(lacks, errors.New("the cluster has no default StorageClass, so the pod would wait for its volume for ever. Name a class:\n"+
			"  make install VALUES='--set standalone.persistence.storageClassName=NAME'"))
	}
	return errors.Join(lacks...)
}

func metricsServerCommands(tool string) string {
	if tool == "minikube" {
		return "  minikube addons enable metrics-server"
	}
	command := "  helm upgrade --install metrics-server metrics-server --repo https://kubernetes-sigs.github.io/metrics-server --namespace kube-system --wait"
	if tool == "kind" { // its kubelets sign their own certificates
		command += " --set 'args={--kubelet-insecure-tls}'"
	}
	return command
}

// install installs or upgrades the release in standalone mode, and waits until it is Ready. An upgrade
// keeps the values of the release.
func (c cluster) install(ctx context.Context, registry, tag string, values []string, out io.Writer) error {
	args := []string{
		"upgrade", release, filepath.Join(root, "charts", "self-scaling"), "--install", "--reset-then-reuse-values", "--wait",
		"--kube-context", c.context, "--namespace", release, "--create-namespace",
		"--set", "mode=standalone", "--set-string", "image.registry=" + registry, "--set-string", "image.tag=" + tag,
	}
	fmt.Fprintf(out, "installing the Helm release %s in the context %s\n", release, c.context)
	cmd := exec.CommandContext(ctx, "helm", append(args, values...)...)
	shared := &lockedWriter{w: out}
	cmd.Stdout, cmd.Stderr = shared, shared
	// Helm needs a moment to record an interruption. Otherwise, the release stays locked.
	cmd.Cancel = func() error { return interrupt(cmd.Process) }
	cmd.WaitDelay = time.Minute
	stop := c.showProgress(ctx, shared)
	err := cmd.Run()
	stop()
	if ctx.Err() != nil {
		return errors.New("the installation was interrupted; run the same command to continue")
	}
	if err != nil {
		return fmt.Errorf("helm has failed; `kubectl --namespace %s describe pods` shows why a pod does not start: %w", release, err)
	}
	return nil
}

func interrupt(p *os.Process) error {
	if p.Signal(os.Interrupt) != nil { // Windows has no such signal
		return p.Kill()
	}
	return nil
}

// refuseLocked returns an error if Helm would refuse the release, because an earlier Helm still runs or was killed.
func (c cluster) refuseLocked(ctx context.Context) error {
	text, err := output(exec.CommandContext(ctx, "helm", "status", release, "--output=json", "--kube-context", c.context, "--namespace", release))
	var status struct {
		Version int
		Info    struct{ Status string }
	}
	if err != nil || json.Unmarshal([]byte(text), &status) != nil || !strings.HasPrefix(status.Info.Status, "pending-") {
		return nil // refuseOtherMode reports a Helm that fails
	}
	remedy := fmt.Sprintf("kubectl --context %s --namespace %s delete secret sh.helm.release.v1.%[2]s.v%d", c.context, release, status.Version)
	return fmt.Errorf("the release is %s. If no other Helm is running, the last one was killed. Then remove its record, and try again:\n  %s", status.Info.Status, remedy)
}

// refuseOtherMode returns an error if the release exists and is not standalone. An upgrade would
// replace its pipelines, and begin again without the history in its store.
func (c cluster) refuseOtherMode(ctx context.Context) error {
	text, err := output(exec.CommandContext(ctx, "helm", "get", "values", release, "--all", "--output=json", "--kube-context", c.context, "--namespace", release))
	if err != nil && strings.Contains(err.Error(), "release: not found") {
		return nil
	}
	var values struct{ Mode string }
	if err == nil {
		err = json.Unmarshal([]byte(text), &values)
	}
	if err == nil && values.Mode != "standalone" {
		err = fmt.Errorf("the context %s has an installation with Argo Workflows or Jobs; upgrade it with Helm, as docs/upgrade-backup-uninstall.md describes", c.context)
	}
	return err
}

// tagOf returns a tag that changes with the image. Nodes cache images by their tags, so changed sources
// would otherwise never run.
func tagOf(version string, image v1.Image) (string, error) {
	digest, err := image.Digest()
	if err != nil {
		return "", err
	}
	return version + "-" + digest.Hex[:12], nil
}

// output returns what a command prints on its standard output.
func output(cmd *exec.Cmd) (string, error) {
	var messages strings.Builder
	cmd.Stderr = &messages
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s", cmd, err, &messages)
	}
	return string(out), nil
}

// buildAndInstall checks the current cluster, builds the standalone image, delivers it and installs the
// chart. The checks come first, because the build takes minutes.
func buildAndInstall(ctx context.Context, o options, registry string, values []string, out io.Writer) error {
	c, err := currentCluster(ctx)
	if err != nil {
		return err
	}
	if o.save != "" {
		return errors.New("-install needs the image on the nodes, so it does not go with -save")
	}
	if err := c.complete(ctx, &o); err != nil {
		return err
	}
	if err := errors.Join(o.validate(), c.missing(ctx, o.load, values), c.refuseOtherMode(ctx), c.refuseLocked(ctx)); err != nil {
		return err
	}
	tag, err := o.provide(ctx, registry, "selfscale", out)
	if err != nil {
		return err
	}
	return c.install(ctx, registry, tag, values, out)
}
