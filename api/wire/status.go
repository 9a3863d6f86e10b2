package wire

import "time"

// Status is the state of the server and of its data.
type Status struct {
	Component string    `json:"component" example:"self-scaling"`
	Version   string    `json:"version"`
	Now       time.Time `json:"now" doc:"The server's clock"`
	Speed     float64   `json:"speed" doc:"How many times faster than real time that clock runs: 1, except in a simulation. 0 means that it is stopped"`
	Simulated bool      `json:"simulated,omitempty" doc:"Whether cluster and clock are simulated, as in a demonstration"`
	User      string    `json:"user,omitempty" doc:"The name of the caller; absent if the server does not ask for it"`
	SignedIn  bool      `json:"signedIn,omitempty" doc:"Whether the caller is known by a login, and not by a token"`
	Write     bool      `json:"write" doc:"Whether the caller may change the policies of all namespaces, and start runs"`
	Freshness Freshness `json:"freshness"`
	Store     Store     `json:"store"`
	// Components counts the components by their mode.
	Components map[string]int `json:"components" nullable:"false" doc:"The number of workloads in each mode"`
	Paused     *bool          `json:"paused,omitempty" doc:"Whether the whole installation is paused; absent if this server has no pause"`

	ScalingEvents bool `json:"scalingEvents,omitempty" doc:"Whether the server has the routes of ScalingEvents"`

	Namespaces      []string `json:"namespaces,omitempty" doc:"The namespaces that the caller sees; absent if the caller sees all"`
	WriteNamespaces []string `json:"writeNamespaces,omitempty" doc:"The namespaces whose policies the caller may change; absent if there are none, or if write is true"`
}

// Clock has the speed of a simulated clock.
type Clock struct {
	Speed float64 `json:"speed" minimum:"0" maximum:"7200" doc:"The speed of the clock; 0 stops it" example:"300"`
}

// Freshness is the age of the data. An absent time means that there is no such data yet.
type Freshness struct {
	Samples      *time.Time `json:"samples,omitempty" doc:"The end of the newest samples"`
	Forecast     *time.Time `json:"forecast,omitempty" doc:"The time of the newest forecasts"`
	Model        *time.Time `json:"model,omitempty" doc:"The end of the training data of the current models"`
	ShippedModel bool       `json:"shippedModel,omitempty" doc:"Whether the newest decisions use the network that ships with the program, because no training has found a better one"`
}

// Store says whether the store answers.
type Store struct {
	OK      bool       `json:"ok"`
	Since   *time.Time `json:"since,omitempty" doc:"The time since which the store does not answer; absent if it answers"`
	Message string     `json:"message,omitempty"`
}

// Problem is an error answer, as RFC 9457 defines it.
type Problem struct {
	Type     string        `json:"type,omitempty" doc:"The kind of problem; about:blank if it has no other meaning than the status"`
	Title    string        `json:"title"`
	Status   int           `json:"status"`
	Detail   string        `json:"detail,omitempty"`
	Instance string        `json:"instance,omitempty" doc:"The request-id, which is also in the server's log"`
	Code     string        `json:"code,omitempty" doc:"The kind of problem as a code, such as invalid_config or conflict"`
	Errors   []ProblemItem `json:"errors,omitempty" doc:"All errors of the request"`
}

// ProblemItem is one error of a request.
type ProblemItem struct {
	Location string `json:"location,omitempty" doc:"The place of the error, such as body.parameters.now"`
	Message  string `json:"message"`
	Value    any    `json:"value,omitempty"`
}
