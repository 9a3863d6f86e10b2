//go:build closedloop

package serve

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// This file is the oracle of a crossing: what the users have asked for, by the rules of the manual. It calls nothing
// of the controller.

const (
	homeNamespace = "self-scaling"
	// Each workload uses 1.8 cores, in pods of one core under a target of 50 %. So its forecast asks for 4 pods.
	usualCores = 1.8
	usualPods  = 4
	mostPods   = 9
)

var watchedNamespaces = []string{"bank", "media", "shop"}

// The times that the controller gets.
const (
	toAct     = 30 * time.Second  // for an event, a pause, or a mode that ends a floor
	toRun     = 90 * time.Second  // for a change that needs a run
	toReport  = 75 * time.Second  // for a status
	toPromote = 150 * time.Second // for a promotion
	// By the manual, a run does not lower a floor that was set so recently. A pause or a mode ends it at once, but
	// the store remembers it, so it returns with a resume in that time, as it does to an HPA that was replaced.
	coolingDown = 10 * time.Minute
	toRecover   = 75 * time.Second // after a refusal, before all of the above
)

type model struct {
	workloads []*workloadModel
	events    []*eventModel
	refusals  []refusalModel
	deleted   string // a namespace
	admission bool
	allPaused bool
	down      bool
	// installed are the values of the last controller that was started, and next those of the next one.
	installed, next installationModel

	// calm says since when the controller can do all its work in a namespace, and informed since when it can do all
	// but write autoscalers. Either may lie in the future.
	calm, informed map[string]time.Time
}

type installationModel struct {
	readOnly bool
	entries  []entryModel
}

// entryModel is an entry of the defaults.
type entryModel struct {
	namespace, tier string
	mode            schemas.Mode
	promotes        bool
	ceiling         int
}

func (e *entryModel) selects(w *workloadModel) bool {
	return cmp.Or(e.namespace, w.namespace) == w.namespace && cmp.Or(e.tier, w.tier) == w.tier
}

func (in *installationModel) defaults() string {
	list := []map[string]any{}
	for _, e := range in.entries {
		entry := map[string]any{"mode": e.mode}
		if e.namespace != "" {
			entry["namespaces"] = []string{e.namespace}
		}
		if e.tier != "" {
			entry["selector"] = map[string]any{"matchLabels": map[string]string{"tier": e.tier}}
		}
		if e.promotes {
			entry["promoteAfter"] = "1d"
		}
		if e.ceiling > 0 {
			entry["maxAddedCores"] = e.ceiling
		}
		list = append(list, entry)
	}
	text, _ := json.Marshal(list) // of strings and numbers
	return string(text)
}

type workloadModel struct {
	namespace, name, tier string
	floorsPay             bool // by its results in mode Shadow

	// What its users have set.
	mode                   schemas.Mode // in its policy, or empty
	announced, own         int
	hasHPA                 bool
	groupPaused, hpaPaused bool

	// What the cluster has. Wanted is the number of pods that the HPA runs without a floor.
	wanted, pods, minReplicas int
	expires                   time.Time

	offPeak *offPeakModel // nil for all but one

	promoted  bool
	trial     lasting[bool]
	planned   claim // the floor of runs
	decided   claim // the same, whether or not it may be written
	situation lasting[string]
	// settings are what its share of a ceiling depends on.
	settings lasting[string]
}

func (w *workloadModel) String() string { return w.namespace + "/" + w.name }

func (w *workloadModel) id() schemas.ComponentID {
	return schemas.ComponentID{Namespace: w.namespace, Service: w.name, Component: w.name}
}

type eventModel struct {
	namespace, name, tier string
	start, end            time.Time
	rampUp, rampDown      time.Duration
	hold, includeShadow   bool        // a hold has no start in its spec
	replicas              int         // 0 if it multiplies the current pods
	times                 float64     // 1 keeps them
	follows               *eventModel // ends at its start
	invalid, deleted      bool
	edited                time.Time
	claims                map[*workloadModel]*eventClaim // of the workloads that it selects
}

