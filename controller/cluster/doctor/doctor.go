// Package doctor checks whether a cluster has what an installation needs. For each problem it
// has a remedy. It changes nothing, and continues after a problem, so that one run finds all of
// them.
package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	appsv1 "k8s.io/api/apps/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	metricsv1beta1 "k8s.io/metrics/pkg/apis/metrics/v1beta1"
	"sigs.k8s.io/yaml"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/internal/loan"
	"github.com/self-scaling/self-scaling/controller/cluster/prometheus"
	"github.com/self-scaling/self-scaling/controller/cluster/slim"
	"github.com/self-scaling/self-scaling/controller/cluster/slim/portforward"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// Verdict is the severity of a finding.
type Verdict string

// The verdicts.
const (
	OK      Verdict = "ok"
	Warning Verdict = "warning" // it works with restrictions
	Failure Verdict = "failure" // it does not work before the problem is solved
	Unknown Verdict = "unknown" // the check was not possible
)

// Finding is the result of one check.
type Finding struct {
	Check   string  `json:"check"`
	Verdict Verdict `json:"verdict"`
	Message string  `json:"message"`
	// Remedy is the solution of the problem. It is empty if there is none.
	Remedy string `json:"remedy,omitempty"`
}

// Options describe the installation.
type Options struct {
	// Namespace is the namespace of the release. The default is that of the only release in the
	// cluster.
	Namespace string
	// Secret and Keys locate the store's URL and credentials. The defaults are
	// those of the chart.
	Secret string
	Keys   []string
	// Scope selects the components.
	Scope cluster.Scope
	// Now is the time for the check of the schedules.
	Now time.Time
}

// DefaultSecret is the name of the Secret in the chart.
const DefaultSecret = "self-scaling-s3"

