package client_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/client"
	"github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/schemas"
)

// fleet returns an active event of some workloads, each of which has 4 pods and a floor of 10 unless change says otherwise.
func fleet(workloads int, change func(i int, w *schemas.EventWorkload)) *schemas.ScalingEvent {
	start := time.Date(2026, 11, 27, 20, 0, 0, 0, time.UTC)
	e := &schemas.ScalingEvent{Namespace: "self-scaling", Name: "black-friday", Spec: schemas.EventSpec{Times: 2.5}}
	e.Status = schemas.EventStatus{
		Phase: schemas.EventActive, RampStart: start.Add(-15 * time.Minute), Start: start, End: start.Add(3 * time.Hour),
		Unchecked: []string{"the room on nodes"}, Total: schemas.EventTotal{Currency: "EUR"},
	}
	for i := range workloads {
		name := fmt.Sprint("app-", i)
		w := schemas.EventWorkload{Namespace: fmt.Sprint("team-", i%20), Service: name, Component: name, Floor: 10}
		w.EventPods = schemas.EventPods{Before: 4, Asked: 10, Planned: 10, AddedCores: 1.5, AddedMemoryGiB: 3, Cost: .2}
		change(i, &w)
		e.Status.Workloads = append(e.Status.Workloads, w)
	}
	event.Summarize(&e.Spec, &e.Status, start)
	return e
}

func inShadow(w *schemas.EventWorkload) {
	w.Floor = 0
	w.Obstacles = []schemas.EventObstacle{{Reason: "Mode", Message: "Its mode is Shadow, in which self-scaling writes no floor."}}
}

// holding returns an event of 50 workloads, of which the first ones are held and the last ones are in Shadow.
func holding(held, shadow int) *schemas.ScalingEvent {
	return fleet(50, func(i int, w *schemas.EventWorkload) {
		w.Held = i < held
		if i >= 50-shadow {
			inShadow(w)
		}
	})
}

func serving(t *testing.T, handler http.HandlerFunc) cli.EventOptions {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return cli.EventOptions{ServerOptions: cli.ServerOptions{Server: server.URL}, Namespace: "shop"}
}

// answering answers the requests in turn, and repeats the last answer. A number is the status of a refusal.
func answering(t *testing.T, answers ...any) cli.EventOptions {
	var requests atomic.Int32
	return serving(t, func(w http.ResponseWriter, _ *http.Request) {
		answer := answers[min(int(requests.Add(1)), len(answers))-1]
		if status, refused := answer.(int); refused {
			w.WriteHeader(status)
		}
		_ = json.NewEncoder(w).Encode(answer)
	})
}

func printed(ctx context.Context, command cli.Func[cli.EventOptions], o cli.EventOptions) (lines []string, log string, err error) {
	var out, notes strings.Builder
	err = command(ctx, o, cli.Console{Out: &out, Log: &notes, Width: 100})
	return strings.Split(strings.TrimSuffix(out.String(), "\n"), "\n"), notes.String(), err
}

func TestANamespaceOnTheCommandLineIsTheOnlyOneSelected(t *testing.T) {
	sent := make(chan []string, 1)
	server := serving(t, func(w http.ResponseWriter, r *http.Request) {
		var e wire.NewScalingEvent
		_ = json.NewDecoder(r.Body).Decode(&e)
		sent <- e.Spec.Namespaces
		fmt.Fprint(w, "{}")
	})
	for _, tt := range []struct {
		options cli.EventOptions
		want    []string
	}{
		{cli.EventOptions{Namespace: "default"}, []string{"default"}},
		{cli.EventOptions{AllNamespaces: true}, nil},
		{cli.EventOptions{Namespace: "default", Manifest: true}, nil},
		{cli.EventOptions{Namespace: "default", Spec: schemas.EventSpec{Namespaces: []string{"shop"}}}, []string{"shop"}},
	} {
		tt.options.ServerOptions = server.ServerOptions
		_, _, err := printed(t.Context(), client.CreateEvent, tt.options)
		if got := <-sent; err != nil || !slices.Equal(got, tt.want) {
			t.Errorf("%+v selects in %q, want %q: %v", tt.options, got, tt.want, err)
		}
	}
}

