package chart_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apiserver/pkg/admission"
	"k8s.io/apiserver/pkg/admission/plugin/policy/validating"
	"k8s.io/apiserver/pkg/authentication/user"
	"k8s.io/apiserver/pkg/authorization/authorizerfactory"
	dynamicfake "k8s.io/client-go/dynamic/fake"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes/fake"
	"k8s.io/client-go/kubernetes/scheme"
	ktesting "k8s.io/client-go/testing"
	"sigs.k8s.io/yaml"

	"github.com/self-scaling/self-scaling/workflows"
	"github.com/self-scaling/self-scaling/workflows/batch"
)

// A gate is the part of an API server that applies ValidatingAdmissionPolicies.
type gate struct{ *validating.Plugin }

func newGate(t *testing.T, objects []*unstructured.Unstructured) gate {
	t.Helper()
	var existing []runtime.Object
	for _, name := range []string{namespace, "shop", "kube-system"} {
		existing = append(existing, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{corev1.LabelMetadataName: name}}})
	}
	for _, o := range objects {
		switch o.GetKind() {
		case "ValidatingAdmissionPolicy":
			p := decode[admissionv1.ValidatingAdmissionPolicy](t, o)
			// The API server sets these defaults.
			all, exact := admissionv1.AllScopes, admissionv1.Equivalent
			p.Spec.MatchConstraints.MatchPolicy, p.Spec.MatchConstraints.ObjectSelector = &exact, &metav1.LabelSelector{}
			if p.Spec.MatchConstraints.NamespaceSelector == nil {
				p.Spec.MatchConstraints.NamespaceSelector = &metav1.LabelSelector{}
			}
			for i := range p.Spec.MatchConstraints.ResourceRules {
				p.Spec.MatchConstraints.ResourceRules[i].Scope = &all
			}
			existing = append(existing, p)
		case "ValidatingAdmissionPolicyBinding":
			existing = append(existing, decode[admissionv1.ValidatingAdmissionPolicyBinding](t, o))
		}
	}
	client := fake.NewClientset(existing...)
	factory := informers.NewSharedInformerFactory(client, 0)
	g := gate{validating.NewPlugin(nil)}
	g.SetExternalKubeClientSet(client)
	g.SetExternalKubeInformerFactory(factory)
	g.SetRESTMapper(meta.NewDefaultRESTMapper(nil))
	g.SetDynamicClient(dynamicfake.NewSimpleDynamicClient(scheme.Scheme))
	g.SetAuthorizer(authorizerfactory.NewAlwaysAllowAuthorizer())
	g.SetDrainedNotification(t.Context().Done())
	if err := g.ValidateInitialization(); err != nil {
		t.Fatal(err)
	}
	factory.Start(t.Context().Done())
	factory.WaitForCacheSync(t.Context().Done())
	return g
}

// ask returns what the policies say to a program that writes an object. Old is nil for a new object, and
// object is nil for one that is deleted.
func (g gate) ask(t *testing.T, program string, object, old *unstructured.Unstructured) error {
	t.Helper()
	operation, any := admission.Update, object
	var now, before runtime.Object = object, old
	switch {
	case old == nil:
		operation, before = admission.Create, nil
	case object == nil:
		operation, any, now = admission.Delete, old, nil
	}
	kind := any.GroupVersionKind()
	resource, _ := meta.UnsafeGuessKindToResource(kind)
	where := any.GetNamespace()
	if where == "" {
		where = namespace
	}
	account := &user.DefaultInfo{Name: "system:serviceaccount:" + namespace + ":self-scaling-" + program}
	return g.Validate(t.Context(), admission.NewAttributesRecord(now, before, kind, where, any.GetName(), resource, "", operation, nil, false, account),
		admission.NewObjectInterfacesFromScheme(scheme.Scheme))
}

// changed returns an object with one field set. The path has slashes, as a JSON pointer, and leads into the
// first item of a list.
func changed(t *testing.T, o *unstructured.Unstructured, path, value string) *unstructured.Unstructured {
	t.Helper()
	o = o.DeepCopy()
	var to any
	if err := yaml.Unmarshal([]byte(value), &to); err != nil {
		t.Fatal(err)
	}
	names := strings.Split(path, "/")
	within := o.Object
	for _, name := range names[:len(names)-1] {
		next := within[name]
		if list, ok := next.([]any); ok {
			next = list[0]
		}
		if next == nil {
			next = map[string]any{}
			within[name] = next
		}
		within = next.(map[string]any)
	}
	within[strings.ReplaceAll(names[len(names)-1], "~1", "/")] = to
	return o
}