func (e *eventModel) String() string { return e.namespace + "/" + e.name }

type eventClaim struct {
	claim
	// The controller has counted the current pods at a time at which there were from fewest to highest.
	fewest, highest int
	counted         bool
	unknown         time.Time // when it last had no HPA
	repeated        bool      // another multiple was running, which it must not compound
}

// refusalModel refuses the reads or the writes of a resource, in one namespace or in all.
type refusalModel struct {
	namespace, resource string
	writes              bool
	code                int
	until               time.Time
}

// lasting is a value with the time of its last change.
type lasting[T comparable] struct {
	value T
	since time.Time
}

func (l *lasting[T]) set(value T) {
	if value != l.value || l.since.IsZero() {
		*l = lasting[T]{value, time.Now()}
	}
}

// claim follows what one source asks of an autoscaler. A floor is owed once the controller has had the time to
// write it, and for as long as it is asked for. It is allowed until the controller has had the time to remove it.
type claim struct {
	least, most   lasting[int]
	owed, allowed int
}

func (c *claim) ask(least, most int) {
	c.least.set(least)
	c.most.set(most)
	c.owed = min(c.owed, least)
	c.allowed = max(c.allowed, most)
}

func newModel(r *rand.Rand) *model {
	m := &model{admission: r.IntN(2) == 0, next: someInstallation(r), down: true, calm: map[string]time.Time{}, informed: map[string]time.Time{}}
	m.next.readOnly = false
	m.workloads = []*workloadModel{
		{namespace: "bank", name: "ledger", tier: "back", floorsPay: true},
		{namespace: "media", name: "feed", tier: "back"},
		{namespace: "media", name: "web", tier: "front", floorsPay: true},
		{namespace: "shop", name: "cart", tier: "back", floorsPay: true},
		{namespace: "shop", name: "web", tier: "front"},
	}
	for _, w := range m.workloads {
		w.hasHPA = true
		w.own = oneOf(r, 1, 2)
		w.wanted = usualPods
		w.pods = usualPods
	}
	return m
}

func (m *model) find(namespace, name string) *workloadModel {
	for _, w := range m.workloads {
		if w.namespace == namespace && w.name == name {
			return w
		}
	}
	return nil
}

// refusal returns the status with which the API server refuses a request of the controller, or 0.
func (m *model) refusal(namespace, resource string, writes bool) int {
	if namespace != "" && namespace == m.deleted { // the Role has gone with it
		return http.StatusForbidden
	}
	for _, r := range m.refusals {
		if cmp.Or(r.namespace, namespace) == namespace && r.resource == resource && r.writes == writes && time.Now().Before(r.until) {
			return r.code
		}
	}
	return 0
}

// modes returns the mode that a workload surely has, and the one that it may have by a promotion.
func (m *model) modes(w *workloadModel) (sure, possible schemas.Mode) {
	e := m.entryForMode(w)
	switch {
	case w.mode != "":
		return w.mode, w.mode
	case e.promotes && w.promoted:
		return schemas.Auto, schemas.Auto
	case e.promotes && w.floorsPay:
		return schemas.Shadow, schemas.Auto
	}
	return e.mode, e.mode
}

func (m *model) entryForMode(w *workloadModel) entryModel {
	for _, e := range m.installed.entries {
		if e.selects(w) {
			return e
		}
	}
	return entryModel{mode: schemas.Shadow}
}

// open reports whether nothing but its mode keeps a workload from having a floor.
func (m *model) open(w *workloadModel) bool {
	return w.hasHPA && !w.hpaPaused && !w.groupPaused && !m.allPaused && !m.installed.readOnly
}

// had reports whether the controller has had some time in all of the namespaces since an instant.
func had(needed time.Duration, since time.Time, able map[string]time.Time, namespaces ...string) bool {
	return time.Since(since) >= needed && !slices.ContainsFunc(namespaces, func(name string) bool { return time.Since(able[name]) < needed })
}

