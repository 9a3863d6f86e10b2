package wire

import (
	"encoding/json"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// Decision is one component's floor, with all values that are needed to compute it again:
// see [Decision.Record].
type Decision struct {
	Component        ComponentID            `json:"component"`
	Time             time.Time              `json:"time" doc:"The time of the decision"`
	Run              string                 `json:"run,omitempty" doc:"The run that made the decision"`
	Policy           *Policy                `json:"policy,omitempty" doc:"The policy at that time"`
	Profile          string                 `json:"profile,omitempty" doc:"The set of plugins that made the decision"`
	Replay           string                 `json:"replay,omitempty" doc:"The results of the nightly tuning, which simulates the last days with and without floors; absent if it did not choose the quantile"`
	Advice           string                 `json:"advice,omitempty" doc:"A recommended target or scale-down stabilization window for the autoscaler, with its simulated results; absent if the present ones are best"`
	AdviceCommand    string                 `json:"adviceCommand,omitempty" doc:"The shell command that applies the recommendation; absent if there is none, or if it is not for a HorizontalPodAutoscaler in a namespace"`
	Formula          string                 `json:"formula,omitempty" doc:"The formula from usage to replicas; absent means quantile"`
	Model            string                 `json:"model,omitempty" doc:"SHA-256 of the model; absent if the forecasts came without one"`
	Histories        map[string]Grade       `json:"histories,omitempty" doc:"For each resource, how much history there is, and which forecasters can use it"`
	Forecasters      map[string]string      `json:"forecasters,omitempty" doc:"The forecaster of the first hours, for each resource"`
	Mixtures         []Mixture              `json:"mixtures,omitempty" doc:"The weights of the forecasters, if a forecast combines several"`
	From             time.Time              `json:"from" doc:"The start of the period whose highest load the floor must serve"`
	To               time.Time              `json:"to" doc:"The end of that period"`
	Demands          []Demand               `json:"demands,omitempty" doc:"The number of replicas that each resource needs"`
	Clamps           []Clamp                `json:"clamps,omitempty" doc:"The limits that were applied, in order"`
	PreviousReplicas *int32                 `json:"previousReplicas,omitempty" doc:"The floor before this decision; absent in the first decision"`
	PreviousSince    *time.Time             `json:"previousSince,omitempty" doc:"The time when that floor was first set"`
	MinReplicas      int32                  `json:"minReplicas" doc:"The highest planned floor until the next decision, in replicas. Without a usable forecast, it is your own minReplicas"`
	Moves            []Move                 `json:"moves,omitempty" doc:"The floors until the decision expires, the earliest first, if the controller changes the floor between runs"`
	Live             *Live                  `json:"live,omitempty" doc:"The terms of real-time floors; absent unless the controller may raise the floor from the latest usage"`
	OffPeak          *OffPeak               `json:"offPeak,omitempty" doc:"Whether minReplicas is lowered, and why; absent unless the policy has an offPeakMinReplicas below its minReplicas"`
	Drainable        int32                  `json:"drainable,omitempty" doc:"The fewest pods with which the PodDisruptionBudgets let a node be drained; absent if none limits that number, or if they are unknown"`
	Memory           *PodMemory             `json:"memory,omitempty" doc:"How much of the memory usage depends on the load; absent if the floor does not depend on memory, or if the number of pods is unknown"`
	Plateau          *Plateau               `json:"plateau,omitempty" doc:"Present while your own CPU target is restored, because the pods' usage stayed flat under a higher one, as if they could not use more"`
	SLO              *schemas.SLOStatus     `json:"slo,omitempty" doc:"What the SLO shows about the capacity of a pod; absent if the policy has none"`
	Watch            *schemas.TargetWatch   `json:"watch,omitempty" doc:"The harm that raised targets have done; absent unless a target is raised, or was withdrawn"`
	Shortage         *Shortage              `json:"shortage,omitempty" doc:"Present if the forecast of the next day needs more pods than maxReplicas"`
	Incidents        schemas.IgnoredPeriods `json:"incidents,omitempty" doc:"The periods that are not learned from, because their usage was far above all other days"`
	IdleCPU          float64                `json:"idleCPU,omitempty" doc:"The cores that a pod was seen to use without load, which the training leaves out"`
	Budget           *Budget                `json:"budget,omitempty" doc:"The state of the budget; absent if the pods were never measured, and in a summary unless it limits the floors"`
	MaxReplicas      int32                  `json:"maxReplicas" doc:"The highest floor that the policy allows, in replicas"`
	Reason           schemas.Reason         `json:"reason" doc:"The reason, as a code" example:"FloorRaised"`
	Message          string                 `json:"message,omitempty" doc:"The reason, as a sentence"`
	Expires          time.Time              `json:"expires" doc:"The time at which your own minReplicas is restored, unless a run renews the floor"`
	Applied          bool                   `json:"applied" doc:"Whether the floor was written to the cluster"`
	Pending          bool                   `json:"pending,omitempty" doc:"Whether the run could not write the floor, so that the controller goes on trying"`
	HeldUntil        time.Time              `json:"heldUntil,omitzero" required:"false" doc:"With the reason TrafficCollapsed, the time until which the floor does not fall"`
}

// Demand is the number of replicas that one resource needs in the window of a decision.
type Demand struct {
	Resource        schemas.Resource  `json:"resource" enum:"cpu,memory,custom"`
	Metric          string            `json:"metric,omitempty" doc:"The name of the metric, if the resource is custom" example:"http_requests"`
	Statistic       schemas.Statistic `json:"statistic" doc:"The statistic of the interval: its mean or its highest reading" enum:"mean,peak"`
	Level           float64           `json:"level" doc:"The quantile that the floor covers, from 0 to 1: the probability that the real usage stays below usage during the period of the decision"`
	BucketLevel     float64           `json:"bucketLevel,omitempty" doc:"The quantile that usage has in the forecast of the whole interval; absent unless the decision covers only a part of that interval"`
	Usage           float64           `json:"usage" doc:"The usage that the forecast-based floor covers, in cores, bytes, or the unit of the metric"`
	Bucket          time.Time         `json:"bucket" doc:"The start of its interval"`
	Forecast        float64           `json:"forecast,omitempty" doc:"The forecast of that interval at the quantile level, if usage is only a part of it; absent if usage is that forecast"`
	Request         float64           `json:"request" doc:"The request of one pod, in cores or bytes, or the value of the metric that the autoscaler wants for each pod"`
	Utilization     float64           `json:"utilization" doc:"The target usage of a pod, as a share of its request"`
	UtilizationFrom string            `json:"utilizationFrom,omitempty" doc:"The source of that share: default, policy, formula, or the workload's own autoscaler, and for a peak also headroom of the target or CPU limit; absent in old records" example:"HorizontalPodAutoscaler/web"`
	Replicas        int32             `json:"replicas" doc:"ceil(usage / (request x utilization)), or the result of another formula"`
}

// Grade says what the history of one resource allows.
type Grade struct {
	Stage   string  `json:"rung" enum:"none,day,bank,network,week,full" doc:"Which forecasters the history is long enough for: none, day (repeating yesterday), bank (statistical models), network (neural network), week or full"`
	Days    float64 `json:"days" doc:"The length of the history, in days"`
	Valid   float64 `json:"valid" doc:"The share of the last week that was measured"`
	Stale   bool    `json:"stale,omitempty" doc:"Whether the newest measurement is too old"`
	Message string  `json:"message"`
}

// Mixture has the weights of the forecasters in a mixed forecast of the next hour.
type Mixture struct {
	Resource  schemas.Resource   `json:"resource" enum:"cpu,memory,custom"`
	Statistic schemas.Statistic  `json:"statistic" enum:"mean,peak"`
	Weights   map[string]float64 `json:"weights" doc:"The weight of each forecaster. Together, they are 1"`
	Days      int                `json:"days" doc:"The number of days on which the forecasters were compared"`
	Lost      int                `json:"lost" doc:"The number of the last days on which the network was worse than the others"`
}

// PodMemory says how the memory of a component depends on its pods and on its work.
type PodMemory struct {
	Own     float64 `json:"own" doc:"The memory that each pod holds without load, in bytes"`
	PerCore float64 `json:"perCore,omitempty" doc:"The memory that the load adds, in bytes for each core of CPU usage"`
}

// Shortage is a demand that maxReplicas pods cannot serve.
type Shortage struct {
	Replicas  int32     `json:"replicas" doc:"The highest number of pods that is needed"`
	Allowed   int32     `json:"allowed" doc:"The maxReplicas that limits them"`
	From      time.Time `json:"from" doc:"The first time at which more are needed than allowed"`
	Announced string    `json:"announced,omitempty" doc:"The scheduled floor that needs them; absent if the forecast does"`
}

// Budget is the state of a component's budget.
type Budget struct {
	Until       time.Time `json:"until" doc:"The end of the last minute that was counted"`
	Share       float64   `json:"share" doc:"The budget as a share: 0.5 is 50 %"`
	Reserve     float64   `json:"reserve" doc:"The pod-minutes that floors may still add; negative after they have added too many"`
	Exhausted   bool      `json:"exhausted,omitempty" doc:"Whether floors pause until the reserve is half full again"`
	MaxReplicas int32     `json:"maxReplicas" doc:"The highest floor that the reserve pays for"`
	LimitedAt   time.Time `json:"limitedAt,omitzero" doc:"The last time at which the budget has kept a floor down"`
	Message     string    `json:"message,omitempty" doc:"Present while the budget limits the floors: says so, and what a larger one would buy"`

	Recent     float64   `json:"recent" doc:"The mean number of pods that the autoscaler alone would have had in the newest minutes"`
	Usual      float64   `json:"usual" doc:"The mean number of pods that the autoscaler alone would have had over about a day"`
	Quietest   float64   `json:"quietest,omitempty" doc:"The lowest value of usual in about a week, which sets the size of the reserve"`
	QuietestAt time.Time `json:"quietestAt,omitzero" doc:"The time of that value"`
	Minutes    int       `json:"minutes" doc:"The number of minutes that the field usual is computed from, up to a day"`
	Surplus    int32     `json:"surplus,omitempty" doc:"The number of pods that floors had added an hour before until"`
	Hottest    PodUsage  `json:"hottest,omitzero" doc:"The highest CPU usage of one pod in about a week"`
}

// PodUsage is the CPU usage of one pod at a time.
type PodUsage struct {
	Cores float64   `json:"cores"`
	At    time.Time `json:"at"`
}

// Plateau is a CPU usage that pods may be unable to exceed.
type Plateau struct {
	Cores float64   `json:"cores" doc:"The CPU usage of one pod, in cores"`
	At    time.Time `json:"at" doc:"The time at which the usage stayed flat"`
}

// Live has the terms of live floors.
type Live struct {
	Price       float64 `json:"price" doc:"The pod-minutes that avoiding one bad minute is worth"`
	PerPod      float64 `json:"perPod" doc:"The load that one pod serves, in cores or in the unit of the metric"`
	MaxReplicas int32   `json:"maxReplicas" doc:"The highest real-time floor"`
	Metric      string  `json:"metric,omitempty" doc:"The load that real-time floors follow; absent for the CPU usage"`
	Models      uint64  `json:"models,omitempty" doc:"The number of the accepted models whose trained weights are in use; absent if the pretrained ones are"`
}

// OffPeak says whether a decision lowers minReplicas.
type OffPeak struct {
	MinReplicas int32     `json:"minReplicas,omitempty" doc:"The number that takes the place of your minReplicas; absent if that is not lowered"`
	Until       time.Time `json:"until,omitzero" required:"false" doc:"The time at which your minReplicas is restored, unless a run lowers it again"`
	Usage       float64   `json:"usage,omitempty" doc:"The highest load of the last hour and of this time on the last seven days, in cores or in the unit of the metric"`
	Margin      float64   `json:"margin,omitempty" doc:"The multiple of that load that the pods must be able to serve. The nightly tuning chooses it"`
	PerPod      float64   `json:"perPod,omitempty" doc:"The load that one pod serves"`
	Metric      string    `json:"metric,omitempty" doc:"The name of the load; absent for the CPU usage"`
	Message     string    `json:"message" doc:"Why minReplicas is lowered, or why it is not"`
}

// LiveFloor is a floor from the usage of the last minutes.
type LiveFloor struct {
	Replicas int32  `json:"replicas" doc:"The number of replicas; 0 if there is no real-time floor at present"`
	Message  string `json:"message,omitempty" doc:"The reason"`
}

// Move is a change of the floor between two decisions.
type Move struct {
	From        time.Time `json:"from" doc:"The time from which the floor applies, until the next one"`
	MinReplicas int32     `json:"minReplicas"`
}

// Rise is a rise of the floor that the forecasts announce.
type Rise struct {
	At   time.Time `json:"at" doc:"The time at which the floor has risen"`
	From int32     `json:"from" doc:"The floor before the rise"`
	To   int32     `json:"to" doc:"The floor after the rise"`
}

// Plan has the floors that the next decisions will set if the forecasts come true.
type Plan struct {
	From        time.Time `json:"from" doc:"The time of the first floor"`
	StepSeconds int       `json:"stepSeconds" doc:"The time between two floors, in seconds" example:"900"`
	MinReplicas []int32   `json:"minReplicas" nullable:"false" doc:"The floors, the earliest first"`
}

// Clamp is one limit on the way from the forecast to the floor.
type Clamp struct {
	Name    string `json:"name"`
	Before  int32  `json:"before"`
	After   int32  `json:"after"`
	Message string `json:"message"`
}

// DecisionList is a page of decisions, the newest first. Decisions of one run are in the
// order of their components.
type DecisionList struct {
	Items []Decision `json:"items" nullable:"false"`
	Next  string     `json:"next,omitempty" doc:"Cursor of the next page; absent on the last"`
	Stale
}

// NewDecision returns a decision for the REST interface.
func NewDecision(d *schemas.Decision) Decision {
	policy := NewPolicy(&d.Policy)
	policy.Events = d.Policy.Events
	w := Decision{
		Component: ComponentID(d.Component), Time: d.Time, Run: d.Run, Policy: &policy, Profile: d.Profile, Formula: string(d.Formula), Model: d.Model,
		Memory: (*PodMemory)(d.Memory), Plateau: (*Plateau)(d.Plateau), Shortage: (*Shortage)(d.Shortage), Incidents: d.Incidents, IdleCPU: d.IdleCPU,
		OffPeak: (*OffPeak)(d.OffPeak), Drainable: d.Drainable, SLO: d.SLO, Watch: d.Watch,
		From: d.From, To: d.To, PreviousReplicas: d.PreviousReplicas, PreviousSince: d.PreviousSince,
		MinReplicas: d.MinReplicas, MaxReplicas: d.MaxReplicas, Reason: d.Reason, Message: d.Message, Expires: d.Expires, Applied: d.Applied, Pending: d.Pending, HeldUntil: d.HeldUntil, Replay: d.Replay, Advice: d.Advice, AdviceCommand: d.AdviceCommand,
	}
	for r, g := range d.Histories {
		if w.Histories == nil {
			w.Histories = map[string]Grade{}
		}
		w.Histories[string(r)] = Grade{g.Stage.String(), g.Days, g.Valid, g.Stale, g.Message}
	}
	for _, m := range d.Mixtures {
		w.Mixtures = append(w.Mixtures, Mixture(m))
	}
	for r, f := range d.Forecasters {
		if w.Forecasters == nil {
			w.Forecasters = map[string]string{}
		}
		w.Forecasters[string(r)] = f
	}
	for _, x := range d.Demands {
		w.Demands = append(w.Demands, Demand(x))
	}
	if l := d.Live; l != nil {
		w.Live = &Live{l.Price, l.PerPod, l.MaxReplicas, l.Metric, l.Models}
	}
	if a := d.Budget; a != nil {
		w.Budget = &Budget{
			Until: a.Until, Share: a.Share, Reserve: a.Reserve, Exhausted: a.Exhausted, MaxReplicas: a.MaxReplicas, LimitedAt: a.LimitedAt, Message: a.Message,
			Recent: a.Recent, Usual: a.Usual, Quietest: a.Quietest, QuietestAt: a.QuietestAt, Minutes: a.Minutes, Surplus: a.Surplus, Hottest: PodUsage(a.Hottest),
		}
	}
	for _, m := range d.Moves {
		w.Moves = append(w.Moves, Move(m))
	}
	for _, c := range d.Clamps {
		w.Clamps = append(w.Clamps, Clamp(c))
	}
	return w
}

// Summary returns the decision without policy, histories, mixtures, demands, clamps and evidence. It has the budget
// only while that limits the floors.
func (d Decision) Summary() Decision {
	if d.Budget != nil && d.Budget.Message == "" {
		d.Budget = nil
	}
	if d.SLO != nil {
		d.SLO = &schemas.SLOStatus{Message: d.SLO.Message, Warning: d.SLO.Warning}
	}
	d.Policy, d.Histories, d.Mixtures, d.Demands, d.Clamps = nil, nil, nil, nil, nil
	return d
}

// Record returns the decision as it is stored, so that it can be computed again. It must have
// a policy.
func (d *Decision) Record() (schemas.Decision, error) {
	var record schemas.Decision
	data, err := json.Marshal(d)
	if err == nil {
		err = json.Unmarshal(data, &record)
	}
	if err != nil {
		return record, schemas.Errorf(schemas.CodeInvalidData, "decision of %s: %w", schemas.ComponentID(d.Component), err)
	}
	p := &record.Policy
	for _, share := range []*float64{&p.CPUUtilization, &p.MemoryUtilization, &p.PeakUtilization, &p.Quantile, &p.MaxTarget, &p.Budget, &p.TunedTarget, &p.CPULimit, &p.SLOCapacity} {
		*share /= 100
	}
	return record, nil
}