func toUnstructured(t *testing.T, object any, apiVersion, kind string) *unstructured.Unstructured {
	t.Helper()
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(object)
	if err != nil {
		t.Fatal(err)
	}
	o := &unstructured.Unstructured{Object: fields}
	o.SetAPIVersion(apiVersion)
	o.SetKind(kind)
	return o
}

type change struct{ path, value string }

// refuses checks that each change of an object that is allowed makes it one that is refused.
func (g gate) refuses(t *testing.T, program string, object *unstructured.Unstructured, changes []change) {
	t.Helper()
	if err := g.ask(t, program, object, nil); err != nil {
		t.Errorf("%s may not create its own %s: %v", program, object.GetKind(), err)
	}
	for _, c := range changes {
		if err := g.ask(t, program, changed(t, object, c.path, c.value), nil); !apierrors.IsInvalid(err) && !apierrors.IsForbidden(err) {
			t.Errorf("%s creates a %s with %s: %s, and the answer is %v, want a refusal", program, object.GetKind(), c.path, c.value, err)
		}
	}
}

func TestProgramsStartOnlyThePipelinesAsWorkflows(t *testing.T) {
	g := newGate(t, mustRender(t, ``))
	workflow := submittedWorkflow(t)
	for _, program := range []string{"api", "controller"} {
		g.refuses(t, program, workflow, []change{
			{"spec/templates", `[{name: main, container: {image: any}}]`},
			{"spec/serviceAccountName", "self-scaling-inference"},
			{"spec/podSpecPatch", `{"hostNetwork": true}`},
			{"spec/workflowTemplateRef/name", "somebody-elses"},
			{"spec/workflowTemplateRef/clusterScope", "true"},
			{"spec/workflowTemplateRef", "null"},
			{"spec/arguments/artifacts", `[{name: a, raw: {data: b}}]`},
			{"spec/arguments/parameters/valueFrom", `{configMapKeyRef: {name: a, key: b}}`},
			{"status/storedWorkflowTemplateSpec/templates", `[{name: main, container: {image: any}}]`},
		})
	}
	running := changed(t, workflow, "status/phase", "Running")
	if err := g.ask(t, "api", changed(t, running, "spec/shutdown", "Stop"), running); err != nil {
		t.Errorf("the API may not stop a run: %v", err)
	}
	for _, c := range []change{{"spec/serviceAccountName", "other"}, {"spec/workflowTemplateRef/name", "self-scaling-full"}, {"status/phase", "Succeeded"}, {"status/storedWorkflowTemplateSpec", "{}"}} {
		if err := g.ask(t, "api", changed(t, running, c.path, c.value), running); err == nil {
			t.Errorf("the API may change %s of a run", c.path)
		}
	}
	cron := find(t, mustRender(t, ``), "CronWorkflow", "self-scaling-cycle")
	if err := g.ask(t, "controller", changed(t, cron, "metadata/annotations/self-scaling.github.io~1announced", `"true"`), cron); err != nil {
		t.Errorf("the controller may not mark a CronWorkflow: %v", err)
	}
	if err := g.ask(t, "controller", changed(t, cron, "spec/workflowSpec/serviceAccountName", "other"), cron); err == nil {
		t.Errorf("the controller may change what a CronWorkflow starts")
	}
	free := changed(t, workflow, "spec/serviceAccountName", "other")
	if err := g.ask(t, "somebody", free, nil); err != nil {
		t.Errorf("a policy concerns somebody else's Workflow: %v", err)
	}
	if err := newGate(t, mustRender(t, `admissionPolicy: {enabled: false}`)).ask(t, "api", free, nil); err != nil {
		t.Errorf("a policy is there though it is switched off: %v", err)
	}
}

