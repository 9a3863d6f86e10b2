package chart_test

import (
	"net/url"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	psaapi "k8s.io/pod-security-admission/api"
	"k8s.io/pod-security-admission/policy"
	"sigs.k8s.io/yaml"
)

func repositoryFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile("../../" + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// s3Example returns the objects of examples/s3/versitygw.yaml, which must have no unknown field.
func s3Example(t *testing.T) (*corev1.Service, *appsv1.StatefulSet) {
	t.Helper()
	service, set := &corev1.Service{}, &appsv1.StatefulSet{}
	objects := []any{service, set}
	documents := strings.Split(repositoryFile(t, "examples/s3/versitygw.yaml"), "\n---\n")
	if len(documents) != len(objects) {
		t.Fatalf("the example has %d documents, want a Service and a StatefulSet", len(documents))
	}
	for i, document := range documents {
		if err := yaml.UnmarshalStrict([]byte(document), objects[i]); err != nil {
			t.Fatal(err)
		}
	}
	return service, set
}

func TestTheS3ExampleIsRestrictedAndReachable(t *testing.T) {
	service, set := s3Example(t)
	pod := &set.Spec.Template
	evaluator, err := policy.NewEvaluator(policy.DefaultChecks())
	if err != nil {
		t.Fatal(err)
	}
	level := psaapi.LevelVersion{Level: psaapi.LevelRestricted, Version: psaapi.LatestVersion()}
	for _, result := range evaluator.EvaluatePod(level, &pod.ObjectMeta, &pod.Spec) {
		if !result.Allowed {
			t.Errorf("%s: %s", result.ForbiddenReason, result.ForbiddenDetail)
		}
	}
	if service.Namespace != "" || set.Namespace != "" {
		t.Error("the example names a namespace, but must work in any")
	}
	if !selects(t, set.Spec.Selector, pod.Labels) || !selects(t, &metav1.LabelSelector{MatchLabels: service.Spec.Selector}, pod.Labels) {
		t.Errorf("the StatefulSet and the Service must both select the labels %v", pod.Labels)
	}
	server := &pod.Spec.Containers[0]
	port, script := server.Ports[0], server.Args[0]
	if service.Spec.Ports[0].TargetPort.StrVal != port.Name || !strings.Contains(script, " --port :"+strconv.Itoa(int(port.ContainerPort))+" ") {
		t.Errorf("the Service and the command must both use the port %s (%d)", port.Name, port.ContainerPort)
	}
	for _, probe := range []*corev1.Probe{server.StartupProbe, server.ReadinessProbe, server.LivenessProbe} {
		if probe == nil || probe.HTTPGet.Port.StrVal != port.Name || !strings.Contains(script, " --health "+probe.HTTPGet.Path+" ") {
			t.Errorf("the probe %v does not ask for the path of --health", probe)
		}
	}
	claim := corev1.VolumeMount{Name: set.Spec.VolumeClaimTemplates[0].Name, MountPath: "/data"}
	if !slices.Contains(server.VolumeMounts, claim) || !strings.HasSuffix(script, " posix /data\n") {
		t.Error("the objects are not on the persistent volume")
	}
}

// make test-versity runs the command of compose.yaml, and thereby that of the example.
func TestTheS3ExampleRunsTheServerOfCompose(t *testing.T) {
	var compose struct {
		Services map[string]struct {
			Image               string
			Entrypoint, Command []string
		}
	}
	if err := yaml.Unmarshal([]byte(repositoryFile(t, "compose.yaml")), &compose); err != nil {
		t.Fatal(err)
	}
	_, set := s3Example(t)
	store, server := compose.Services["store"], &set.Spec.Template.Spec.Containers[0]
	want := slices.Concat([]string{"docker.io/" + store.Image}, store.Entrypoint, store.Command)
	if diff := cmp.Diff(want, slices.Concat([]string{server.Image}, server.Command, server.Args)); diff != "" {
		t.Errorf("image and command (-compose.yaml +example):\n%s", diff)
	}
	built := regexp.MustCompile(`versityVersion += "(.*)"`).FindStringSubmatch(repositoryFile(t, "test/cluster/tools.go"))
	if built == nil || !strings.Contains(server.Image, ":"+built[1]+"@") {
		t.Errorf("the image is %s, but the tests build %q", server.Image, built)
	}
}

func TestTheDocumentedSecretServesTheS3ExampleAndTheChart(t *testing.T) {
	manual := repositoryFile(t, "docs/tutorial-argo.md")
	name := regexp.MustCompile(`create secret generic (\S+)`).FindStringSubmatch(manual)
	if name == nil {
		t.Fatal("docs/tutorial-argo.md creates no Secret")
	}
	literals := map[string]string{}
	for _, m := range regexp.MustCompile(`--from-literal=(\w+)=['"]?([^'"\s]+)`).FindAllStringSubmatch(manual, -1) {
		literals[m[1]] = m[2]
	}
	service, set := s3Example(t)
	location, err := url.Parse(literals["STORE_URL"])
	if err != nil {
		t.Fatal(err)
	}
	port := int(service.Spec.Ports[0].Port)
	if got, want := location.Query().Get("endpoint"), service.Name+".self-scaling:"+strconv.Itoa(port); got != want {
		t.Errorf("the endpoint is %q, want %q", got, want)
	}
	server := &set.Spec.Template.Spec.Containers[0]
	if !strings.Contains(server.Args[0], "mkdir -p /data/"+location.Host+"\n") {
		t.Errorf("the example does not create the bucket %q", location.Host)
	}

	// provided returns how many variables come from a Secret, which must be the documented one.
	provided := func(who string, variables []corev1.EnvVar) (n int) {
		for _, v := range variables {
			if v.ValueFrom == nil || v.ValueFrom.SecretKeyRef == nil {
				continue
			}
			n++
			ref := v.ValueFrom.SecretKeyRef
			optional := ref.Optional != nil && *ref.Optional
			if !optional && (ref.Name != name[1] || literals[ref.Key] == "") {
				t.Errorf("%s reads %s of the Secret %s, which docs/tutorial-argo.md does not create", who, ref.Key, ref.Name)
			}
		}
		return n
	}
	if n := provided("the example", server.Env); n != 2 {
		t.Errorf("the example reads %d keys of the Secret, want both credentials", n)
	}
	for _, engine := range []string{"argo", "jobs"} {
		objects := mustRender(t, "{networkPolicy: {enabled: true}, engine: "+engine+"}")
		rules, readers := policies(t, objects), 0
		for _, o := range objects {
			for who, pod := range pods(t, o) {
				if provided(who, pod.Spec.Containers[0].Env) == 0 {
					continue
				}
				readers++
				if !rules.leaves(t, pod.Labels, set.Spec.Template.Labels, port) || !rules.enters(t, set.Spec.Template.Labels, pod.Labels, port) {
					t.Errorf("with %s, the NetworkPolicies keep %s from the S3 server", engine, who)
				}
			}
		}
		if readers == 0 {
			t.Errorf("with %s, no pod reads the Secret", engine)
		}
	}
}
