package controller_test

import (
	"errors"
	"fmt"
	"net/http"
	"path"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/prometheus/common/expfmt"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/self-scaling/self-scaling/controller"
	kube "github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/clusterstate"
	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
	"github.com/self-scaling/self-scaling/store/forecasts"
)

// shop is a controller on Kubernetes with the Deployments db and web. Their HPAs have a floor of 3 that
// expires at 13:00, and a target of 80 % in place of 70 %.
type shop struct {
	*world
	server  *clustertest.Server
	client  *kube.Client
	metrics *controller.Metrics

	mu       sync.Mutex
	frozen   string         // the HPA that refuses every change
	attempts map[string]int // by HPA
}

func newShop(t *testing.T) *shop {
	s := &shop{server: clustertest.New(t, clustertest.Kinds()...), attempts: map[string]int{}, metrics: controller.NewMetrics(0)}
	s.setMode("Auto")
	for _, name := range []string{"db", "web"} {
		s.server.Load("kubectl", strings.ReplaceAll(tunedWorkload, "NAME", name))
	}
	s.server.Fail = func(method, url string) *apierrors.StatusError {
		s.mu.Lock()
		defer s.mu.Unlock()
		if method != http.MethodPatch || !strings.Contains(url, "horizontalpodautoscalers") {
			return nil
		}
		s.attempts[path.Base(url)]++
		if path.Base(url) == s.frozen {
			return apierrors.NewForbidden(schema.GroupResource{Resource: "horizontalpodautoscalers"}, s.frozen, errors.New("change freeze"))
		}
		return nil
	}
	var err error
	s.client, err = kube.NewClient(s.server.Config())
	if err != nil {
		t.Fatal(err)
	}
	s.world = newWorld(t, func(c *controller.Config) {
		c.Metrics = s.metrics
		c.Cluster = clusterstate.New(s.client, clusterstate.Options{Clock: c.Clock})
	})
	return s
}

func (s *shop) setMode(mode string) {
	s.server.Load("kubectl", "apiVersion: self-scaling.github.io/v1alpha1\nkind: ScalingPolicy\nmetadata: {name: shop}\nspec: {service: shop, mode: "+mode+"}\n")
}

// publish publishes a floor of 6 for both workloads, which the run could not write.
func (s *shop) publish(edit func(*schemas.Decision)) {
	set := forecasts.Set{Run: s.run(), Now: noon, DataUntil: noon}
	for _, name := range []string{"db", "web"} {
		d := schemas.Decision{
			Component: web(name), Time: noon, Run: set.Run, Policy: schemas.DefaultPolicy(), From: noon, To: noon.Add(time.Hour), Expires: noon.Add(75 * time.Minute),
			MinReplicas: 6, MaxReplicas: 9, Reason: schemas.FloorRaised, Message: "a rise is forecast" + schemas.NotApplied + "timeout", Pending: true,
		}
		d.Policy.Mode, d.Policy.TunedTarget = schemas.Auto, .8
		edit(&d)
		set.Decisions = append(set.Decisions, d)
	}
	_, _, err := forecasts.Write(s.Context(), s.store, "test", set, nil)
	s.must(err)
}

// values returns minReplicas and the target of an HPA.
func (s *shop) values(name string) string {
	hpa := kube.Autoscaler{Resource: kube.HPAResource, Object: s.server.Get("horizontalpodautoscalers", "default", name)}
	least, _ := hpa.Live()
	target, _ := hpa.LiveTarget()
	return fmt.Sprint(least, target)
}

// ready updates the status of the policy, and returns its condition FloorsReady.
func (s *shop) ready() string {
	s.turn("components")
	p, err := s.client.Policy(s.Context(), "default", "shop")
	s.must(err)
	c := meta.FindStatusCondition(p.Status.Conditions, v1alpha1.ConditionFloorsReady)
	return fmt.Sprint(c.Status, " ", c.Reason, ": ", c.Message)
}

// notApplied returns the series that the alert SelfScalingFloorsNotWritten reads.
func (s *shop) notApplied() string {
	text, err := testutil.CollectAndFormat(s.metrics, expfmt.TypeTextPlain, "selfscaling_floors_not_applied")
	s.must(err)
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	return lines[len(lines)-1]
}

const scaled = "True Scaled: every workload in mode Auto has its floor, or needs none"