func TestProgramsStartOnlyTheStepsAsJobs(t *testing.T) {
	objects := mustRender(t, installations["plain Jobs"])
	g := newGate(t, objects)
	config := installationOf(t, objects)
	if immutable, _, _ := unstructured.NestedBool(config.Object, "immutable"); !immutable {
		t.Errorf("%s says which images and accounts Jobs have, and can be changed", id(config))
	}
	i := installed(t, config)
	jobs := map[string]batch.Job{}
	for name, j := range i.Jobs {
		jobs[name] = batch.Job{Image: j.Image, ImagePullPolicy: j.ImagePullPolicy, ServiceAccount: j.ServiceAccount, Resources: j.Resources, Args: j.Args, Timeout: time.Duration(j.Timeout)}
	}
	client := fake.NewClientset()
	created := make(chan *batchv1.Job, 10)
	client.PrependReactor("create", "jobs", func(a ktesting.Action) (bool, runtime.Object, error) {
		created <- a.(ktesting.CreateAction).GetObject().(*batchv1.Job)
		return false, nil, nil
	})
	s, err := batch.New(batch.Config{
		Client: client, Namespace: namespace, Name: i.Name, Labels: i.Labels, Pipelines: workflows.All(), Jobs: jobs, Store: "$(STORE_URL)",
		Env: i.Env, EnvFrom: i.EnvFrom, Volumes: i.Volumes, VolumeMounts: i.VolumeMounts, ImagePullSecrets: i.ImagePullSecrets, NodeSelector: i.NodeSelector, Tolerations: i.Tolerations,
		Shards: func(context.Context, string, string) ([]string, error) { return nil, nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	run, err := s.Submit(t.Context(), workflows.Request{Pipeline: "infer", RunID: "r1"})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() { defer close(ended); s.Run(ctx) }()
	job := toUnstructured(t, <-created, "batch/v1", "Job")
	cancel()
	<-ended
	g.refuses(t, "controller", job, []change{
		{"spec/template/spec/hostNetwork", "true"},
		{"spec/template/spec/initContainers", "[{name: a, image: b}]"},
		{"spec/template/spec/serviceAccountName", "self-scaling-controller"},
		{"spec/template/spec/containers/image", "docker.io/other/image:1"},
		{"spec/template/spec/containers/securityContext/privileged", "true"},
		{"spec/template/spec/containers/securityContext/capabilities/add", "[SYS_ADMIN]"},
		{"spec/template/spec/containers/envFrom", "[{secretRef: {name: other}}]"},
		{"spec/template/spec/containers/env", "[{name: A, valueFrom: {secretKeyRef: {name: other, key: a}}}]"},
		{"spec/template/spec/volumes", "[{name: a, hostPath: {path: /}}]"},
		{"spec/template/spec/volumes", "[{name: a, secret: {secretName: other}}]"},
		{"spec/template/spec/volumes", "[{name: a, projected: {sources: [{serviceAccountToken: {path: a}}]}}]"},
	})

	stored, err := client.CoreV1().ConfigMaps(namespace).Get(t.Context(), run.Object, metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	record := toUnstructured(t, stored, "v1", "ConfigMap")
	values := changed(t, &unstructured.Unstructured{Object: map[string]any{"apiVersion": "v1", "kind": "ConfigMap"}}, "metadata/name", "self-scaling-train-values")
	for _, program := range []string{"api", "controller"} {
		for _, o := range []*unstructured.Unstructured{record, values} {
			if err := g.ask(t, program, changed(t, o, "data/stop", `"true"`), o); err != nil {
				t.Errorf("%s may not write the ConfigMap %s: %v", program, o.GetName(), err)
			}
		}
		// Not even one that looks like a run's afterwards.
		forged := changed(t, config, "metadata/labels/self-scaling.github.io~1run", "r1")
		for what, answer := range map[string]error{"change": g.ask(t, program, forged, config), "delete": g.ask(t, program, nil, config), "create": g.ask(t, program, config, nil)} {
			if answer == nil {
				t.Errorf("%s may %s the ConfigMap of the installation", program, what)
			}
		}
	}
}

func TestTheNamespacesOfKubernetesAreNotWrittenTo(t *testing.T) {
	hpa := func(namespace, annotations string) *unstructured.Unstructured {
		o := changed(t, &unstructured.Unstructured{Object: map[string]any{"apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler"}}, "metadata/annotations", annotations)
		o.SetName("dns")
		o.SetNamespace(namespace)
		return o
	}
	for values, programs := range map[string][]string{``: {"inference", "controller", "api"}, `{mode: standalone}`: {"standalone"}} {
		g := newGate(t, mustRender(t, values))
		for _, program := range programs {
			for _, tt := range []struct {
				namespace, before string
				refused           bool
			}{
				{"kube-system", "{}", true},
				{"kube-system", `{self-scaling.github.io/floor: "5"}`, false},
				{"shop", "{}", false},
			} {
				err := g.ask(t, program, hpa(tt.namespace, `{self-scaling.github.io/floor: "2"}`), hpa(tt.namespace, tt.before))
				if (err != nil) != tt.refused {
					t.Errorf("%s changes an autoscaler in %s with the annotations %s, and the answer is %v", program, tt.namespace, tt.before, err)
				}
			}
		}
	}
}

func TestAnAPIServerWithoutPoliciesGetsNone(t *testing.T) {
	for version, want := range map[string]bool{"v1.29.9": false, "v1.30.1-gke.7": true} {
		objects, _, err := renderOn(t, version, release, namespace, nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := slices.ContainsFunc(objects, func(o *unstructured.Unstructured) bool { return o.GetKind() == "ValidatingAdmissionPolicy" }); got != want {
			t.Errorf("Kubernetes %s gets policies: %v, want %v", version, got, want)
		}
	}
}