func TestAHoldReportsWhatWasObserved(t *testing.T) {
	const unknown = "It is not known how many workloads are held."
	old := holding(0, 0)
	old.Status.Verdict = ""
	refused := fleet(50, func(_ int, w *schemas.EventWorkload) {
		w.Obstacles = []schemas.EventObstacle{{Reason: "WriteRefused", Message: "change freeze"}}
	})
	over := holding(0, 0)
	over.Status.Phase = schemas.EventEnded
	unseen := &schemas.ScalingEvent{}
	invalid := &schemas.ScalingEvent{Status: schemas.EventStatus{Phase: schemas.EventInvalid, Message: "too many"}}
	for name, tt := range map[string]struct {
		answers       []any
		last, failure string
		timesOut      bool
	}{
		"floors arrive":        {answers: []any{holding(0, 2), unseen, 503, holding(20, 2), holding(48, 2)}, last: "48 of 50 workloads are held."},
		"all in Shadow":        {answers: []any{holding(0, 50)}, last: "0 of 50 workloads are held.", failure: "no workload is held"},
		"writes are refused":   {answers: []any{holding(0, 0), refused}, last: "0 of 50 workloads are held.", failure: "no workload is held"},
		"some floors are late": {answers: []any{holding(0, 0), holding(7, 0)}, last: "7 of 50 workloads are held.", timesOut: true},
		"no controller":        {answers: []any{holding(50, 0), unseen}, last: unknown, failure: "the controller has not answered", timesOut: true},
		"no right to read":     {answers: []any{holding(0, 0), 403}, last: unknown, failure: "cannot be read"},
		"an old server":        {answers: []any{old}, last: unknown, failure: "release 0.3.0"},
		"an old controller":    {answers: []any{holding(0, 0), old}, last: unknown, failure: "release 0.3.0"},
		"invalid":              {answers: []any{holding(0, 0), invalid}, last: "The event holds no workload.", failure: "too many"},
		"already over":         {answers: []any{holding(0, 0), over}, last: "The event is over, so it holds no workload.", failure: "already ended"},
		"deleted":              {answers: []any{holding(0, 0), holding(7, 0), 404}, last: "The event was deleted, so it holds no workload.", failure: "has ended"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := answering(t, tt.answers...)
			o.Wait = 10 * time.Second
			if tt.timesOut {
				o.Wait = 2 * time.Second
			}
			lines, _, err := printed(t.Context(), client.CreateEvent, o)
			if lines[len(lines)-1] != tt.last || !strings.Contains(fmt.Sprint(err), cmp.Or(tt.failure, "<nil>")) {
				t.Errorf("the error is %v, want %q, and the last line %q:\n%s", err, tt.failure, tt.last, strings.Join(lines, "\n"))
			}
		})
	}
}

func TestTheJSONOfAHoldIsTheObservedEvent(t *testing.T) {
	o := answering(t, holding(0, 2), holding(48, 2))
	o.Wait = 10 * time.Second
	o.Output = cli.JSONOutput
	lines, log, err := printed(t.Context(), client.CreateEvent, o)
	var e schemas.ScalingEvent
	if err := cmp.Or(err, json.Unmarshal([]byte(strings.Join(lines, "")), &e)); err != nil || e.Status.Total.Held != 48 || log != "48 of 50 workloads are held.\n" {
		t.Errorf("%v; the total is %+v, and the log %q", err, e.Status.Total, log)
	}
}

func TestADryRunOfAHoldWaitsForNothing(t *testing.T) {
	o := answering(t, holding(0, 0), 500)
	o.Wait = time.Hour
	o.DryRun = true
	lines, _, err := printed(t.Context(), client.CreateEvent, o)
	if err != nil || lines[len(lines)-1] != "No obstacle was found." {
		t.Errorf("%v:\n%s", err, strings.Join(lines, "\n"))
	}
}

func TestAnInterruptedHoldSaysThatItGoesOn(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	o := serving(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			interrupt()
		}
		_ = json.NewEncoder(w).Encode(holding(0, 0))
	})
	o.Wait = 10 * time.Second
	_, _, err := printed(ctx, client.CreateEvent, o)
	if !errors.As(err, new(cli.Interrupted)) || !strings.Contains(err.Error(), "event delete black-friday -n self-scaling") {
		t.Error(err)
	}
}

