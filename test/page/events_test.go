//go:build page

package page

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/schemas"
)

// events stands for a cluster of three workloads, of which one has a low maxReplicas.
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
	var workloads []event.Workload
	for i, name := range []string{"api", "cart", "worker"} {
		w := event.Workload{
			ID: schemas.ComponentID{Namespace: "shop", Service: "checkout", Component: name}, Replicas: 4, Base: 4, Ready: 5, Policy: schemas.DefaultPolicy(),
			Requests: schemas.Requests{schemas.CPU: .5, schemas.Memory: 1 << 30}, Usual: &schemas.Usual{Resource: schemas.CPU, Usage: 2, Pods: 5.5},
			RaiseMax: func(n int32) string {
				return fmt.Sprintf(`kubectl patch hpa %s --namespace shop --type merge --patch '{"spec":{"maxReplicas":%d}}'`, name, n)
			},
		}
		w.Policy.MaxReplicas = []int32{30, 7, 30}[i]
		workloads = append(workloads, w)
	}
	e.Status = event.Planner{CoreHour: .05, Currency: "EUR"}.Plan(&e, workloads, noon)
	return e, nil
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

func TestAnEventIsCheckedCreatedAndEnded(t *testing.T) {
	for name, l := range map[string]look{"light": desk, "dark": {width: 1280, height: 900, dark: true}, "narrow": {width: 390, height: 844}} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, setup{})
			_, err := w.events.Create(t.Context(), schemas.ScalingEvent{Namespace: "self-scaling", Name: "black-friday",
				Spec: schemas.EventSpec{Start: noon.Add(32 * time.Hour).Format(time.RFC3339), Duration: schemas.Duration(3 * time.Hour), Times: 2.5}})
			if err != nil {
				t.Fatal(err)
			}
			p := newTab(t, l)
			judge := func(view, text string) {
				p.sees(text)
				p.settled()
				p.accessible()
				p.fits()
				p.shoot(view + "-" + name)
			}
			p.open(w.url)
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
			judge("event-check", "It needs 8 pods, but its maxReplicas is 7.")
			if all, _ := w.events.List(t.Context()); len(all) != 1 {
				t.Fatalf("a check has created an event: %v", all)
			}
			p.click("dialog button", "Create")
			judge("event", "15 of 23 planned pods are Ready.")
			p.click("nav a", "Events")
			judge("events", "15/23")
			p.click("a", "failover")
			p.click("button", "End now")
			p.click("dialog button", "Delete")
			p.until("only the other event is left", `document.querySelectorAll('.list.events tbody tr').length === 1`)
			p.silent()
		})
	}
}
