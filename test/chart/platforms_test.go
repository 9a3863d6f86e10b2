package chart_test

import (
	"strings"
	"testing"

	"helm.sh/helm/v3/pkg/chartutil"
	"helm.sh/helm/v3/pkg/engine"
	batchv1 "k8s.io/api/batch/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

var ways = []string{`engine: argo`, `engine: jobs`, `mode: standalone`}

func TestOpenShiftChoosesTheUsers(t *testing.T) {
	capabilities := chartutil.DefaultCapabilities.Copy()
	capabilities.APIVersions = append(chartutil.VersionSet{"security.openshift.io/v1"}, capabilities.APIVersions...)
	for _, way := range ways {
		given, err := chartutil.ReadValues([]byte(way + "\npodSecurityContext: {fsGroup: 1000680000}"))
		if err != nil {
			t.Fatal(err)
		}
		c := load(t)
		all, err := chartutil.ToRenderValues(c, given, chartutil.ReleaseOptions{Name: release, Namespace: namespace}, capabilities)
		if err != nil {
			t.Fatal(err)
		}
		files, err := engine.Render(c, all)
		if err != nil {
			t.Fatal(err)
		}
		for name, text := range files {
			if strings.Contains(text, "65532") || strings.Contains(text, "runAsNonRoot: true") != strings.Contains(text, "fsGroup: 1000680000") {
				t.Errorf("%s: %s has a user of the chart, or lacks the given group", way, name)
			}
		}
	}
}

func TestAllPodsGetTheGivenAnnotationsAndLabels(t *testing.T) {
	for _, way := range ways {
		objects := mustRender(t, way+"\npodAnnotations: {a.example/b: c}\ncommonLabels: {sidecar.istio.io/inject: 'false'}\npodSecurityContext: {runAsUser: null}")
		for _, o := range objects {
			path, ok := map[string]string{"Pod": "metadata", "WorkflowTemplate": "spec.podMetadata",
				"Deployment": "spec.template.metadata", "StatefulSet": "spec.template.metadata", "Job": "spec.template.metadata"}[o.GetKind()]
			annotations, _, _ := unstructured.NestedStringMap(o.Object, strings.Split(path+".annotations", ".")...)
			labels, _, _ := unstructured.NestedStringMap(o.Object, strings.Split(path+".labels", ".")...)
			if ok && (annotations["a.example/b"] != "c" || labels["sidecar.istio.io/inject"] != "false") {
				t.Errorf("%s: the pods have %v and %v", id(o), annotations, labels)
			}
		}
		if way == `engine: jobs` {
			if i := installed(t, installationOf(t, objects)); i.PodAnnotations["a.example/b"] != "c" || i.PodSecurityContext.RunAsUser != nil || !*i.PodSecurityContext.RunAsNonRoot {
				t.Errorf("Jobs get %v and %v", i.PodAnnotations, i.PodSecurityContext)
			}
		}
	}
}

// Argo CD before 3.3.3 skips an object that is two hooks. A sidecar keeps a Job from ending.
func TestEachHookHasItsOwnObjectsAndNoSidecar(t *testing.T) {
	for _, way := range ways {
		objects := mustRender(t, way)
		for _, o := range objects {
			hook := o.GetAnnotations()[hookAnnotation]
			if strings.Contains(hook, ",") {
				t.Errorf("%s is the hooks %s", id(o), hook)
			}
			if o.GetKind() != "Job" {
				continue
			}
			pod := decode[batchv1.Job](t, o).Spec.Template
			if pod.Labels["sidecar.istio.io/inject"] != "false" {
				t.Errorf("%s may get a sidecar", id(o))
			}
			account := pod.Spec.ServiceAccountName
			for kind, name := range map[string]string{"ServiceAccount": account, "ClusterRole": namespace + "-" + account, "ClusterRoleBinding": namespace + "-" + account} {
				if got := find(t, objects, kind, name).GetAnnotations()[hookAnnotation]; got != hook {
					t.Errorf("%s is the hook %s, but its %s is %s", id(o), hook, kind, got)
				}
			}
		}
	}
}

func TestArgoWithAnInstanceIDSeesAllRuns(t *testing.T) {
	const label = "workflows.argoproj.io/controller-instanceid"
	objects := mustRender(t, `workflows: {instanceID: blue}`)
	for _, o := range objects {
		if argo := strings.HasPrefix(o.GetAPIVersion(), "argoproj.io"); argo != (o.GetLabels()[label] == "blue") {
			t.Errorf("%s has the labels %v", id(o), o.GetLabels())
		}
	}
	if labels := installed(t, installationOf(t, objects)).Labels; labels[label] != "blue" {
		t.Errorf("the controller's Workflows get the labels %v", labels)
	}
}

func TestStandaloneNeedsOneImageAndHasATest(t *testing.T) {
	objects := mustRender(t, `mode: standalone`)
	find(t, objects, "Pod", "self-scaling-test-standalone")
	for _, o := range objects {
		for _, pod := range pods(t, o) {
			if c := pod.Spec.Containers[0]; !strings.Contains(c.Image, "/selfscale:") || c.Command[0] != "/bin/selfscale" {
				t.Errorf("%s runs %v of %s", id(o), c.Command, c.Image)
			}
		}
	}
}