func TestAClosedConnectionIsExplained(t *testing.T) {
	o := serving(t, func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
	o.Name = "sale"
	_, _, err := printed(t.Context(), client.CreateEvent, o)
	if schemas.CodeOf(err) != schemas.CodeUnavailable || !strings.Contains(err.Error(), "the event sale may have been created") {
		t.Error(err)
	}
}

func TestTheCheckOfALargeFleetFitsOneScreen(t *testing.T) {
	e := fleet(334, func(i int, w *schemas.EventWorkload) {
		switch {
		case i < 181:
		case i < 281:
			inShadow(w)
		case i < 324:
			w.Floor = 6
			w.Obstacles = []schemas.EventObstacle{{Reason: "MaxReplicas", Message: "It needs 10 pods, but its maxReplicas is 6.", Command: "kubectl patch hpa " + w.Component}}
		default:
			w.Floor = 0
			w.Obstacles = []schemas.EventObstacle{{Reason: "NotScalable", Message: "Deployment/" + w.Component + " has two autoscalers, which would work against each other."}}
		}
	})
	o := answering(t, e)
	o.DryRun = true
	o.Strict = true
	lines, _, err := printed(t.Context(), client.CreateEvent, o)
	text := strings.Join(lines, "\n")
	t.Logf("%d lines:\n%s", len(lines), text)
	tooWide := slices.ContainsFunc(lines, func(line string) bool { return utf8.RuneCountInString(line) > 100 })
	if err == nil || len(lines) > 24 || tooWide {
		t.Errorf("the check has %d lines, and the error %v; one is too wide: %t", len(lines), err, tooWide)
	}
	for _, want := range []string{"Mode blocks 100 workloads", "--include-shadow", "MaxReplicas blocks 43 workloads", "NotScalable blocks 10 workloads", "Not checked: the room on nodes."} {
		if !strings.Contains(text, want) {
			t.Errorf("the check lacks %q", want)
		}
	}
	if !strings.HasSuffix(strings.Join(lines, " "), e.Status.Verdict) {
		t.Errorf("the check does not end with %q", e.Status.Verdict)
	}
	o.Output = cli.WideOutput
	lines, _, _ = printed(t.Context(), client.CreateEvent, o)
	if text := strings.Join(lines, "\n"); strings.Count(text, "kubectl patch hpa") != 43 || strings.Count(text, "\nteam-") != 334 {
		t.Errorf("-o wide lacks workloads or commands:\n%s", text)
	}
}

func TestAHarmfulCommandOfAnOldServerIsNotPrinted(t *testing.T) {
	e := fleet(1, func(_ int, w *schemas.EventWorkload) {
		w.Obstacles = []schemas.EventObstacle{{Reason: "NoAutoscaler", Message: "It has none.", Command: "kubectl autoscale statefulset/quorum --max 10"}}
	})
	e.Status.Verdict = ""
	e.Status.Causes = nil
	lines, _, err := printed(t.Context(), client.ShowEvent, answering(t, e))
	if text := strings.Join(lines, "\n"); err != nil || strings.Contains(text, "autoscale ") || strings.Contains(text, "held") || !strings.Contains(text, "NoAutoscaler blocks") {
		t.Errorf("%v:\n%s", err, text)
	}
}

func TestShowAndListHaveTheWarningsAndTheFloors(t *testing.T) {
	e := fleet(1, func(_ int, w *schemas.EventWorkload) { w.MinReplicas = 7 })
	e.Status.Warnings = []string{"An edit\x1b[2J is ignored."}
	lines, _, err := printed(t.Context(), client.ShowEvent, answering(t, e))
	text := strings.Join(strings.Fields(strings.Join(lines, " ")), " ")
	if err != nil || !strings.Contains(text, "Warning: An edit [2J is ignored.") || !strings.Contains(text, "BEFORE ASKED FLOOR MINPODS") || !strings.Contains(text, "app-0 4 10 10 7 ") {
		t.Errorf("show: %v: %s", err, text)
	}
	o := answering(t, wire.ScalingEventList{Items: []schemas.ScalingEvent{*e}})
	o.Namespace = ""
	_, log, err := printed(t.Context(), client.ListEvents, o)
	if err != nil || !strings.HasPrefix(log, "Warning: self-scaling/black-friday: An edit") {
		t.Errorf("list: %v: %s", err, log)
	}
}

// The CRD of release 0.3.0 drops the verdict from a status.
func TestAnInvalidEditUnderAnOldCRDIsNotCalledFine(t *testing.T) {
	e := holding(1, 0)
	e.Status.Verdict = ""
	e.Status.Message = "The spec is not valid."
	e.Status.Conditions = []schemas.EventCondition{{Type: "Feasible", Status: "False", Reason: "Invalid"}}
	lines, _, err := printed(t.Context(), client.ShowEvent, answering(t, e))
	if err != nil || lines[len(lines)-1] != "The spec is not valid." {
		t.Errorf("event show ends with %v and prints %q", err, lines)
	}
}
