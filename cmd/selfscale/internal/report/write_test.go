package report_test

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	jsonpatch "gopkg.in/evanphx/json-patch.v4"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/yaml"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/comparison"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/report"
	"github.com/self-scaling/self-scaling/schemas"
)

// deployment is that of web with some containers.
func deployment(containers ...string) string {
	return "{apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: maps}, spec: {template: {metadata: {labels: {app.kubernetes.io/name: atlas, app.kubernetes.io/component: tiles}}, " +
		"spec: {containers: [" + strings.Join(containers, ", ") + "]}}}}"
}

// hpaOn is the autoscaler of web.
func hpaOn(least int, metrics ...string) string {
	return fmt.Sprintf("{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: scaler, namespace: maps}, "+
		"spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, minReplicas: %d, maxReplicas: 30, metrics: [%s]}}", least, strings.Join(metrics, ", "))
}

// kedaOn is a ScaledObject of web.
func kedaOn(least int, triggers ...string) string {
	return fmt.Sprintf("{apiVersion: keda.sh/v1alpha1, kind: ScaledObject, metadata: {name: scaler, namespace: maps}, "+
		"spec: {scaleTargetRef: {name: web}, minReplicaCount: %d, maxReplicaCount: 30, triggers: [%s]}}", least, strings.Join(triggers, ", "))
}

func perPod(metric string, target int) string {
	return fmt.Sprintf(`{type: Pods, pods: {metric: {name: %s}, target: {type: AverageValue, averageValue: "%d"}}}`, metric, target)
}

const (
	onCPU = "{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 70}}}"
	onApp = "{type: ContainerResource, containerResource: {name: cpu, container: app, target: {type: Utilization, averageUtilization: 70}}}"
	app   = `{name: app, resources: {requests: {cpu: "2", memory: 4Gi}}}`
	proxy = `{name: proxy, resources: {requests: {cpu: "2", memory: 4Gi}}}`
)

// written is a report with the files of its --write.
type written struct {
	comparison.Workload
	said  string
	files map[string]string
}

// write reports on web under some manifests.
func write(t *testing.T, o cli.ReportOptions, manifests ...string) written {
	t.Helper()
	if manifests != nil {
		o.HPA = saved(t, "all.yaml", "---\n# rendered\n"+strings.Join(manifests, "\n---\n# rendered\n"))
	}
	o.Write, o.Output, o.Days, o.Protection = filepath.Join(t.TempDir(), "advice"), cli.JSONOutput, 14, "balanced"
	var out, log strings.Builder
	var r comparison.Report
	if err := report.Run(t.Context(), o, cli.Console{Out: &out, Log: &log}); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal([]byte(out.String()), &r); err != nil {
		t.Fatal(err)
	}
	return written{r.Workloads[0], strings.Join(r.Notes, "\n") + log.String(), filesIn(t, o.Write)}
}

