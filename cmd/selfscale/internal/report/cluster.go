package report

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/self-scaling/self-scaling/autoscaler/hpa"
	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/comparison"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/manifests"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/prometheus"
	"github.com/self-scaling/self-scaling/controller/cluster/slim"
	"github.com/self-scaling/self-scaling/controller/cluster/slim/monitoring"
	"github.com/self-scaling/self-scaling/schemas"
)

// fromCluster reads the usage of a cluster from Prometheus. The autoscalers come from the file of --hpa,
// or else from the API server or, if that is not possible, from Prometheus as well.
func fromCluster(ctx context.Context, o *cli.UsageOptions, hpas *manifests.File, c cli.Console, now time.Time) (*input, error) {
	scope := cluster.Scope{Namespaces: o.Namespaces}
	in := &input{Input: comparison.Input{To: now.UTC().Truncate(day)}}
	in.From = in.To.Add(-time.Duration(o.Days) * day)
	looking := c.Progress.Stage("looking for autoscalers", 0)
	defer looking.Done()
	var found *scaled
	var refused error
	if hpas != nil {
		found, refused = in.described(hpas.All, hpas.Skipped, o.Namespaces)
	} else {
		found, refused = in.workloadsOf(ctx, o, &scope)
	}
	if refused != nil && (o.Selector != "" || hpas != nil) {
		return nil, refused
	}
	server, origin, err := connect(ctx, o)
	if err != nil {
		return nil, err
	}
	defer server.Close()
	in.Source, in.Origin = server.Name, origin
	// What the source would log is in the notes.
	options := prometheus.Options{
		Scope: scope, HTTP: server.HTTP, Labels: o.Prometheus.Labels, Log: slog.New(slog.DiscardHandler), WithoutMemory: true, WithoutRequests: true, Estimate: true,
		AcceptPartial: true, Starts: true, Allowed: prometheus.Allowed{"*/*"}, // the login is the user's own
		Names: func(context.Context) (*cluster.Names, error) { return found.names(), nil },
	}
	source, err := prometheus.New(server.URL, nil, options)
	if err != nil {
		return nil, err
	}
	if refused != nil {
		scalers, skipped, err := source.Scalers(ctx, now)
		if err == nil {
			found, err = in.described(scalers, skipped, nil)
		}
		if err != nil {
			return nil, fmt.Errorf("%w (and the autoscalers cannot be read from the API server: %w)", err, refused)
		}
		found.partial = true
		in.Notes = append(in.Notes, fmt.Sprintf("The autoscalers are those that kube-state-metrics describes, without their behavior, because the API server could not be asked: %v.", refused),
			"It does not show a VerticalPodAutoscaler, a canary or a paused ScaledObject. Such a workload would get no floors, and selfscale doctor names it. --hpa takes your manifests instead.")
	}
	if len(in.Workloads) == 0 {
		return nil, schemas.Errorf(schemas.CodeNotFound, "there is no workload with a HorizontalPodAutoscaler in %s", cmp.Or(strings.Join(o.Namespaces, ", "), "the cluster"))
	}
	if err := found.complete(ctx, source, now, hpas, *cmp.Or(o.Load.MetricKind, new(string))); err != nil {
		return nil, err
	}
	if err := in.state(o.Load); err != nil {
		return nil, err
	}
	findings := source.Findings()
	options.WithoutMemory = !slices.ContainsFunc(in.Workloads, (*workload).wantsMemory)
	if source, err = prometheus.New(server.URL, nil, options); err != nil {
		return nil, err
	}
	looking.Done()
	if err := in.read(ctx, source, o.Anew, findings, c); err != nil {
		return nil, err
	}
	in.Notes = append(in.Notes, findings.Sentences()...)
	if err := in.trim(ctx, source); err != nil {
		return nil, err
	}
	in.measure(ctx, source, now)
	in.explain(o.Days)
	return in, nil
}

// scaled has workloads and their autoscalers.
type scaled struct {
	scalers   *cluster.Autoscalers
	workloads map[cluster.Ref]*workload
	// partial says that kube-state-metrics describes the autoscalers.
	partial bool
}

