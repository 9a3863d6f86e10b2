//go:build page

package page

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/schemas"
)

// events stands for a cluster. The namespace shop has three workloads, of which one has a low maxReplicas.
// The namespace fleet has 334, of which 153 are blocked.
type events struct {
	mu  sync.Mutex
	all []schemas.ScalingEvent
}

func (*events) Home() string { return "self-scaling" }

func (x *events) List(context.Context) ([]schemas.ScalingEvent, error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	return slices.Clone(x.all), nil
}

func (*events) Check(_ context.Context, e schemas.ScalingEvent) (schemas.ScalingEvent, error) {
	e.Created = noon
	if err := event.Validate(&e); err != nil {
		return e, err
	}
	if e.Namespace == "fleet" {
		e.Status = fleetStatus(&e.Spec)
		return e, nil
	}
	var workloads []event.Workload
	for i, name := range []string{"api", "cart", "worker"} {
		w := event.Workload{
			ID: schemas.ComponentID{Namespace: "shop", Service: "checkout", Component: name}, Replicas: 4, Base: 4, Ready: 5, Policy: schemas.DefaultPolicy(),
			Requests: schemas.Requests{schemas.CPU: .5, schemas.Memory: 1 << 30}, Usual: &schemas.Usual{Resource: schemas.CPU, Usage: 2, Pods: 5.5},
			RaiseMax: func(n int32) string {
				return fmt.Sprintf(`kubectl patch hpa %s --namespace shop --type merge --patch '{"spec":{"maxReplicas":%d}}'`, name, n)
			},
		}
		w.Policy.Mode = schemas.Auto
		w.Policy.MaxReplicas = []int32{30, 7, 30}[i]
		workloads = append(workloads, w)
	}
	e.Status = event.Planner{CoreHour: .05, Currency: "EUR"}.Plan(&e, workloads, noon)
	event.Summarize(&e.Spec, &e.Status, noon)
	return e, nil
}

// fleetStatus returns the status of a running event. The namespace that it selects in is that of the spec.
func fleetStatus(spec *schemas.EventSpec) schemas.EventStatus {
	s := schemas.EventStatus{
		Phase: schemas.EventActive, RampStart: noon, Start: noon, End: noon.Add(time.Duration(spec.Duration)),
		Unchecked: []string{"the room on nodes"}, Warnings: []string{"The event lasts longer than the forecast."},
	}
	for i := range 334 {
		name := fmt.Sprint("app-", i)
		w := schemas.EventWorkload{Namespace: strings.Join(spec.Namespaces, ""), Service: name, Component: name, Floor: 10, MinReplicas: 10, Held: true}
		w.EventPods = schemas.EventPods{Before: 4, Asked: 10, Planned: 10, Ready: 10, AddedCores: 1.5, AddedMemoryGiB: 3}
		switch {
		case i < 100 && !spec.IncludeShadow:
			w.Obstacles = []schemas.EventObstacle{{Reason: "Mode", Message: "Its mode is Shadow, in which self-scaling writes no floor."}}
			w.Floor = 0
			w.MinReplicas = 2
			w.Held = false
		case i >= 281:
			w.Obstacles = []schemas.EventObstacle{{
				Reason: "MaxReplicas", Message: "It needs 10 pods, but its maxReplicas is 6.",
				Command: fmt.Sprintf(`kubectl patch hpa %s --namespace fleet --type merge --patch '{"spec":{"maxReplicas":10}}'`, name),
			}}
		}
		s.Workloads = append(s.Workloads, w)
	}
	event.Summarize(spec, &s, noon)
	return s
}

func (x *events) Create(ctx context.Context, e schemas.ScalingEvent) (schemas.ScalingEvent, error) {
	e, err := x.Check(ctx, e)
	x.mu.Lock()
	defer x.mu.Unlock()
	if err == nil {
		x.all = append(x.all, e)
	}
	return e, err
}

func (x *events) Delete(_ context.Context, _, name string) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.all = slices.DeleteFunc(x.all, func(e schemas.ScalingEvent) bool { return e.Name == name })
	return nil
}

// fill types into the field of a dialog that has a label.
func (p *tab) fill(label, text string) {
	p.until("the field "+label+" is filled", fmt.Sprintf(`(field => field && (field.value = %q, field.dispatchEvent(new Event('input')), true))(
		[...document.querySelectorAll('dialog label')].find(l => l.textContent.startsWith(%q))?.querySelector('input, select'))`, text, label))
	p.settled()
}