// DefaultKeys returns the entries of the Secret that the chart reads.
func DefaultKeys() []string {
	return []string{"STORE_URL", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"}
}

// leastMinor is the oldest Kubernetes that the chart installs on, 1.29: the first
// whose Jobs retry by index.
const leastMinor = 29

// partOf selects the objects of a release.
const partOf = "app.kubernetes.io/part-of=self-scaling"

// The resources of Argo that a release uses.
var argo = schema.GroupVersion{Group: "argoproj.io", Version: "v1alpha1"}

// Examine runs every check and calls found for each result. The error is that of ctx.
func Examine(ctx context.Context, client *cluster.Client, o Options, found func(Finding)) error {
	if o.Secret == "" {
		o.Secret = DefaultSecret
	}
	if len(o.Keys) == 0 {
		o.Keys = DefaultKeys()
	}
	e := &examination{client: client, all: slim.For(client), Options: o}
	reachable := e.server(ctx)
	found(reachable)
	if reachable.Verdict == Failure && ctx.Err() == nil {
		return nil // all further checks would fail in the same way
	}
	installation := e.look(ctx)
	checks := []func(context.Context) Finding{
		e.autoscaling, e.usage, e.policies, e.definitions, e.components, func(context.Context) Finding { return installation },
	}
	switch e.way {
	case nothing:
		checks = append(checks, e.argo)
	case onePod:
		checks = append(checks, e.podSecurity, e.api)
	case withJobs:
		checks = append(checks, e.secret, e.podSecurity, e.api)
	case withArgo:
		checks = append(checks, e.argo, e.logArchive, e.secret, e.podSecurity, e.api, e.schedules)
	}
	if e.way != nothing {
		checks = append(checks, e.namespaces, e.defaults, e.store, e.floors, e.stranded)
	}
	for _, check := range checks {
		if err := ctx.Err(); err != nil {
			return err
		}
		if f := check(ctx); f.Check != "" { // otherwise, it does not apply
			found(f)
		}
	}
	return ctx.Err()
}

type examination struct {
	client *cluster.Client
	all    slim.API
	Options
	way        way
	prometheus string   // the URL that usage is read from, or ""
	watched    []string // the namespaces of the installation; empty means all
	readOnly   bool
	entries    string   // its value defaults
	accounts   []string // the ServiceAccounts of its programs

	argoController *appsv1.Deployment  // nil unless it runs
	reachable      *portforward.Target // the API; nil unless ports can be forwarded to it
}

// way is the way in which self-scaling is installed.
type way string

const (
	nothing  way = "" // it is not installed, or its objects may not be read
	onePod   way = "standalone"
	withJobs way = "jobs"
	withArgo way = "argo"
)

// unasked returns the finding for a check whose request failed.
func unasked(check string, err error) Finding {
	f := Finding{Check: check, Verdict: Unknown, Message: err.Error()}
	if apierrors.IsForbidden(err) || apierrors.IsUnauthorized(err) {
		f.Remedy = "run doctor as a user who may read this"
	}
	return f
}

func (e *examination) server(ctx context.Context) Finding {
	const check = "Kubernetes"
	v, err := slim.Version(ctx, e.client)
	if err != nil {
		return Finding{check, Failure, "the API server does not answer: " + err.Error(), "check the kubeconfig and its context with: kubectl version"}
	}
	minor, err := strconv.Atoi(strings.TrimRight(v.Minor, "+"))
	if err != nil {
		return Finding{check, Unknown, fmt.Sprintf("version %s is not understood", v.GitVersion), ""}
	}
	if v.Major == "1" && minor < leastMinor {
		return Finding{check, Failure, fmt.Sprintf("version must be at least 1.%d, but is %s", leastMinor, v.GitVersion), "upgrade the cluster"}
	}
	return Finding{check, OK, "version " + v.GitVersion, ""}
}

// serves returns the resources that a group version lacks.
func (e *examination) serves(ctx context.Context, gv schema.GroupVersion, resources ...string) (missing []string, err error) {
	list, err := e.all.Resources(ctx, gv.String())
	if apierrors.IsNotFound(err) {
		return resources, nil
	}
	if err != nil {
		return nil, err
	}
	for _, r := range resources {
		if !slices.ContainsFunc(list, func(have metav1.APIResource) bool { return have.Name == r }) {
			missing = append(missing, r)
		}
	}
	return missing, nil
}

func (e *examination) autoscaling(ctx context.Context) Finding {
	const check = "HorizontalPodAutoscaler"
	missing, err := e.serves(ctx, cluster.HPAResource.GroupVersion(), cluster.HPAResource.Resource)
	switch {
	case err != nil:
		return unasked(check, err)
	case len(missing) > 0:
		return Finding{check, Failure, "the API server does not serve autoscaling/v2", "upgrade the cluster"}
	}
	return Finding{check, OK, "autoscaling/v2 is served", ""}
}

// usage checks the source of usage: Prometheus if the installation uses it, and the metrics
// API otherwise.
func (e *examination) usage(ctx context.Context) Finding {
	const check = "Prometheus"
	url := e.prometheus
	if url == "" {
		return e.metrics(ctx)
	}
	server, err := e.reach(url)
	if err == nil {
		err = server.Check(ctx, e.Now)
	}
	var refused *v1.Error
	switch {
	case schemas.CodeOf(err) == schemas.CodeInvalidConfig && !errors.As(err, &refused):
		return Finding{check, Failure, err.Error(), "until then no usage is measured; to read the metrics API instead: --set prometheus.url="}
	case err != nil:
		return Finding{check, Unknown, err.Error(), "check that it runs, and run doctor as a user who may use services/proxy in its namespace"}
	}
	return Finding{check, OK, url + " has the metrics that usage is read from", ""}
}

// reach returns the server at a URL as pods use it. It reaches a Service of the cluster
// through the API server, because a Service has no address outside the cluster.
func (e *examination) reach(text string) (*prometheus.Source, error) {
	u, err := url.Parse(text)
	if err != nil {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "prometheus.url: %w", err)
	}
	name := strings.Split(u.Hostname(), ".")
	if net.ParseIP(u.Hostname()) != nil || len(name) > 2 && name[2] != "svc" {
		return prometheus.New(text, e.client, prometheus.Options{})
	}
	namespace, port := e.Namespace, cmp.Or(u.Port(), map[string]string{"http": "80", "https": "443"}[u.Scheme])
	if len(name) > 1 {
		namespace = name[1]
	}
	_, web := e.client.Config()
	service := e.client.Request(http.MethodGet).AbsPath("/api/v1").Namespace(namespace).Resource("services").Name(u.Scheme + ":" + name[0] + ":" + port)
	return prometheus.New(service.SubResource("proxy").Suffix(u.Path).URL().String(), e.client, prometheus.Options{HTTP: web})
}