// scaledBy gives a workload its autoscaler, and its manifest if the file, which may be nil, has it.
func (w *workload) scaledBy(d *cluster.Description, hpas *manifests.File) {
	w.autoscaler, w.object = hpas.Autoscaler(d), cmp.Or(w.object, hpas.Workload(w.ref))
	if hpas != nil {
		w.rules = cmp.Or(w.rules, &hpas.Rules)
	}
	w.triggered(&d.Setup)
	w.scaler, w.Autoscaler, w.MaxReplicas = d, d.Kind+"/"+d.Name, d.MaxReplicas
	w.Targets, w.Container, w.Left = d.Utilization, d.Container, cmp.Or(w.Left, d.Conflict, comparison.WithFlags.Replace(d.Left))
	var err error
	if w.Behavior, err = replay.ParseBehavior(d.Behavior, hpa.DefaultConfig()); err != nil {
		w.Left = err.Error()
	}
	for _, r := range d.Resources {
		if !(w.Requests[r] > 0) {
			w.Left = cmp.Or(w.Left, fmt.Sprintf("no %s request of its pods is known", r))
		}
	}
}

// names returns the workloads for a source of usage.
func (s *scaled) names() *cluster.Names {
	ids := map[cluster.Ref]schemas.ComponentID{}
	for ref, w := range s.workloads {
		ids[ref] = w.ID
	}
	names := cluster.NewNames(ids)
	names.Metrics = map[schemas.ComponentID]*cluster.Metrics{}
	for ref, w := range s.workloads {
		d := cmp.Or(w.scaler, &cluster.Description{})
		if d.Metrics != nil {
			names.Metrics[w.ID] = d.Metrics
		}
		names.Workloads[w.ID] = cluster.Named{Ref: ref, Setup: &schemas.Setup{CPULimit: w.CPULimit}, Requests: w.Requests, CPULimit: w.CPULimit, Container: w.Container, Stated: w.Policy(), Queue: d.Queue}
	}
	return names
}

// complete describes the workloads. It asks Prometheus for requests that the API server has not
// told, such as those of a LimitRange or of one container.
func (s *scaled) complete(ctx context.Context, source *prometheus.Source, now time.Time, hpas *manifests.File, metricKind string) (err error) {
	var sizes map[schemas.ComponentID]prometheus.Size
	lacking := false
	for ref, w := range s.workloads {
		d := s.scalers.Describe(ref, nil)
		if w.Container = d.Container; w.Container != "" || w.Requests == nil {
			w.Requests, w.CPULimit = schemas.Requests{}, 0
		}
		lacking = lacking || slices.ContainsFunc(d.Resources, func(r schemas.Resource) bool { return w.Requests[r] == 0 })
	}
	if lacking {
		sizes, err = source.Sizes(ctx, now)
	}
	for ref, w := range s.workloads {
		for r, v := range sizes[w.ID].Requests {
			w.Requests[r] = cmp.Or(w.Requests[r], v)
		}
		w.ref, w.CPULimit = ref, cmp.Or(w.CPULimit, sizes[w.ID].CPULimit)
		w.scaledBy(s.scalers.DescribeAs(ref, w.Requests, metricKind), hpas)
		if w.autoscaler != nil {
			w.autoscaler.Partial = s.partial
		}
	}
	return err
}

// explain adds notes on what was read. Days is the number of those that were asked for.
func (in *input) explain(days int) {
	if read := int(in.To.Sub(in.From) / day); read < days {
		in.Notes = append(in.Notes, fmt.Sprintf("The usage begins on %s, which leaves %d of %d days: the workloads are new, or the retention of the server is that short.", in.From.Format(time.DateOnly), read, days))
	}
	for _, w := range in.Workloads {
		if slices.Contains(w.Replicas, 0) && w.MinReplicas > 0 && w.Left == "" {
			in.Notes = append(in.Notes, fmt.Sprintf("%s is scaled to 0 at times. The simulation counts its minReplicas for those times, so its real cost was lower than all columns show.", w.Label()))
		}
		if w.Container != "" && w.Left == "" {
			in.Notes = append(in.Notes, fmt.Sprintf("%s scales on its container %s. Usage, requests and prices are those of that container.", w.Label(), cluster.Printable(w.Container)))
		}
	}
}

