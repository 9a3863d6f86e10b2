package api

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/api/access"
	"github.com/self-scaling/self-scaling/internal/sizing"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/workflows"
)

// outdatedAfter is the age at which usage or floors are a problem, unless runs are so rare that a floor lasts longer.
const outdatedAfter = 45 * time.Minute

// unlister is implemented by [Services] that watch some namespaces, and go on if they cannot read one.
type unlister interface{ Unlisted() []string }

// health has what was found about an installation, in sentences.
type health struct{ problems, notes []string }

func (h *health) problem(format string, args ...any) {
	h.problems = append(h.problems, fmt.Sprintf(format, args...))
}

func minuteOf(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 UTC") }

// health checks what the server can see of an installation. A caller with some namespaces gets no message that may name others.
func (s *Server) health(ctx context.Context, r *roster) health {
	h := health{problems: []string{}, notes: []string{}}
	s.checkParts(ctx, &h)
	if len(r.facts) == 0 {
		s.checkWithoutWorkloads(ctx, &h)
	} else {
		s.checkData(ctx, r, &h)
	}
	if paused := s.paused(); paused != nil && *paused {
		s.checkPause(ctx, &h)
	}
	for i := range r.known.components {
		if r.known.components[i].Withheld != "" {
			h.notes = append(h.notes, "The installation is read-only, so mode Auto works like Shadow.")
			break
		}
	}
	return h
}

// checkWithoutWorkloads checks an installation that has no usage to expect.
func (s *Server) checkWithoutWorkloads(ctx context.Context, h *health) {
	h.notes = append(h.notes, "No workload was found. A workload appears once it has an HPA or a KEDA ScaledObject in a watched namespace.")
	if failure := s.failedReading(ctx); failure != "" {
		h.problem("%s", failure)
	}
}

// checkPause checks that a pause of the installation has reached the autoscalers.
func (s *Server) checkPause(ctx context.Context, h *health) {
	h.notes = append(h.notes, "All workloads are paused until you run selfscale resume --all.")
	lister, ok := s.config.Services.(OverrideLister)
	if !ok {
		return
	}
	left, err := overridesInScope(ctx, lister)
	if len(left.Unread) > 0 {
		h.problem("It is unknown whether the pause has restored the autoscalers in these namespaces, because they are deleted or may not be read: %s.", strings.Join(left.Unread, ", "))
	}
	switch {
	case err != nil:
		h.problem("It is unknown whether the pause has restored the autoscalers, because they cannot be read. %s", s.detail(ctx, err.Error()))
	case len(left.Items) > 0:
		h.problem("The pause has not yet restored %s, such as %s in %s. If that lasts, check the controller, or run selfscale release --all.",
			sizing.Count(int32(len(left.Items)), "autoscaler"), left.Items[0].Autoscaler, left.Items[0].Namespace)
	}
}

// checkParts checks the store, the cluster and the control loop.
func (s *Server) checkParts(ctx context.Context, h *health) {
	scope := scopeOf(ctx)
	if state := s.config.View.State(); !state.Since.IsZero() {
		cause := ""
		if scope == nil {
			cause = " The error is: " + firstLine(state.Message)
		}
		h.problem("The store has not answered since %s, so no new floors are computed.%s", minuteOf(state.Since), cause)
	} else if s.config.View.Lost(ctx) {
		h.problem("The store no longer has the usage that these numbers are from. Check that its volume or bucket exists. If you have emptied or restored it, restart self-scaling.")
	}
	if since := s.catalog.since.Load(); since != nil {
		h.problem("The workloads could not be read from the Kubernetes API since %s, so these numbers are from before that.", minuteOf(*since))
	}
	if live := s.config.Live; live != nil && live() != nil {
		h.problem("The control loop is stuck. Kubernetes restarts it, and its log has the cause.")
	}
	if services, ok := s.config.Services.(unlister); ok {
		if unread := slices.DeleteFunc(services.Unlisted(), func(name string) bool { return !scope.Has(name) }); len(unread) > 0 {
			h.problem("These watched namespaces are deleted or may not be read, so they get no floors: %s.", strings.Join(unread, ", "))
		}
	}
}

// checkData checks that usage arrives and that floors follow from it.
func (s *Server) checkData(ctx context.Context, r *roster, h *health) {
	state, now, limit := s.config.View.State(), s.config.Clock.Now(), outdatedAfter
	for i := range r.facts {
		if d := r.facts[i].decided; d != nil {
			limit = max(limit, d.Expires.Sub(d.Made))
		}
	}
	failure := cmp.Or(s.failedReading(ctx), s.failedRun(ctx))
	switch {
	case state.Samples.IsZero():
		h.problem("No usage has been measured yet. %s", cmp.Or(failure, "The first run collects it within 15 minutes. If none appears, selfscale doctor checks the metrics API and Prometheus."))
	case now.Sub(state.Samples) > limit:
		h.problem("No usage has been measured since %s. %s", minuteOf(state.Samples), cmp.Or(failure, "selfscale doctor checks the controller, the metrics API and Prometheus."))
	case !state.Forecast.IsZero() && now.Sub(state.Forecast) > limit:
		h.problem("No floors have been computed since %s, which is longer than a floor lasts. %s", minuteOf(state.Forecast), cmp.Or(failure, "selfscale doctor checks the controller and its schedules."))
	case failure != "":
		h.problem("%s", failure)
	case state.Forecast.IsZero():
		h.notes = append(h.notes, "No floors have been computed yet. The next run does that.")
	}
	if young := r.count(func(f *facts) bool { return f.decided != nil && f.decided.Reason == schemas.InsufficientData }); young > 0 {
		h.notes = append(h.notes, fmt.Sprintf("A forecast needs a day of usage, which is still missing for %d of %s.", young, workloads(len(r.facts))))
	}
}

// detail returns a sentence with the text of an error. That may name any namespace, so it is only for those who may read runs.
func (s *Server) detail(ctx context.Context, text string) string {
	if s.config.Access != nil {
		allowed, err := s.config.Access.Allows(ctx, infoOf(ctx).user, access.Action{Verb: access.Get, Resource: "runs"})
		if err != nil || !allowed {
			return "Those who may read the runs of the installation see the error."
		}
	}
	return "The error is: " + firstLine(text)
}

// failedReading says why the last reading of usage has failed. It is empty if it has not, or if another process reads.
func (s *Server) failedReading(ctx context.Context) string {
	if s.config.Measuring == nil {
		return ""
	}
	if err := s.config.Measuring(); err != nil {
		return "The usage of pods cannot be read: check that the cluster has the metrics API (metrics-server). " + s.detail(ctx, err.Error())
	}
	return ""
}

// failedRun says why the last finished run of a pipeline has failed. It is empty if none has.
func (s *Server) failedRun(ctx context.Context) string {
	runs, err := s.runs.list(ctx)
	if err != nil {
		return "The runs cannot be listed. " + s.detail(ctx, err.Error())
	}
	collected := false // a later run has done the work of those that collect usage or compute floors
	seen := map[string]bool{}
	for i := range runs {
		run := &runs[i]
		daily := run.Pipeline == "train" || run.Pipeline == "review"
		if !run.Phase.Done() || seen[run.Pipeline] || collected && !daily {
			continue
		}
		if run.Phase == workflows.Failed {
			return fmt.Sprintf("The last run of the pipeline %s has failed. %s", run.Pipeline, s.detail(ctx, run.ID+": "+run.Message))
		}
		seen[run.Pipeline] = true
		collected = collected || run.Pipeline == "cycle" || run.Pipeline == "full"
	}
	return ""
}

func firstLine(text string) string {
	line, _, _ := strings.Cut(text, "\n")
	return strings.TrimSuffix(line, ".") + "."
}

// count returns the number of components of which something holds.
func (r *roster) count(holds func(*facts) bool) (n int) {
	for i := range r.facts {
		if holds(&r.facts[i]) {
			n++
		}
	}
	return n
}