// filesIn returns the files that a report has written into a folder, by their names.
func filesIn(t *testing.T, folder string) map[string]string {
	t.Helper()
	files := map[string]string{}
	err := fs.WalkDir(os.DirFS(folder), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || name[0] == '.' {
			return err
		}
		data, err := os.ReadFile(filepath.Join(folder, name))
		files[name] = string(data)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

var patchCommand = regexp.MustCompile(`(?m)^# kubectl patch (\w+) (\w+) -n maps --type json --patch-file `)

// patched returns a manifest as JSON, after the patch for its kind if there is one.
func (w *written) patched(manifest string) (string, error) {
	object, err := yaml.YAMLToJSON([]byte(manifest))
	for _, text := range w.files {
		if m := patchCommand.FindStringSubmatch(text); m != nil && err == nil && strings.Contains(strings.ToLower(string(object)), `"kind":"`+m[1]+`","metadata":{"name":"`+m[2]+`"`) {
			return patch(string(object), text)
		}
	}
	return string(object), err
}

func patch(object, ops string) (string, error) {
	data, _ := yaml.YAMLToJSON([]byte(ops)) // the decoder refuses what is left
	decoded, err := jsonpatch.DecodePatch(data)
	if err != nil {
		return "", err
	}
	if data, err = yaml.YAMLToJSON([]byte(object)); err == nil {
		data, err = decoded.Apply(data)
	}
	if err == nil {
		data, err = yaml.YAMLToJSON(data) // it sorts the keys
	}
	return string(data), err
}

// wantPatched checks that a manifest has some text after its patch.
func (w *written) wantPatched(t *testing.T, manifest, want string) {
	t.Helper()
	if got, err := w.patched(manifest); err != nil || !strings.Contains(got, want) {
		t.Errorf("%v, the patched object is %s\nwant %s\n%s\n%v", err, got, want, w.said, w.files)
	}
}

// idlePods has three pods that use a twentieth of their CPU. Rest is the end of each row.
func idlePods(t *testing.T, header string, rest func(hour int) string) (o cli.ReportOptions) {
	o.History = nineDaysEvery(t, 60, "time,cpu,replicas,"+header, func(at int, _ float64) string {
		return fmt.Sprintf("%d,0.3,3,%s", at, rest((at-1767225600)/3600))
	})
	return o
}

const sizes = "cpu_request,memory_request,memory_peak,oom_kills"

func always(rest string) func(int) string { return func(int) string { return rest } }

// from returns the end of a row that changes in some hour.
func from(hour int, before, after string) func(int) string {
	return func(h int) string {
		if h < hour {
			return before
		}
		return after
	}
}

func withInit(requests string) string {
	return strings.Replace(deployment(app), "spec: {containers:", "spec: {initContainers: [{name: migrate, resources: {requests: "+requests+"}}], containers:", 1)
}

func limitRange(namespace, limits string) string {
	return "{apiVersion: v1, kind: LimitRange, metadata: {name: team, namespace: " + namespace + "}, spec: {limits: [{type: Container, " + limits + "}]}}"
}

func TestRequestsFallOnlyWithEvidenceAndTheirObject(t *testing.T) {
	const (
		halved = `"requests":{"cpu":"1","memory":"2Gi"}`
		cpu    = `"requests":{"cpu":"1","memory":"4Gi"}`
		same   = `"requests":{"cpu":"2","memory":"4Gi"}`
		vpa    = "{kind: VerticalPodAutoscaler, metadata: {name: v, namespace: maps}, spec: {targetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, resourcePolicy: {containerPolicies: [{containerName: '*', controlledResources: [memory]}]}}}"
	)
	plain, last := always("2,4Gi,1Gi,0"), 9*24-6
	for name, tt := range map[string]struct {
		header     string
		rest       func(int) string
		manifests  []string // the workload first
		want, said string
	}{
		"all is known":                            {sizes, plain, []string{deployment(app)}, halved, "Warning: the usage ends on 9 January 2026"},
		"a peak in the last hour":                 {sizes, from(9*24-1, "2,4Gi,1Gi,0", "2,4Gi,3500Mi,0"), []string{deployment(app)}, cpu, ""},
		"a kill this morning":                     {sizes, from(last, "2,4Gi,1Gi,0", "2,4Gi,1Gi,1"), []string{deployment(app)}, cpu, "would save 6.00 GiB of memory, but a container was OOM-killed"},
		"no kills are counted since this morning": {sizes, from(last, "2,4Gi,1Gi,0", "2,4Gi,1Gi,"), []string{deployment(app)}, cpu, "OOM kills cannot be ruled out"},
		"requests of yesterday":                   {sizes, from(8*24, "2,8Gi,1Gi,0", "2,4Gi,1Gi,0"), []string{deployment(app)}, same, "Run the report again after 16 January"},
		"requests of last week":                   {sizes, from(24, "2,8Gi,1Gi,0", "2,4Gi,1Gi,0"), []string{deployment(app)}, halved, ""},
		"a peak without its unit":                 {sizes, always("2,4Gi,3800,0"), []string{deployment(app)}, cpu, "Warning: web/web: its memory_peak of 3800 bytes"},
		"a peak with its unit":                    {"cpu_request,memory_request,Memory peak (MiB),oom_kills", always("2,4Gi,2000,0"), []string{deployment(app)}, `"memory":"2500Mi"`, ""},
		"a peak below the mean":                   {sizes + ",memory", always("2,4Gi,1Gi,0,7500Mi"), []string{deployment(app)}, `"memory":"3125Mi"`, ""},
		"a limit": {sizes, always("2,4Gi,4400Mi,1"), []string{deployment(`{name: app, resources: {requests: {cpu: "2", memory: 4Gi}, limits: {memory: 5Gi}}}`)},
			`"limits":{"memory":"5Gi"},"requests":{"cpu":"1","memory":"5118Mi"}`, ""},
		"limits alone": {sizes, plain, []string{deployment(`{name: app, resources: {limits: {cpu: "2", memory: 4Gi}}}`)},
			`"limits":{"cpu":"2","memory":"4Gi"}}`, "would save 3.00 cores, but the lower CPU limit"},
		"Guaranteed pods":           {sizes, plain, []string{deployment(`{name: app, resources: {limits: {cpu: "2", memory: 4Gi}}}`)}, `"limits":{"cpu":"2","memory":"4Gi"}}`, "a lower memory limit could kill them"},
		"a heap in the environment": {sizes, plain, []string{deployment(strings.Replace(app, "resources:", "env: [{name: JAVA_OPTS, value: -server -Xmx3g}], resources:", 1))}, cpu, "sizes its heap with -Xmx,"},
		"a heap in the arguments":   {sizes, plain, []string{deployment(strings.Replace(app, "resources:", "args: [--max_old_space_size=3000], resources:", 1))}, cpu, "--max_old_space_size"},
		"a peak that grows":         {sizes, func(hour int) string { return fmt.Sprintf("2,4Gi,%dMi,0", 200+4*hour) }, []string{deployment(app)}, cpu, "has grown by over a tenth"},
		"a limit below an init container": {sizes, always("2,4Gi,4400Mi,1"), []string{strings.Replace(withInit(`{cpu: "2", memory: 8Gi}`), "{name: app, resources: {", "{name: app, resources: {limits: {memory: 5Gi}, ", 1)},
			`"limits":{"memory":"5Gi"},"requests":{"cpu":"2","memory":"5118Mi"}`, "would reserve as much as today"},
		"a large init container":                      {sizes, plain, []string{withInit(`{cpu: "2", memory: 6Gi}`)}, same, "an init container requests so much"},
		"a smaller init container":                    {sizes, plain, []string{withInit(`{cpu: 1200m, memory: 3Gi}`)}, `"requests":{"cpu":"1200m","memory":"3Gi"}`, "would save 2.40 cores, and save 3.00 GiB"},
		"a LimitRange":                                {sizes, plain, []string{deployment(app), limitRange("maps", "default: {cpu: 4}, maxLimitRequestRatio: {cpu: 2}, min: {memory: 3Gi}")}, `"requests":{"cpu":"2","memory":"3Gi"}`, "the LimitRange team would forbid"},
		"a LimitRange elsewhere":                      {sizes, plain, []string{deployment(app), limitRange("mail", "min: {memory: 3Gi}")}, halved, ""},
		"a VerticalPodAutoscaler without a namespace": {sizes, plain, []string{deployment(app), strings.Replace(vpa, ", namespace: maps", "", 1)}, same, "but a VerticalPodAutoscaler"},
		"a VerticalPodAutoscaler":                     {sizes, plain, []string{deployment(app), vpa}, same, "but a VerticalPodAutoscaler sets its requests"},
		"another template":                            {sizes, always("2,3Gi,1Gi,0"), []string{deployment(app)}, same, "the measured pods request 3Gi of memory, and container app of the template 4Gi"},
		"whole pods":                                  {sizes, always("4,8Gi,1Gi,0"), []string{deployment(proxy, app)}, `"name":"app","resources":{` + same, "--file-label container=NAME"},
		"one of two containers":                       {sizes + ",component,container", always("2,4Gi,1Gi,0,web,app"), []string{deployment(proxy, app)}, same + `}},{"name":"app","resources":{"requests":{"cpu":"2","memory":"2Gi"}`, ""},
		"an injected container":                       {sizes + ",component,container", always("2,4Gi,1Gi,0,web,agent"), []string{deployment(app)}, same, ""},
	} {
		t.Run(name, func(t *testing.T) {
			if testing.Short() && name != "all is known" && name != "a kill this morning" {
				t.Skip("make test-all runs the other cases")
			}
			w := write(t, idlePods(t, tt.header, tt.rest), append(tt.manifests, hpaOn(3, onCPU))...)
			w.wantPatched(t, tt.manifests[0], tt.want)
			if !strings.Contains(w.said, tt.said) {
				t.Errorf("the notes lack %q:\n%s", tt.said, w.said)
			}
		})
	}
}

func TestAWithheldSizeNamesAllOfItsConditions(t *testing.T) {
	manifest := strings.Replace(withInit("{memory: 4Gi}"), "{name: app,", "{name: app, args: [-Xmx3g],", 1)
	o := idlePods(t, sizes, func(hour int) string { return fmt.Sprintf("2,4Gi,%dMi,", 200+4*hour) })
	w := write(t, o, manifest, hpaOn(3, onCPU), limitRange("maps", "min: {memory: 3Gi}"), strings.Replace(limitRange("maps", "min: {memory: 1Gi}"), "team", "mild", 1))
	if len(w.Withheld) != 1 {
		t.Fatalf("withheld are %q, want less memory", w.Withheld)
	}
	conditions, _, _ := strings.Cut(w.Withheld[0], ". ")
	for _, want := range []string{"OOM kills", "init container", "-Xmx", "LimitRange team", "has grown"} {
		if !strings.Contains(conditions, want) {
			t.Errorf("%q lacks %q", conditions, want)
		}
	}
	if strings.Contains(conditions, "mild") {
		t.Errorf("%q names a LimitRange that allows the request", conditions)
	}
}

func TestMoreMemoryCostsOnlyWhatAnInitContainerDoesNotReserveAlready(t *testing.T) {
	o := idlePods(t, sizes, always("2,4Gi,4800Mi,1"))
	o.Prices.GiBHour = .01
	for init, more := range map[string]float64{"8000Mi": 0, "5000Mi": 1000} {
		w := write(t, o, withInit(`{cpu: "2", memory: `+init+"}"), hpaOn(3, onCPU))
		if w.Size == nil || w.Size.Requests[schemas.Memory] != 6000<<20 {
			t.Fatalf("the size is %+v, want 6000Mi", w.Size)
		}
		gib := 3 * more / 1024
		if added := w.Recommended.CostPerMonth - w.Today.CostPerMonth; math.Abs(w.Size.Saved.GiB+gib) > .001 || math.Abs(added-7.2*gib) > .001 {
			t.Errorf("beside %s, it saves %.2f GiB and adds %.2f a month, want %.2f GiB more", init, w.Size.Saved.GiB, added, gib)
		}
	}
}

func TestAFolderIsRefusedAsThePageBeforeAnyWork(t *testing.T) {
	o := cli.ReportOptions{Out: t.TempDir()}
	o.History = "absent.csv"
	if err := report.Run(t.Context(), o, cli.Console{}); err == nil || !strings.Contains(err.Error(), "--out must be a file") {
		t.Errorf("the error is %v", err)
	}
}

func TestAPatchChangesTheMeasuredContainerAndFailsOnAnotherObject(t *testing.T) {
	scaler := hpaOn(3, onApp)
	w := write(t, idlePods(t, sizes, always("2,4Gi,1Gi,0")), deployment(proxy, app), scaler)
	w.wantPatched(t, deployment(proxy, app), `"name":"proxy","resources":{"requests":{"cpu":"2","memory":"4Gi"}}},{"name":"app","resources":{"requests":{"cpu":"1","memory":"2Gi"}`)
	w.wantPatched(t, scaler, `"maxReplicas":60`)
	for _, changed := range []string{
		deployment(app, proxy), deployment(proxy, strings.Replace(app, "4Gi", "6Gi", 1)), deployment(proxy, strings.Replace(app, "requests:", "limits: {memory: 4Gi}, requests:", 1)),
		hpaOn(5, onApp), hpaOn(3, onCPU), strings.Replace(scaler, "metrics:", "behavior: {}, metrics:", 1),
	} {
		if got, err := w.patched(changed); err == nil {
			t.Errorf("the patch applies to another object: %s", got)
		}
	}
	if w.Recommended.SizedHours != w.Today.ReplicaHours*3/4 || w.files["apply/maps/web.sh"] == "" {
		t.Errorf("the figures are %+v, and the files %v; want three quarters, because the proxy keeps its request, and a script", w.Outcomes, w.files)
	}
}

func TestQuantitiesAreComparedByValue(t *testing.T) {
	manifest := deployment(`{name: app, resources: {requests: {cpu: 2000m, memory: 4096Mi}}}`)
	w := write(t, idlePods(t, sizes, always("2,4294967296,1Gi,0")), manifest, hpaOn(3, onCPU))
	w.wantPatched(t, deployment(app), `"memory":"2Gi"`) // as an API server has it
	if got, err := patch(manifest, w.files["kustomize/sizes/maps/web-2-pods.json"]); err != nil || !strings.Contains(got, `"memory":"2Gi"`) {
		t.Errorf("%v, the manifest becomes %s", err, got)
	}
}

func TestWithoutItsObjectsARecommendationIsText(t *testing.T) {
	owned := strings.Replace(deployment(app), "name: web,", "name: web, ownerReferences: [{kind: Map, name: m, controller: true}],", 1)
	for _, manifests := range [][]string{nil, {hpaOn(3, onCPU)}, {owned, hpaOn(3, onCPU)}, {deployment(app), strings.Replace(hpaOn(3, onCPU), "name: scaler", "name: keda-hpa-web, ownerReferences: [{kind: ScaledObject, name: web, controller: true}]", 1)}} {
		if w := write(t, idlePods(t, sizes, always("2,4Gi,1Gi,0")), manifests...); w.Size == nil || len(w.files) > 0 || !strings.Contains(w.said, "with --hpa") {
			t.Errorf("%v: the size %+v has the files %v, and the notes\n%s", manifests, w.Size, w.files, w.said)
		}
	}
}

// requests has 30 a second at night, and 210 by day.
func requests(t *testing.T) (o cli.ReportOptions) {
	o.History = nineDaysEvery(t, 5, "time,load", func(at int, busy float64) string { return fmt.Sprintf("%d,%.2f", at, 30*busy) })
	return o
}

func TestTheTargetOfALoadRisesOnlyWithAStatedCapacity(t *testing.T) {
	o := requests(t)
	w := write(t, o, hpaOn(2, perPod("hits", 14)))
	if w.Advice.LoadTarget != 0 || !regexp.MustCompile(`target 16 with floors would save \d+ % .* --load-per-pod`).MatchString(w.said) {
		t.Errorf("without a capacity: %+v\n%s", w.Advice, w.said)
	}
	o.Load.LoadPerPod = ptr.To("30")
	for scaler, want := range map[string]string{
		hpaOn(2, perPod("hits", 14)): `"averageValue":"24"`,
		kedaOn(2, `{type: datadog, metadata: {query: "sum:hits{*}.as_rate()", queryValue: "14", apiKey: secret}}`): `"queryValue":"24"`,
	} {
		w = write(t, o, scaler)
		w.wantPatched(t, scaler, want)
		if strings.Contains(fmt.Sprint(w.files), "secret") {
			t.Errorf("the files have the key of a trigger: %v", w.files)
		}
	}
	if w = write(t, o, hpaOn(2, perPod("hits", 24))); w.Advice.LoadTarget != 0 {
		t.Errorf("after the advice was followed: %+v", w.Advice)
	}
}

func TestAFileSaysWhichOfSeveralMetricsItHas(t *testing.T) {
	o, scaler := requests(t), hpaOn(2, perPod("sessions", 900), perPod("hits", 14))
	if w := write(t, o, scaler); !w.Advice.Skipped || !strings.Contains(w.Advice.Text, "--load-target") {
		t.Errorf("without a target: %+v", w.Advice)
	}
	o.Triggers.Target, o.Load.LoadPerPod = 14, ptr.To("35")
	w := write(t, o, scaler)
	if alone := write(t, o, hpaOn(2, perPod("hits", 14))); w.Today != alone.Today {
		t.Errorf("today is %+v, want %+v", w.Today, alone.Today)
	}
	w.wantPatched(t, scaler, `"averageValue":"900","type":"AverageValue"}},"type":"Pods"},{"pods":{"metric":{"name":"hits"},"target":{"averageValue":"28"`)
	if text := w.files["policies/maps/web.yaml"]; !strings.Contains(text, `loadPerPod: "2.500"`) {
		t.Errorf("the policy must count in pods, as an installation does for several metrics:\n%s", text)
	}
}

func TestAPolicyHasTheNamesOfTheLabelsAndItsQuery(t *testing.T) {
	o, scaler := requests(t), kedaOn(1, "{type: nsq, metadata: {topic: mail}}")
	o.Load.LoadPerPod = ptr.To("20")
	w := write(t, o, scaler)
	if text := w.files["policies/maps/web.yaml"]; !strings.Contains(text, "# web: the labels") || !strings.Contains(text, "add load:") || !strings.Contains(w.said, "Warning: the policy of maps/web") {
		t.Errorf("the policy must ask for names and query:\n%s\n%s", text, w.said)
	}
	o.Load.Load = ptr.To(`sum(rate(mails_total{app="$workload"}[2m]))`)
	text := write(t, o, scaler, deployment(app)).files["policies/maps/atlas.yaml"]
	if strings.Contains(text, "#") || !strings.Contains(text, "name: tiles") || !strings.Contains(text, `load: sum(rate(mails_total{app="web"}[2m]))`) {
		t.Errorf("the policy is\n%s", text)
	}
}

func TestWhatNeedsFloorsIsInThePolicyAndInNoPatch(t *testing.T) {
	var o cli.ReportOptions
	o.History = nineDays(t, "time,cpu,cpu_request", func(at int, busy float64) string { return fmt.Sprintf("%d,%.3f,0.5", at, busy) })
	o.Autoscaler.PeakUtilization = ptr.To[int32](110)
	w := write(t, o, hpaOn(2, onCPU))
	if text := w.files["policies/maps/web.yaml"]; len(w.files) != 1 || !strings.Contains(text, "tuning: apply") || !strings.Contains(text, "peakUtilization: 110") || w.Recommended.BadMinutes != w.Advised.BadMinutes {
		t.Errorf("%+v with the files %v", w.Workload, w.files)
	}
}

func TestATargetInCoresStaysInCores(t *testing.T) {
	var o cli.ReportOptions
	o.History = nineDaysEvery(t, 5, "time,cpu,cpu_request", func(at int, busy float64) string { return fmt.Sprintf("%d,%.3f,0.5", at, busy) })
	for scaler, want := range map[string]string{
		kedaOn(2, "{type: cpu, metricType: AverageValue, metadata: {value: 350m}}"):                           `"value":"400m"`,
		hpaOn(2, "{type: Resource, resource: {name: cpu, target: {type: AverageValue, averageValue: 350m}}}"): `"averageValue":"400m"`,
	} {
		if w := write(t, o, scaler); !w.Advice.Apply {
			w.wantPatched(t, scaler, want)
		} else {
			t.Errorf("an installation cannot set a target in cores, but the advice is %q", w.Advice.Text)
		}
	}
}

func TestAWorkloadThatGetsNoFloorIsNotSwitchedOn(t *testing.T) {
	o, scaler := requests(t), kedaOn(1, "{type: nsq, metadata: {}}")
	o.Load.LoadPerPod = ptr.To("20")
	for _, other := range []string{
		strings.Replace(scaler, "triggers:", "idleReplicaCount: 0, triggers:", 1),
		strings.Replace(scaler, "name: scaler,", "name: scaler, annotations: {autoscaling.keda.sh/paused: 'true'},", 1),
	} {
		if w := write(t, o, other); !w.Advice.Skipped || len(w.files) > 0 {
			t.Errorf("%s: %+v", other, w.Advice)
		}
	}
}

func TestScalingToZeroIsTheSameFromFlagsAndManifests(t *testing.T) {
	var o cli.ReportOptions
	o.History = nineDaysEvery(t, 5, "time,load,replicas", func(at int, busy float64) string {
		if busy < 2 {
			return fmt.Sprintf("%d,,0", at)
		}
		return fmt.Sprintf("%d,%.2f,10", at, 20*busy)
	})
	want := write(t, o, kedaOn(0, `{type: prometheus, metadata: {query: "sum(rate(hits_total[2m]))", threshold: "15"}}`))
	o.Triggers = schemas.Triggers{Target: 15}
	for _, least := range []*int32{nil, ptr.To[int32](0)} {
		o.Autoscaler.MinReplicas, o.Autoscaler.MaxReplicas = least, ptr.To[int32](30)
		if w := write(t, o); w.Days != 2 || w.MinReplicas != 0 || w.Today != want.Today {
			t.Errorf("%+v, want %+v", w.Workload, want.Today)
		}
	}
}

func TestATargetForALoadNeedsItsColumn(t *testing.T) {
	o := cli.ReportOptions{UsageOptions: cli.UsageOptions{Days: 14, Triggers: schemas.Triggers{Target: 15}}}
	o.History = nineDaysEvery(t, 60, "time,value", func(at int, busy float64) string { return fmt.Sprintf("%d,%.2f", at, busy) })
	if err := report.Run(t.Context(), o, cli.Console{}); !strings.Contains(fmt.Sprint(err), "need a column called load") {
		t.Errorf("the error is %v", err)
	}
}

func TestWarningsReachStandardErrorInEachFormat(t *testing.T) {
	o := cli.ReportOptions{UsageOptions: cli.UsageOptions{Days: 14}, Protection: "balanced"}
	o.History = nineDaysEvery(t, 60, "time,cpu,replicas,cpu_request", func(at int, _ float64) string { return fmt.Sprintf("%d,900,2,1", at) })
	for _, o.Output = range []string{cli.TableOutput, cli.CSVOutput, cli.JSONOutput} {
		var out, log, other strings.Builder
		err := report.Run(t.Context(), o, cli.Console{Out: &out, Log: &log})
		if err == nil {
			err = report.Replay(t.Context(), cli.ReplayOptions{UsageOptions: o.UsageOptions, Protection: "balanced", Output: o.Output, Targets: []int{60}}, cli.Console{Out: &out, Log: &other})
		}
		if err != nil || !strings.Contains(log.String(), "millicores") || !strings.Contains(other.String(), "millicores") {
			t.Errorf("%s: %v, standard error has %q and %q", o.Output, err, &log, &other)
		}
	}
}

// The clocks of Lisbon go forward on the last day but one, and people still begin at nine.
func TestFloorsFollowTheTimeZoneAndTheCalendar(t *testing.T) {
	const first = 1774051200 // 21 March 2026
	rows := "time,cpu,cpu_request"
	for m := 0; m < 10*1440; m += 5 {
		local, cores := m, 1+float64(m%15)/100
		if m >= 8*1440+60 {
			local += 60
		}
		if hour := local / 60 % 24; hour >= 9 && hour < 17 {
			cores += 8
		}
		rows += fmt.Sprintf("\n%d,%.2f,0.5", first+60*m, cores)
	}
	var o cli.ReportOptions
	o.History = saved(t, "web.csv", rows)
	utc := write(t, o, hpaOn(2, onCPU))
	o.Zones = []string{"Europe/Lisbon"}
	local := write(t, o, hpaOn(2, onCPU))
	if utc.SelfScaling.BadMinutes == 0 || local.SelfScaling.BadMinutes != 0 {
		t.Errorf("floors leave %d bad minutes by UTC and %d by local time, want some and none", utc.SelfScaling.BadMinutes, local.SelfScaling.BadMinutes)
	}
	o.Calendars = []string{saved(t, "sale.ics", "BEGIN:VCALENDAR\r\nBEGIN:VEVENT\r\nUID:1\r\nSUMMARY:Sale\r\nDTSTART:20260329T020000Z\r\nDTEND:20260329T040000Z\r\nEND:VEVENT\r\n"+
		"BEGIN:VEVENT\r\nUID:2\r\nSUMMARY:Sale\r\nDTSTART:20260330T080000Z\r\nDTEND:20260330T100000Z\r\nEND:VEVENT\r\nEND:VCALENDAR\r\n")}
	if marked := write(t, o, hpaOn(2, onCPU)); marked.SelfScaling.BadMinutes == 0 {
		t.Error("an event that was quiet the first time must be forecast as quiet the second time")
	}
}

func TestAMemoryTargetKeepsTheRequestAndSaysSo(t *testing.T) {
	w := write(t, idlePods(t, sizes+",memory", always("2,4Gi,1Gi,0,3Gi")), deployment(app), hpaOn(3, onCPU, strings.Replace(onCPU, "cpu", "memory", 1)))
	w.wantPatched(t, deployment(app), `"memory":"4Gi"`)
	if !strings.Contains(w.said, "would save 6.00 GiB of memory, but another request would move the memory target") {
		t.Errorf("the notes are\n%s", w.said)
	}
}

func TestATargetThatPodsNeverExceededIsNamedWithItsSaving(t *testing.T) {
	var o cli.ReportOptions
	o.History = nineDaysEvery(t, 5, "time,cpu,cpu_request", func(at int, _ float64) string {
		return fmt.Sprintf("%d,%.3f,0.2", at, 5+2*math.Sin(float64(at)/86400*2*math.Pi))
	})
	w := write(t, o, strings.Replace(hpaOn(2, onCPU), "maxReplicas: 30", "maxReplicas: 90", 1))
	if !regexp.MustCompile(`^keep the HPA as it is for now: target 80 % would save 1\d % of the replica-hours, but first needs a load test$`).MatchString(w.Advice.Text) || !strings.Contains(w.said, "not seen above 88 %") ||
		w.Recommended.ReplicaHours != w.Today.ReplicaHours {
		t.Errorf("%+v\n%s", w.Workload, w.said)
	}
}

func TestASingleSeriesWithALegendIsCalledAsItsFile(t *testing.T) {
	var o cli.ReportOptions
	o.History = nineDaysEvery(t, 60, "Time,Cores In Use", func(at int, busy float64) string { return fmt.Sprintf("%d,%.2f", at, busy) })
	o.File.Requests, o.Calendars = schemas.Requests{schemas.CPU: 1}, []string{saved(t, "none.ics", "BEGIN:VCALENDAR\r\nEND:VCALENDAR\r\n")}
	if w := write(t, o); w.Name != "web/web" || w.Days != 2 || !strings.Contains(w.said, "none.ics: it has no events") {
		t.Errorf("%+v\n%s", w.Workload, w.said)
	}
}
