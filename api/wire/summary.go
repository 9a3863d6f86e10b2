package wire

import "time"

// Summary says whether an installation is healthy, what needs attention, and what it has cost and saved.
type Summary struct {
	Now      time.Time `json:"now" doc:"The server's clock"`
	Healthy  bool      `json:"healthy" doc:"Whether no problem was found"`
	Problems []string  `json:"problems" nullable:"false" doc:"What keeps the installation from working, each with its cause as far as that is known"`
	Notes    []string  `json:"notes" nullable:"false" doc:"What is no problem but changes what it does, such as a pause, and what was not checked"`

	Freshness Freshness `json:"freshness"`

	Attention []AttentionCause `json:"attention" nullable:"false" doc:"The workloads that need attention, by their cause. The most frequent one is the first"`

	Days   int     `json:"days" doc:"The number of days that the savings cover, of which today is the last"`
	Mode   string  `json:"mode" enum:"Auto,Shadow" doc:"The mode that the savings are about. It is Shadow if only that mode has results"`
	Prices *Prices `json:"prices,omitempty" doc:"The prices of the costs; absent if none are set"`

	Total      NamespaceSummary   `json:"total" doc:"All namespaces together"`
	Namespaces []NamespaceSummary `json:"namespaces" nullable:"false" doc:"The namespaces. Those with the most workloads that need attention come first, and then the largest"`

	Opportunities []Opportunity `json:"opportunities" nullable:"false" doc:"What else could be gained"`
}

// AttentionCause stands for the workloads that need attention for one reason.
type AttentionCause struct {
	Reason    string      `json:"reason" doc:"The cause as a code, which is the field attention of its workloads" example:"NoRequests"`
	Message   string      `json:"message" doc:"The cause, in words" example:"The pods have no CPU request"`
	Workloads int         `json:"workloads" doc:"The number of workloads"`
	Example   ComponentID `json:"example" doc:"The first of them"`
}

// NamespaceSummary sums up the workloads of a namespace.
type NamespaceSummary struct {
	Namespace string     `json:"namespace,omitempty"`
	Workloads int        `json:"workloads" doc:"The number of workloads"`
	Auto      int        `json:"auto" doc:"The number of those in mode Auto"`
	Raised    int        `json:"raised" doc:"The number of those whose floor is above your own minReplicas now"`
	Attention int        `json:"attention" doc:"The number of those that need attention"`
	Savings   SavingsSum `json:"savings"`
}

// Opportunity is something that would save money or bad minutes.
type Opportunity struct {
	Kind      string      `json:"kind" enum:"ReadyForAuto,Tuning,OffPeak"`
	Message   string      `json:"message" doc:"What could be gained, in a sentence"`
	Command   string      `json:"command" doc:"The command that shows more"`
	Workloads int         `json:"workloads" doc:"The number of workloads that it concerns"`
	Example   ComponentID `json:"example" doc:"One of them"`
}