// connect returns a way to the server with the usage, and its origin, see [input]. A URL needs no
// cluster.
func connect(ctx context.Context, o *cli.UsageOptions) (server *monitoring.Connection, origin string, err error) {
	login, err := prometheus.ReadLogin(o.Prometheus.Login)
	if err != nil {
		return nil, "", err
	}
	origin = fmt.Sprintf("%s %x", &o.Prometheus.Labels, login.Sum())
	if strings.Contains(o.Prometheus.Server, "://") {
		server, err := monitoring.Connect(ctx, nil, nil, o.Prometheus.Server, login)
		if err != nil {
			return nil, "", err
		}
		if u, err := url.Parse(server.URL); err == nil {
			server.Name = u.Redacted()
		}
		return server, server.URL + " " + origin, nil
	}
	config, _, err := cluster.Config(o.Kubeconfig, o.Context)
	if err != nil {
		return nil, "", fmt.Errorf("%w: name a file of usage with --history, or a server with --prometheus", err)
	}
	client, err := cluster.NewClient(config)
	if err != nil {
		return nil, "", err
	}
	if server, err = monitoring.Connect(ctx, slim.For(client), config, o.Prometheus.Server, login); err != nil {
		return nil, "", err
	}
	return server, strings.Join([]string{config.Host, server.Name, server.URL, origin}, " "), nil
}

// workloadsOf adds the workloads of the API server that have an autoscaler.
func (in *input) workloadsOf(ctx context.Context, o *cli.UsageOptions, scope *cluster.Scope) (*scaled, error) {
	if _, err := labels.Parse(o.Selector); err != nil {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "--selector must be a label selector such as team=shop, but is %q: %w", o.Selector, err)
	}
	config, namespace, err := cluster.Config(o.Kubeconfig, o.Context)
	if err != nil {
		return nil, err
	}
	client, err := cluster.NewClient(config)
	if err != nil {
		return nil, err
	}
	scalers, err := client.Autoscalers(ctx, scope.Namespaces...)
	if cluster.IsForbidden(err) && len(scope.Namespaces) == 0 {
		// Who may not look into all namespaces has one of their own.
		scope.Namespaces = []string{namespace}
		if scalers, err = client.Autoscalers(ctx, namespace); err == nil {
			in.Notes = append(in.Notes, fmt.Sprintf("You may not list the autoscalers of all namespaces. These are those of %s.", namespace))
		}
	}
	if err != nil {
		return nil, err
	}
	components, err := client.ComponentsUnder(ctx, *scope, scalers)
	for _, name := range scope.Namespaces { // a report must not leave one out in silence
		err = cmp.Or(err, scalers.Unread()[name])
	}
	if err != nil {
		return nil, err
	}
	selected, err := labelled(ctx, client, o.Selector, scope.Namespaces)
	if err != nil {
		return nil, err
	}
	out := &scaled{scalers: scalers, workloads: map[cluster.Ref]*workload{}}
	var without []string
	for _, x := range components {
		if len(x.Owner.Users) == 0 && selected == nil {
			without = append(without, x.ID.String())
		}
		if !slices.ContainsFunc(x.Owner.Users, func(a *cluster.Autoscaler) bool { return selected == nil || selected[x.ID.Namespace+"/"+a.String()] }) {
			continue
		}
		w := &workload{Subject: comparison.Subject{ID: x.ID, Namespace: x.ID.Namespace, Name: x.Target.Name, Requests: maps.Clone(x.Requests), CPULimit: x.Limits[schemas.CPU], LeadTime: x.LeadTime}, named: true}
		w.Left = x.Target.Hindrance() // an installation would set no floor
		in.Workloads, out.workloads[x.Ref()] = append(in.Workloads, w), w
	}
	out.readObjects(ctx, client, scope.Namespaces)
	if err := out.readRules(ctx, client, scope.Namespaces); err != nil {
		in.Notes = append(in.Notes, fmt.Sprintf("LimitRanges and PodDisruptionBudgets cannot be read, so check the recommendations against yours: %v.", err))
	}
	if without != nil {
		in.Notes = append(in.Notes, "These workloads have no HPA, so they are not simulated: "+strings.Join(without, ", ")+".")
	}
	if idle := out.idle(scope); idle != nil && selected == nil {
		in.Notes = append(in.Notes, "These HPAs have no usage, because their workloads were not found: "+strings.Join(idle, ", ")+".")
	}
	return out, nil
}

// idle names the autoscalers of none of the workloads.
func (s *scaled) idle(scope *cluster.Scope) (out []string) {
	names := s.names()
	for _, t := range s.scalers.Targets() {
		if _, ok := names.Component(t.Namespace, t.Kind, t.Name); !ok && (len(scope.Namespaces) > 0 || !strings.HasPrefix(t.Namespace, "kube-")) {
			out = append(out, t.Namespace+"/"+s.scalers.Describe(t, nil).Name)
		}
	}
	return out
}