// hadRun reports whether a run must have followed a change. After a failure, that is the next regular one.
func (m *model) hadRun(since time.Time, namespace string) bool {
	calm, slot := m.calm[namespace], time.Now().Add(-toRun).Truncate(15*time.Minute)
	return !calm.After(since) && time.Since(since) >= toRun || calm.Before(slot) && since.Before(slot)
}

// update brings the claims up to date.
func (m *model) update() {
	m.updateCalm()
	for _, w := range m.workloads {
		m.updatePromotion(w)
		for _, e := range m.events {
			if c := e.claims[w]; c != nil {
				m.count(e, w, c)
				m.updateEvent(e, w, c)
			}
		}
		m.updatePlanned(w)
		if w.offPeak != nil {
			m.updateOffPeak(w)
		}
		sure, _ := m.modes(w)
		w.situation.set(fmt.Sprint(sure, w.hasHPA, w.hpaPaused, w.groupPaused, m.allPaused, w.own, w.minReplicas, w.pods, w.announced))
	}
}

// updateCalm lets trouble count only in its own namespace.
func (m *model) updateCalm() {
	delay := func(able map[string]time.Time, namespace string, until time.Time) {
		if until.After(able[namespace]) {
			able[namespace] = until
		}
	}
	for _, namespace := range append([]string{homeNamespace}, watchedNamespaces...) {
		if m.down || namespace == m.deleted {
			delay(m.informed, namespace, time.Now())
		}
		for _, r := range m.refusals {
			able := m.informed
			if r.resource == hpas && r.writes {
				able = m.calm
			}
			if cmp.Or(r.namespace, namespace) == namespace {
				delay(able, namespace, r.until.Add(toRecover))
			}
		}
		delay(m.calm, namespace, m.informed[namespace])
	}
}

func (m *model) updatePromotion(w *workloadModel) {
	eligible := w.mode == "" && w.floorsPay && m.entryForMode(w).promotes
	w.trial.set(eligible && m.open(w))
	w.promoted = eligible && (w.promoted || w.trial.value && had(toPromote, w.trial.since, m.calm, w.namespace))
}

// count follows the pods of a workload until the controller must have seen a hold.
func (m *model) count(e *eventModel, w *workloadModel, c *eventClaim) {
	if c.counted {
		return
	}
	c.fewest = min(c.fewest, w.pods)
	c.highest = max(c.highest, w.pods)
	if w.offPeak != nil { // an event begins from its own minReplicas, also if that is lowered
		c.highest = max(c.highest, w.own)
	}
	for _, other := range m.events {
		c.repeated = c.repeated || other != e && other.times > 1 && other.claims[w] != nil && other.claims[w].allowed > 0
	}
	if !w.hasHPA { // its pods lack the usual labels, so it is unknown, and joins the hold with the pods that it has later
		c.unknown = time.Now()
	}
	c.counted = had(crossingTick, e.start, m.calm, w.namespace, e.namespace) && time.Since(c.unknown) >= toAct
}

// floors returns the bounds of the floor that an event asks for now.
func (e *eventModel) floors(c *eventClaim) (least, most int) {
	now, released := time.Now(), e.end.Add(e.rampDown)
	least, most = e.replicas, e.replicas
	if e.replicas == 0 {
		least = min(int(math.Ceil(e.times*float64(c.fewest))), mostPods)
		most = min(int(math.Ceil(e.times*float64(c.highest))), mostPods)
	}
	if e.replicas == 0 && c.repeated {
		least = c.fewest
	}
	switch begins := e.start.Add(-time.Minute); { // the HPA gets a minute to act, and the pods need less than another one
	case e.deleted || !now.Before(released) || now.Before(begins.Add(-time.Minute-e.rampUp)):
		return 0, 0
	case now.Before(begins):
		return 0, most
	case !now.Before(e.end):
		return int(float64(least) * float64(released.Sub(now)) / float64(e.rampDown)), most
	}
	return least, most
}