func (e *examination) metrics(ctx context.Context) Finding {
	const check = "metrics API"
	const remedy = "install metrics-server, and check that `kubectl top pods` answers; without it the HPA does not scale either"
	var list metricsv1beta1.PodMetricsList
	err := e.client.List(ctx, cluster.PodMetrics, metav1.NamespaceAll, metav1.ListOptions{Limit: 1}, &list)
	switch {
	case apierrors.IsForbidden(err):
		return unasked(check, err)
	case err != nil:
		return Finding{check, Failure, "metrics.k8s.io does not answer: " + err.Error(), remedy}
	case len(list.Items) == 0:
		return Finding{check, Warning, "metrics.k8s.io answers, but has the metrics of no pod", remedy}
	}
	return Finding{check, OK, "metrics.k8s.io answers", ""}
}

func (e *examination) policies(ctx context.Context) Finding {
	const check = "ScalingPolicy"
	missing, err := e.serves(ctx, v1alpha1.GroupVersion, v1alpha1.Resource)
	if err != nil {
		return unasked(check, err)
	}
	if len(missing) > 0 && e.way == nothing {
		return Finding{check, OK, "the CRD is not installed yet: the chart installs it", ""}
	}
	if len(missing) > 0 {
		return Finding{check, Failure, "the CRD is not installed", "kubectl apply --server-side -f charts/self-scaling/files/scalingpolicies.yaml"}
	}
	all, unreadable, err := e.client.Policies(ctx, e.Scope.Namespaces...)
	if err != nil {
		return unasked(check, err)
	}
	for _, namespace := range e.Scope.Namespaces {
		if refusal := unreadable[namespace+"/"]; refusal != nil {
			return unasked(check, refusal)
		}
	}
	if len(unreadable) > 0 {
		names := make([]string, 0, len(unreadable))
		for name := range unreadable {
			names = append(names, name)
		}
		slices.Sort(names)
		return Finding{check, Failure, fmt.Sprintf("%d cannot be read, such as %s: %s", len(names), names[0], unreadable[names[0]]), "correct it: kubectl edit scalingpolicy"}
	}
	count := map[schemas.Mode]int{}
	for _, p := range all {
		mode := p.Mode()
		if cluster.ServiceSettings(p).Mode == nil && p.Status.Mode != "" { // the controller knows the defaults
			mode = p.Status.Mode
		}
		count[mode]++
	}
	f := Finding{check, OK, fmt.Sprintf("%d groups: %d in mode Auto, %d in Shadow, %d Off", len(all), count[schemas.Auto], count[schemas.Shadow], count[schemas.Off]), ""}
	if len(all) > 0 && count[schemas.Auto] == 0 {
		f.Remedy = "nothing is scaled before a group is switched to Auto: selfscale manage GROUP --mode Auto"
	}
	return f
}

func (e *examination) argo(ctx context.Context) Finding {
	const check = "Argo Workflows"
	const alternative = "; or install without it: --set engine=jobs, or --set mode=standalone"
	missing, err := e.serves(ctx, argo, "workflows", "workflowtemplates", "cronworkflows", "workflowtaskresults")
	if err != nil {
		return unasked(check, err)
	}
	if len(missing) > 0 {
		return Finding{check, Warning, "the API server does not serve " + strings.Join(missing, ", ") + " of argoproj.io", "install Argo Workflows 4.1 or 3.7" + alternative}
	}
	list, err := slim.List[appsv1.DeploymentList](ctx, e.client, slim.Path("apps/v1", metav1.NamespaceAll, "deployments"), "")
	if err != nil {
		return unasked(check, err)
	}
	for i := range list.Items {
		d := &list.Items[i]
		if d.Labels["app"] != "workflow-controller" && d.Labels["app.kubernetes.io/name"] != "workflow-controller" && !strings.HasSuffix(d.Name, "workflow-controller") {
			continue
		}
		if d.Status.ReadyReplicas == 0 {
			return Finding{check, Failure, fmt.Sprintf("Deployment %s/%s has no Ready pod", d.Namespace, d.Name), "see why: kubectl --namespace=" + d.Namespace + " describe deployment " + d.Name}
		}
		e.argoController = d
		return Finding{check, OK, fmt.Sprintf("its controller runs in namespace %s", d.Namespace), ""}
	}
	return Finding{check, Warning, "its CRDs are installed, but there is no Deployment workflow-controller", "check that a controller of Argo watches namespace " + e.Namespace + alternative}
}