// labelled returns the autoscalers with labels, by namespace, kind and name, or nil without a
// selector.
func labelled(ctx context.Context, client *cluster.Client, selector string, namespaces []string) (map[string]bool, error) {
	if selector == "" {
		return nil, nil
	}
	out := map[string]bool{}
	for _, resource := range []schema.GroupVersionResource{cluster.HPAResource, cluster.ScaledObjectResource} {
		err := each(ctx, client, resource, namespaces, selector, func(o *unstructured.Unstructured) {
			out[o.GetNamespace()+"/"+(&cluster.Autoscaler{Resource: resource, Object: o}).String()] = true
		})
		if err != nil && !apierrors.IsNotFound(err) { // as in a cluster without KEDA
			return nil, cluster.Error("list "+resource.Resource, err)
		}
	}
	return out, nil
}

// each visits the objects with some labels in some namespaces, or in all. The error is the API server's.
func each(ctx context.Context, client *cluster.Client, resource schema.GroupVersionResource, namespaces []string, selector string, visit func(*unstructured.Unstructured)) error {
	if len(namespaces) == 0 {
		namespaces = []string{metav1.NamespaceAll}
	}
	for _, ns := range namespaces {
		for next, more := "", true; more; more = next != "" {
			page, err := client.Objects(ctx, resource, ns, metav1.ListOptions{LabelSelector: selector, Limit: cluster.PageSize, Continue: next})
			if err != nil {
				return err
			}
			for i := range page.Items {
				visit(&page.Items[i])
			}
			next = page.GetContinue()
		}
	}
	return nil
}

// readObjects gives the workloads their objects. One that cannot be read gets no patch, and a note says so.
func (s *scaled) readObjects(ctx context.Context, client *cluster.Client, namespaces []string) {
	kinds := map[schema.GroupVersionKind]bool{}
	for ref := range s.workloads {
		kinds[schema.FromAPIVersionAndKind(ref.APIVersion, ref.Kind)] = true
	}
	for kind := range kinds {
		resource, _ := meta.UnsafeGuessKindToResource(kind)
		_ = each(ctx, client, resource, namespaces, "", func(o *unstructured.Unstructured) {
			if w := s.workloads[cluster.Ref{Namespace: o.GetNamespace(), APIVersion: kind.GroupVersion().String(), Kind: kind.Kind, Name: o.GetName()}]; w != nil {
				o.SetManagedFields(nil)
				w.object, _ = manifests.NewWorkload(templateOwner(ctx, client, o))
			}
		})
	}
}

// templateOwner returns a copy of the object that has the pod template of a workload, so that its page can be freed.
func templateOwner(ctx context.Context, client *cluster.Client, o *unstructured.Unstructured) *unstructured.Unstructured {
	if ref, ok := manifests.TemplateOwner(o); ok && ref.Kind == "Deployment" {
		if owner, err := client.Dynamic.Resource(cluster.Deployments).Namespace(ref.Namespace).Get(ctx, ref.Name, metav1.GetOptions{}); err == nil {
			o = owner
		}
	}
	return o.DeepCopy()
}

// readRules gives the workloads the LimitRanges and PodDisruptionBudgets of the cluster.
func (s *scaled) readRules(ctx context.Context, client *cluster.Client, namespaces []string) (err error) {
	rules := &manifests.Rules{}
	for _, resource := range []schema.GroupVersionResource{{Version: "v1", Resource: "limitranges"}, {Group: "policy", Version: "v1", Resource: "poddisruptionbudgets"}} {
		listed := each(ctx, client, resource, namespaces, "", func(o *unstructured.Unstructured) { err = cmp.Or(err, rules.Add(o)) })
		if !apierrors.IsNotFound(listed) {
			err = cmp.Or(err, listed)
		}
	}
	for _, w := range s.workloads {
		w.rules = rules
	}
	return err
}