var eventLooks = map[string]look{"light": desk, "dark": {width: 1280, height: 900, dark: true}, "narrow": {width: 390, height: 844}}

// judge waits for a text, checks the view, and takes its picture.
func (p *tab) judge(picture, text string) {
	p.t.Helper()
	p.sees(text)
	p.settled()
	p.accessible()
	p.fits()
	p.shoot(picture)
}

func TestTheEventOfALargeFleetIsSummarized(t *testing.T) {
	const inReach = `['.verdict', '.primary'].every(s => (b => b.top >= 0 && b.bottom <= innerHeight)(document.querySelector('dialog ' + s).getBoundingClientRect()))`
	for name, l := range eventLooks {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, setup{})
			p := newTab(t, l)
			p.open(w.url)
			p.click("nav a", "Events")
			p.click("button", "Plan an event")
			p.fill("Name", "black-friday")
			p.fill("Namespace", "fleet")
			p.click("dialog button", "Check")
			p.judge("fleet-check-"+name, "153 of 334 workloads will not get")
			p.until("the verdict and Create are on the screen", inReach)
			if name != "narrow" { // the other test has the remaining views in each look
				return
			}
			p.click("dialog summary", "Show 53 workloads with commands")
			p.sees("kubectl patch hpa app-333")
			p.fits()
			p.click("dialog button", "Include Shadow, and check again")
			p.sees("Not checked: the room on nodes.")
			p.until("Shadow is included", `document.querySelector('dialog .verdict').innerText.startsWith('53 of 334')`)
			p.until("the verdict and Create are on the screen", inReach)
			p.click("dialog button", "Back")
			p.until("the checkbox is set", `document.querySelector('dialog [type=checkbox]').checked`)
			p.judge("fleet-form-"+name, "Include workloads in mode Shadow")
			p.click("dialog label", "Include workloads in mode Shadow, for this event only")
			p.click("dialog button", "Check")
			p.click("dialog button", "Create")
			p.judge("fleet-event-"+name, "234 of 334 workloads are held.")
			p.until("Active is not green", `document.querySelector('.lead .badge.warn')?.innerText === 'Active'`)
			p.click("button", "Show all 334 workloads")
			p.until("all are listed in their namespace", `[...document.querySelectorAll('tbody th .sub')].filter(e => e.innerText === 'fleet').length === 334`)
			p.click("nav a", "Events")
			p.judge("fleet-events-"+name, "Warning: The event lasts longer than the forecast.")
			p.silent()
		})
	}
}

func TestAnEventIsCheckedCreatedAndEnded(t *testing.T) {
	for name, l := range eventLooks {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, setup{})
			_, err := w.events.Create(t.Context(), schemas.ScalingEvent{Namespace: "self-scaling", Name: "black-friday",
				Spec: schemas.EventSpec{Start: noon.Add(32 * time.Hour).Format(time.RFC3339), Duration: schemas.Duration(3 * time.Hour), Times: 2.5}})
			if err != nil {
				t.Fatal(err)
			}
			p := newTab(t, l)
			p.open(w.url)
			p.sees("black-friday") // The status has read the events, and the next view starts from that answer.
			p.click("nav a", "Events")
			p.click("button", "Plan an event")
			p.fill("Name", "failover")
			p.fill("Namespace", "shop")
			p.fill("Labels", "tier")
			p.click("dialog button", "Check")
			p.sees("Write the labels as name=value")
			p.fill("Labels", "tier=web")
			p.fill("Pods for each workload", "timesCurrent")
			p.click("dialog button", "Check")
			p.judge("event-check-"+name, "It needs 8 pods, but its maxReplicas is 7.")
			if all, _ := w.events.List(t.Context()); len(all) != 1 {
				t.Fatalf("a check has created an event: %v", all)
			}
			p.click("dialog button", "Create")
			p.judge("event-"+name, "15 of 23 planned pods are Ready.")
			p.click("nav a", "Events")
			p.judge("events-"+name, "15/23")
			p.click("a", "failover")
			p.click("button", "End now")
			p.click("dialog button", "Delete")
			p.until("only the other event is left", `document.querySelectorAll('.list.events tbody tr').length === 1`)
			p.silent()
		})
	}
}