func (e *examination) secret(ctx context.Context) Finding {
	const check = "store credentials"
	name := e.Namespace + "/" + e.Secret
	s, err := slim.Get[corev1.Secret](ctx, e.client, slim.Path("v1", e.Namespace, "secrets", e.Secret))
	switch {
	case apierrors.IsNotFound(err):
		return Finding{check, Failure, "there is no Secret " + name,
			fmt.Sprintf("kubectl --namespace=%s create secret generic %s --from-literal=STORE_URL='s3://BUCKET?endpoint=HOST:PORT' --from-literal=AWS_ACCESS_KEY_ID=... --from-literal=AWS_SECRET_ACCESS_KEY=...", e.Namespace, e.Secret)}
	case err != nil:
		return unasked(check, err)
	}
	var missing []string
	for _, k := range e.Keys {
		if len(s.Data[k]) == 0 {
			missing = append(missing, k)
		}
	}
	if len(missing) > 0 {
		return Finding{check, Failure, fmt.Sprintf("Secret %s must have the entries %s, but lacks %s", name, strings.Join(e.Keys, ", "), strings.Join(missing, ", ")),
			"add them: kubectl --namespace=" + e.Namespace + " edit secret " + e.Secret}
	}
	return Finding{check, OK, "Secret " + name + " has all entries", ""}
}

// podSecurity checks whether the namespace refuses pods that could take over a node. All pods
// of self-scaling keep the Pod Security Standard restricted.
func (e *examination) podSecurity(ctx context.Context) Finding {
	const check, label, level = "pod security", "pod-security.kubernetes.io/enforce", "restricted"
	ns, err := slim.Get[corev1.Namespace](ctx, e.client, slim.Path("v1", "", "namespaces", e.Namespace))
	switch {
	case apierrors.IsNotFound(err):
		return Finding{check, Warning, "there is no namespace " + e.Namespace, "kubectl create namespace " + e.Namespace}
	case err != nil:
		return unasked(check, err)
	case ns.Labels[label] != level:
		return Finding{check, Warning, fmt.Sprintf("namespace %s must have the label %s=%s, so that nobody can start privileged pods there", e.Namespace, label, level),
			fmt.Sprintf("kubectl label --overwrite namespace %s %s=%s", e.Namespace, label, level)}
	}
	return Finding{check, OK, fmt.Sprintf("namespace %s has the label %s=%s", e.Namespace, label, level), ""}
}

// look finds the installation: its namespace, the way in which it is installed, and its source of usage.
func (e *examination) look(ctx context.Context) Finding {
	const check = "installation"
	deployments, err := slim.List[appsv1.DeploymentList](ctx, e.client, slim.Path("apps/v1", e.Namespace, "deployments"), partOf)
	if err != nil {
		return unasked(check, err)
	}
	sets, err := slim.List[appsv1.StatefulSetList](ctx, e.client, slim.Path("apps/v1", e.Namespace, "statefulsets"), partOf)
	if err != nil {
		return unasked(check, err)
	}
	var namespaces, ready []string
	problem := Finding{}
	see := func(kind string, o *metav1.ObjectMeta, pods int32) {
		if !slices.Contains(namespaces, o.Namespace) {
			namespaces = append(namespaces, o.Namespace)
		}
		if pods == 0 {
			problem = notReady(check, kind, o)
		}
		ready = append(ready, o.Name)
	}
	for i := range deployments.Items {
		e.readArgs(&deployments.Items[i].Spec.Template.Spec)
		see("deployment", &deployments.Items[i].ObjectMeta, deployments.Items[i].Status.ReadyReplicas)
	}
	for i := range sets.Items {
		e.readArgs(&sets.Items[i].Spec.Template.Spec)
		see("statefulset", &sets.Items[i].ObjectMeta, sets.Items[i].Status.ReadyReplicas)
	}
	slices.Sort(namespaces)
	slices.Sort(ready)
	switch len(namespaces) {
	case 0:
		where := ""
		if e.Namespace != "" {
			where = " in namespace " + e.Namespace
		}
		return Finding{check, OK, "self-scaling is not installed" + where + " yet",
			"one pod is enough to begin: helm install self-scaling charts/self-scaling --namespace " + cmp.Or(e.Namespace, "self-scaling") + " --create-namespace --set mode=standalone"}
	case 1:
		e.Namespace = namespaces[0]
	default:
		return Finding{check, Unknown, "there is an installation in each of the namespaces " + strings.Join(namespaces, ", "), "choose one: --namespace " + namespaces[0]}
	}
	if err := e.settings(ctx, sets.Items); err != nil {
		return unasked(check, err)
	}
	if stuck, ok := e.outdatedPod(ctx, check, sets.Items); ok {
		return stuck
	}
	if cause, ok := e.cannotStart(ctx, check); ok {
		return cause
	}
	if problem.Check != "" {
		return problem
	}
	return Finding{check, OK, strings.Join(ready, ", ") + " run in namespace " + e.Namespace, ""}
}