func TestTheControllerWritesWhatARunCouldNot(t *testing.T) {
	s := newShop(t)
	s.frozen = "db"
	s.publish(func(*schemas.Decision) {})
	s.turn("store", "components")
	for second := range 60 {
		now := noon.Add(time.Duration(second) * time.Second)
		next, err := s.Turn(t.Context(), "pending", now)
		if err == nil || !next.After(now) || next.Sub(now) > 30*time.Second {
			t.Fatalf("second %d: the turn ends with %v, and wants another one at %s", second, err, next)
		}
	}
	same(t, "the HPA that accepts its floor, with the user's target", "6 70", s.values("web"))
	same(t, "attempts at the other one in a minute", 6, s.attempts["db"])
	same(t, "FloorsReady", "False FloorNotApplied: db: the floor of 6 is not on the autoscaler: timeout", s.ready())
	same(t, "the series of the alert", "selfscaling_floors_not_applied 1", s.notApplied())

	s.frozen = ""
	s.at("12:02")
	s.turn("pending")
	same(t, "the other one after the freeze", "6 70", s.values("db"))
	same(t, "FloorsReady", scaled, s.ready())
	same(t, "the series of the alert", "selfscaling_floors_not_applied 0", s.notApplied())

	clear(s.attempts)
	s.told()
	s.restart()
	s.turn("store", "components", "pending", "guard", "components")
	if told := s.told(); len(s.attempts) > 0 || len(told) > 0 {
		t.Errorf("the next controller writes %v and tells %q; want nothing", s.attempts, told)
	}
}

func TestAPendingFloorThatIsNoLongerWantedIsNotWritten(t *testing.T) {
	for name, meanwhile := range map[string]func(*shop){
		"the mode is Shadow":           func(s *shop) { s.setMode("Shadow") },
		"the policy is not valid":      func(s *shop) { s.setMode("Auto, minReplicas: 9, maxReplicas: 2") },
		"the decision has expired":     func(s *shop) { s.at("13:15") },
		"the run has not left it":      func(s *shop) { s.publish(func(d *schemas.Decision) { d.Pending = false }) },
		"a newer floor is on the HPAs": func(s *shop) { s.publish(func(d *schemas.Decision) { d.Expires = noon.Add(45 * time.Minute) }) },
		"a newer run is writing": func(s *shop) {
			newer := forecasts.NewWriter(s.store, "test", forecasts.Set{Run: s.run(), Now: noon.Add(time.Minute), DataUntil: noon})
			_, _, err := newer.Record(s.Context(), &forecasts.Record{}, nil, nil)
			s.must(err)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newShop(t)
			s.publish(func(*schemas.Decision) {})
			s.turn("components")
			meanwhile(s)
			s.turn("store", "pending")
			if len(s.attempts) > 0 {
				t.Errorf("the controller has written %v", s.attempts)
			}
		})
	}
}

func TestAPolicyIsReadyOnlyWhileItsFloorsHold(t *testing.T) {
	const short = "False FloorNotApplied: db: the floor of 6 is not on the autoscaler: "
	for name, tt := range map[string]struct {
		edit         func(*schemas.Decision)
		first, later string
	}{
		"it holds":                    {func(d *schemas.Decision) { d.MinReplicas = 3 }, scaled, scaled},
		"a newer run has lowered it":  {func(d *schemas.Decision) { d.Expires = noon.Add(45 * time.Minute) }, scaled, scaled},
		"it was written, and is gone": {func(*schemas.Decision) {}, scaled, short + "the controller cannot write it, and its log says why"},
		"the mode was Shadow": {
			func(d *schemas.Decision) { d.Policy.Mode, d.Applied = schemas.Shadow, false },
			short + "no run has computed a floor since the mode became Auto", short + "no run has computed a floor since the mode became Auto",
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newShop(t)
			s.publish(func(d *schemas.Decision) {
				d.Applied, d.Pending, d.Message = true, false, "a rise is forecast"
				tt.edit(d)
			})
			s.turn("store")
			same(t, "Ready at first", tt.first, s.ready())
			s.at("12:02")
			same(t, "Ready after two minutes", tt.later, s.ready())
		})
	}
}

func TestAPolicyDoesNotStayReadyWhileANewControllerCannotReadTheStore(t *testing.T) {
	s := newShop(t)
	s.publish(func(d *schemas.Decision) { d.Applied, d.Pending, d.MinReplicas = true, false, 3 })
	s.turn("store")
	same(t, "Ready at first", scaled, s.ready())
	s.world = newWorld(t, func(c *controller.Config) {
		c.Cluster = clusterstate.New(s.client, clusterstate.Options{Clock: c.Clock})
	})
	s.storeDown = true
	same(t, "Ready after the restart", scaled, s.ready())
	s.at("12:05")
	if got := s.ready(); !strings.HasPrefix(got, "False ") || !strings.Contains(got, "cannot read the store") {
		t.Errorf("after five minutes, Ready is %s", got)
	}
}