// described adds the workloads of autoscalers that no API server has told, of some namespaces or of all.
func (in *input) described(scalers *cluster.Autoscalers, skipped []error, namespaces []string) (*scaled, error) {
	out := &scaled{scalers: scalers, workloads: map[cluster.Ref]*workload{}}
	taken := map[schemas.ComponentID]bool{}
	for _, t := range scalers.Targets() {
		if t.Namespace == "" {
			return nil, schemas.Errorf(schemas.CodeInvalidConfig, "--hpa: the autoscaler of %s has no namespace: name one with --namespace", cluster.Printable(t.String()))
		}
		if len(namespaces) > 0 && !slices.Contains(namespaces, t.Namespace) {
			continue
		}
		w := &workload{Subject: comparison.Subject{ID: schemas.ComponentID{Namespace: t.Namespace, Service: t.Name, Component: t.Name}, Namespace: t.Namespace, Name: t.Name}}
		if taken[w.ID] {
			skipped = append(skipped, fmt.Errorf("%s %s has the name of another workload", cluster.Printable(t.Kind), w.Label()))
			continue
		}
		in.Workloads, out.workloads[t], taken[w.ID] = append(in.Workloads, w), w, true
	}
	for _, err := range skipped {
		if len(in.Workloads) == 0 {
			return nil, schemas.WithCode(schemas.CodeInvalidConfig, err)
		}
		in.Notes = append(in.Notes, fmt.Sprintf("Warning: left out: %v.", err))
	}
	return out, nil
}

// read reads the usage of all workloads. Days that an earlier report has read are not asked for
// again, unless anew is true.
func (in *input) read(ctx context.Context, source *prometheus.Source, anew bool, findings prometheus.Findings, c cli.Console) error {
	earlier := keptOf(in)
	earlier.tidy(in.To)
	var missing []time.Time
	for at := in.From; at.Before(in.To); at = at.Add(day) {
		if anew || !earlier.load(in, at, findings) {
			missing = append(missing, at)
		}
	}
	if len(missing) == 0 {
		return nil
	}
	stage := c.Progress.Stage(fmt.Sprintf("reading %s from %s", comparison.Counted(len(missing), "day", "days"), in.Source), len(missing))
	defer stage.Fail()
	byID := map[schemas.ComponentID]*workload{}
	for _, w := range in.Workloads {
		byID[w.ID] = w
	}
	done := 0 // days
	keep := func(until time.Time) {
		for ; done < len(missing) && missing[done].Before(until); done++ {
			if source.Lacking() == "" {
				earlier.save(in, missing[done], source.Findings())
			}
		}
		stage.Set(done, len(missing))
	}
	for done < len(missing) {
		next := done + 1 // behind the days that follow each other
		for next < len(missing) && missing[next].Equal(missing[next-1].Add(day)) {
			next++
		}
		end := missing[next-1].Add(day)
		err := source.Samples(ctx, missing[done], end, schemas.DefaultStep, func(s *schemas.Sample) error {
			keep(s.Start.Truncate(day)) // samples are in the order of time
			if w := byID[s.Component]; w != nil {
				w.add(in, s, schemas.DefaultStep)
			}
			return ctx.Err()
		})
		if err != nil {
			return err
		}
		keep(end)
	}
	stage.Done()
	maps.Copy(findings, source.Findings())
	if warning := source.Lacking(); warning != "" {
		in.Notes = append(in.Notes, fmt.Sprintf("Warning: the usage may lack data, so that the next report reads it again. The server says: %s", warning))
	}
	return nil
}

// trim moves the start to the first day with usage. It returns an error if there is none.
func (in *input) trim(ctx context.Context, source *prometheus.Source) error {
	first := -1
	for _, w := range in.Workloads {
		for _, usage := range [][]float32{w.CPU, w.Load} {
			if i := slices.IndexFunc(usage, func(v float32) bool { return v > 0 }); i >= 0 && (first < 0 || i < first) {
				first = i
			}
		}
	}
	if first < 0 {
		if err := source.Check(ctx, in.To); err != nil {
			return err
		}
		if causes := source.Findings().Sentences(); causes != nil {
			return schemas.Errorf(schemas.CodeInvalidConfig, "%s has no whole minute of CPU usage. %s", in.Source, strings.Join(causes, " "))
		}
		return schemas.Errorf(schemas.CodeInvalidConfig, "%s has no CPU usage of any of the %d workloads with an autoscaler, such as %s: it must scrape the cluster that they run in", in.Source, len(in.Workloads), in.Workloads[0].Label())
	}
	drop := first - first%(24*60)
	in.From = in.From.Add(time.Duration(drop) * time.Minute)
	for _, w := range in.Workloads {
		for _, values := range w.Series() {
			if *values != nil {
				*values = (*values)[drop:]
			}
		}
	}
	return nil
}