// readArgs reads the flags that all programs of an installation share.
func (e *examination) readArgs(pod *corev1.PodSpec) {
	e.accounts = append(e.accounts, pod.ServiceAccountName)
	for _, c := range pod.Containers {
		for _, arg := range c.Args {
			e.readOnly = e.readOnly || strings.TrimLeft(arg, "-") == "read-only"
			if names, ok := strings.CutPrefix(strings.TrimLeft(arg, "-"), "watch-namespaces="); ok {
				e.watched = strings.Split(names, ",")
			}
			if entries, ok := strings.CutPrefix(strings.TrimLeft(arg, "-"), "defaults="); ok {
				e.entries = entries
			}
		}
	}
}

// settings reads what the installation was told.
func (e *examination) settings(ctx context.Context, sets []appsv1.StatefulSet) error {
	for i := range sets {
		e.way = onePod
		for _, c := range sets[i].Spec.Template.Spec.Containers {
			for _, arg := range c.Args {
				if url, ok := strings.CutPrefix(arg, "--prometheus="); ok {
					e.prometheus = url
				}
			}
		}
	}
	if e.way == onePod {
		return nil
	}
	e.way = withArgo
	maps, err := slim.List[corev1.ConfigMapList](ctx, e.client, slim.Path("v1", e.Namespace, "configmaps"), partOf)
	if err != nil {
		return err
	}
	for i := range maps.Items {
		var installed struct {
			Engine     way
			Prometheus string
		}
		if err := yaml.Unmarshal([]byte(maps.Items[i].Data["installation.yaml"]), &installed); err == nil && installed.Engine != "" {
			e.way, e.prometheus = installed.Engine, installed.Prometheus
		}
	}
	return nil
}

func notReady(check, kind string, o *metav1.ObjectMeta) Finding {
	return Finding{check, Failure, fmt.Sprintf("%s %s/%s has no Ready pod", kind, o.Namespace, o.Name),
		fmt.Sprintf("see why: kubectl --namespace=%s describe %s %s; kubectl --namespace=%s logs %s/%s", o.Namespace, kind, o.Name, o.Namespace, kind, o.Name)}
}

// api checks whether `kubectl selfscale` can reach the API from here.
func (e *examination) api(ctx context.Context) Finding {
	const check = "API"
	target, err := portforward.Find(ctx, e.all, e.Namespace)
	switch {
	case schemas.CodeOf(err) == schemas.CodeNotFound:
		return Finding{check, OK, "the REST API is not installed in namespace " + e.Namespace + ", so kubectl selfscale cannot be used", "to install it: helm upgrade with --set api.enabled=true"}
	case err != nil:
		return unasked(check, err)
	}
	if _, _, err := target.Pod(ctx); schemas.CodeOf(err) == schemas.CodeUnavailable {
		return Finding{check, Failure, err.Error(), "see why: kubectl --namespace=" + e.Namespace + " get endpointslices,pods"}
	} else if err != nil {
		return unasked(check, err)
	}
	may := func(resource, subresource, name string) (bool, error) {
		return e.all.May(ctx, authorizationv1.ResourceAttributes{Namespace: e.Namespace, Verb: "create", Resource: resource, Subresource: subresource, Name: name})
	}
	forward, err := may("pods", "portforward", "")
	if err != nil {
		return unasked(check, err)
	}
	if !forward {
		return Finding{check, Warning, "service " + target.String() + " is there, but you may not forward ports to its pods, as kubectl selfscale does",
			"ask for the RBAC permission to create pods/portforward in namespace " + e.Namespace + ", or reach it by an Ingress and --server"}
	}
	e.reachable = target
	for _, account := range target.Accounts() {
		if token, err := may("serviceaccounts", "token", account); err != nil {
			return unasked(check, err)
		} else if token {
			return Finding{check, OK, "kubectl selfscale can reach service " + target.String(), ""}
		}
	}
	return Finding{check, OK, "service " + target.String() + " can be reached",
		"you may not create a token for its service accounts, so that kubectl selfscale needs --account or --token"}
}