func (e *eventModel) takes(mode schemas.Mode) bool {
	return mode == schemas.Auto || mode == schemas.Shadow && e.includeShadow
}

func (m *model) updateEvent(e *eventModel, w *workloadModel, c *eventClaim) {
	least, most := e.floors(c)
	if before := e.follows; before != nil && least == 0 && !e.deleted && time.Now().Before(e.start) {
		least = min(e.replicas, before.claims[w].least.value) // both ask for these pods, without a gap
	}
	sure, possible := m.modes(w)
	if !m.open(w) || !e.takes(sure) {
		least = 0
	}
	if !m.open(w) || !e.takes(possible) {
		most = 0
	}
	c.ask(least, most)
	if had(toAct, c.least.since, m.calm, w.namespace, e.namespace) {
		c.owed = least
	}
	if had(toAct, c.most.since, m.calm, w.namespace, e.namespace) && !m.installed.readOnly {
		c.allowed = most
	}
}

func (m *model) updatePlanned(w *workloadModel) {
	needed, c := max(usualPods, w.announced), &w.planned
	w.decided.ask(needed, needed)
	if m.hadRun(w.decided.most.since.Add(coolingDown), w.namespace) {
		w.decided.allowed = needed
	}
	least, most := min(needed, w.own+m.fairShare(w)), w.decided.allowed
	sure, possible := m.modes(w)
	if !m.open(w) || sure != schemas.Auto {
		least = 0
	}
	if !m.open(w) || possible != schemas.Auto {
		most = 0
	}
	c.ask(least, most)
	w.settings.set(fmt.Sprint(m.installed, w.own, w.hasHPA))
	// Under a ceiling, room that another workload gives up comes a run later. So a share is owed once it was seen.
	_, byEvents := m.ofEvents(w)
	if m.hadRun(c.least.since, w.namespace) && (m.fairShare(w) == mostPods || byEvents == 0 && w.minReplicas >= least) {
		c.owed = least
	}
	if !m.installed.readOnly && (m.hadRun(c.most.since, w.namespace) || most == 0 && had(toAct, c.most.since, m.calm, w.namespace)) {
		c.allowed = most
	}
}

// fairShare returns the pods that a workload may add even if all others under its ceilings want more.
func (m *model) fairShare(w *workloadModel) int {
	share := mostPods
	for _, e := range m.installed.entries {
		if e.ceiling > 0 && e.selects(w) {
			share = min(share, e.ceiling/len(m.selected(e)))
		}
	}
	return share
}

func (m *model) selected(e entryModel) []*workloadModel {
	return slices.DeleteFunc(slices.Clone(m.workloads), func(w *workloadModel) bool { return !e.selects(w) })
}

// ofEvents returns the highest floor that events are owed, and the highest that they are allowed.
func (m *model) ofEvents(w *workloadModel) (owed, allowed int) {
	for _, e := range m.events {
		if c := e.claims[w]; c != nil {
			owed = max(owed, c.owed)
			allowed = max(allowed, c.allowed)
		}
	}
	return owed, allowed
}

// bounds returns the range in which the minReplicas of a workload must be.
func (m *model) bounds(w *workloadModel) (least, most int) {
	owed, allowed := m.ofEvents(w)
	least = m.lowestMinimum(w)
	if floor := max(w.planned.owed, owed); floor > w.own { // a lower one is not written
		least = floor
	}
	return least, max(w.own, w.planned.allowed, allowed)
}

// forgive ends what is owed to a workload, because its users have reset its HPA.
func (m *model) forgive(w *workloadModel) {
	w.planned.ask(0, w.planned.most.value)
	for _, e := range m.events {
		if c := e.claims[w]; c != nil {
			c.ask(0, c.most.value)
		}
	}
}