// late is the time after its last run at which a schedule counts as stopped. It has room for
// two runs of the rarest schedule, the nightly training.
const late = 50 * time.Hour

func (e *examination) schedules(ctx context.Context) Finding {
	const check = "schedules"
	list, err := e.client.Dynamic.Resource(argo.WithResource("cronworkflows")).Namespace(e.Namespace).List(ctx, metav1.ListOptions{LabelSelector: partOf})
	if apierrors.IsNotFound(err) {
		return Finding{check, OK, "no CronWorkflows: the controller keeps the schedules", ""}
	}
	if err != nil {
		return unasked(check, err)
	}
	if len(list.Items) == 0 {
		return Finding{check, OK, "no CronWorkflows: the controller keeps the schedules, where it is installed", ""}
	}
	for i := range list.Items {
		c := &list.Items[i]
		if suspended, _, _ := unstructured.NestedBool(c.Object, "spec", "suspend"); suspended {
			return Finding{check, Warning, "CronWorkflow " + c.GetName() + " is suspended", "argo cron resume " + c.GetName() + " --namespace " + e.Namespace}
		}
		text, _, _ := unstructured.NestedString(c.Object, "status", "lastScheduledTime")
		last, err := time.Parse(time.RFC3339, text)
		if created := c.GetCreationTimestamp().Time; err != nil {
			last = created
		}
		if e.Now.Sub(last) > late {
			return Finding{check, Failure, fmt.Sprintf("CronWorkflow %s has not run since %s", c.GetName(), last.UTC().Format(time.RFC3339)), "check whether Argo's controller watches namespace " + e.Namespace}
		}
	}
	return Finding{check, OK, fmt.Sprintf("%d CronWorkflows run", len(list.Items)), ""}
}

func (e *examination) components(ctx context.Context) Finding {
	const check = "components"
	all, err := e.client.Components(ctx, e.Scope)
	if err != nil {
		return unasked(check, err)
	}
	if len(all) == 0 {
		return Finding{check, Warning, "no workload has an autoscaler, or labels that give it a group and a name", "create a HorizontalPodAutoscaler for each workload to scale; or label the pods, as with app.kubernetes.io/part-of and app.kubernetes.io/name"}
	}
	var troubles []string
	for _, c := range all {
		switch {
		case c.Target.Hindrance() != "":
			troubles = append(troubles, fmt.Sprintf("%s: %s", c.ID, c.Target.Hindrance()))
		case len(c.Requests) == 0 && !scalesOnMetric(c.Owner.User):
			troubles = append(troubles, fmt.Sprintf("%s: its pods request neither %s nor %s", c.ID, corev1.ResourceCPU, corev1.ResourceMemory))
		}
	}
	message := fmt.Sprintf("%d found, %d of them can be scaled", len(all), len(all)-len(troubles))
	if len(troubles) == 0 {
		return Finding{check, OK, message, ""}
	}
	return Finding{check, Warning, message, "not scaled: " + some(troubles, "; ")}
}

// scalesOnMetric reports whether an autoscaler, which may be nil, has a metric that needs no requests.
func scalesOnMetric(a *cluster.Autoscaler) bool {
	if a == nil {
		return false
	}
	metrics := slices.Concat(loan.MapsAt[map[string]any](a.Object, "spec", "metrics"), loan.MapsAt[map[string]any](a.Object, "spec", "triggers"))
	return slices.ContainsFunc(metrics, func(m map[string]any) bool {
		kind, _ := m["type"].(string)
		return !slices.Contains([]string{"Resource", "ContainerResource", "cpu", "memory"}, kind)
	})
}
