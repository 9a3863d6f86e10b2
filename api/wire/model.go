package wire

import (
	"encoding/json"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// Model is the model that the trainer made from one shard of a dataset.
type Model struct {
	Shard       string    `json:"shard"`
	Run         string    `json:"run" doc:"The run that trained the model"`
	SHA256      string    `json:"sha256" doc:"SHA-256 of the model's record"`
	CodeVersion string    `json:"codeVersion" doc:"The version of the program that trained the model"`
	DatasetSum  string    `json:"datasetSum,omitempty" doc:"SHA-256 of the manifest of the training data"`
	From        time.Time `json:"from" doc:"The start of the training data"`
	To          time.Time `json:"to" doc:"The end of the training data"`
	Seed        uint64    `json:"seed"`
	WeightsSum  string    `json:"weightsSum,omitempty" doc:"SHA-256 of the network's weights; absent if no network was accepted"`
	Trained     bool      `json:"trained,omitempty" doc:"Whether a training has made these weights for 15-minute forecasts; otherwise they are the pretrained ones"`
	Verdict     string    `json:"verdict" doc:"The reason why the network was accepted or rejected"`
	Examples    int       `json:"examples"`
	Loss        *float64  `json:"loss,omitempty" doc:"Mean pinball loss of the network over the newest day, which is not part of the training, in units of the mean absolute error of the statistical models"`
	BankLoss    *float64  `json:"bankLoss,omitempty" doc:"The loss of the statistical models alone, in the same units"`
	Series      int       `json:"series" doc:"The number of series that the model was tested on"`
}

// ModelList holds the models of one training: by default, those that are current.
type ModelList struct {
	Number         uint64    `json:"number" doc:"The number of the entry in the list of accepted models; 0 if there is none yet"`
	Accepted       string    `json:"accepted,omitempty" doc:"The run that trained the models"`
	RolledBackFrom string    `json:"rolledBackFrom,omitempty" doc:"The run whose models a rollback replaced; absent if the entry is from a training"`
	Reason         string    `json:"reason,omitempty" doc:"The reason for the rollback"`
	Hold           bool      `json:"hold,omitempty" doc:"Whether later trainings do not replace the models"`
	Items          []Model   `json:"items" nullable:"false"`
	Until          time.Time `json:"until,omitzero" doc:"The end of the training data"`
	Learned        *Learned  `json:"learned,omitempty" doc:"What the network for real-time floors has learned; absent if it was trained for no workload"`
	Stale
}

// Learned says what the network for real-time floors has learned from the minutes of the components.
type Learned struct {
	Components int      `json:"components" doc:"The number of workloads that it is trained for"`
	Trained    int      `json:"trained" doc:"The number of those that use trained weights of their own; the others use the pretrained ones"`
	Accepted   int      `json:"accepted" doc:"The number of workloads whose weights this training has improved"`
	Gain       *float64 `json:"gain,omitempty" doc:"The share by which trained weights have a lower loss than the pretrained ones on hours that no training has seen, as a median over the workloads that use them"`
}

// ModelEntry is an entry of the list of accepted models: a training or a rollback that
// made models current.
type ModelEntry struct {
	Number         uint64     `json:"number" doc:"The number of the entry in the list of accepted models"`
	Run            string     `json:"run" doc:"The run that trained the models"`
	Current        bool       `json:"current" doc:"Whether forecasts use these models"`
	From           time.Time  `json:"from" doc:"The start of the training data"`
	To             time.Time  `json:"to" doc:"The end of the training data"`
	CodeVersion    string     `json:"codeVersion" doc:"The version of the program that trained the models"`
	Seed           uint64     `json:"seed"`
	Shards         int        `json:"shards"`
	Networks       int        `json:"networks" doc:"The number of shards whose network for 15-minute forecasts is a trained one, and not the pretrained one"`
	Learned        *Learned   `json:"learned,omitempty" doc:"What the network for real-time floors has learned; absent if it was trained for no workload"`
	Components     int        `json:"components" doc:"The number of workloads that the models were tested on"`
	Examples       int        `json:"examples"`
	Steps          int        `json:"steps" doc:"The number of steps of the training"`
	Loss           *float64   `json:"loss,omitempty" doc:"Mean pinball loss of the networks over the newest day, which is not part of the training, in units of the mean absolute error of the statistical models"`
	BankLoss       *float64   `json:"bankLoss,omitempty" doc:"The loss of the statistical models alone, in the same units"`
	RolledBackFrom string     `json:"rolledBackFrom,omitempty" doc:"The run whose models a rollback replaced; absent if the entry is from a training"`
	Reason         string     `json:"reason,omitempty" doc:"The reason for the rollback"`
	At             *time.Time `json:"at,omitempty" doc:"The time of the request for the rollback"`
	Hold           bool       `json:"hold,omitempty" doc:"Whether later trainings do not replace the models"`
	Damage         string     `json:"damage,omitempty" doc:"The reason why the models cannot be used"`
}

// ModelLine is a page of the list of accepted models, the newest entry first.
type ModelLine struct {
	Items []ModelEntry `json:"items" nullable:"false"`
	Next  string       `json:"next,omitempty" doc:"Cursor of the next page; absent on the last"`
	Stale
}

// Rollback is a request to make earlier models current again.
type Rollback struct {
	Model  string `json:"model" minLength:"1" maxLength:"100" doc:"The run that trained the models, or the number of their entry" example:"train-20260310t000000z"`
	Reason string `json:"reason,omitempty" maxLength:"500" pattern:"^[^\\r\\n]*$" doc:"The reason, in one line"`
	Hold   bool   `json:"hold,omitempty" doc:"Whether later trainings do not replace the models, until a rollback without hold"`
	DryRun bool   `json:"dryRun,omitempty" doc:"Whether the server only says what it would do"`
}

// RolledBack is the result of a rollback, or of a dry run.
type RolledBack struct {
	Run     string `json:"run" doc:"The run that trained the models that are current now"`
	Before  string `json:"before" doc:"The run whose models were current before"`
	Number  uint64 `json:"number" doc:"The number of the entry in the list of accepted models"`
	Hold    bool   `json:"hold" doc:"Whether later trainings do not replace the models"`
	Changed bool   `json:"changed" doc:"Whether other models were current before"`
	DryRun  bool   `json:"dryRun" doc:"Whether this was a dry run"`
}

// Accuracy compares the errors of the forecasts with those of repeating the day before.
type Accuracy struct {
	Basis      string              `json:"basis" enum:"backtest,realised" doc:"backtest: the errors of a model on the newest day, which is not part of its training. realised: the errors of the forecasts that were served. For each hour of a UTC day, the newest forecast from data before that hour counts"`
	Points     []AccuracyPoint     `json:"points" nullable:"false" doc:"One point for each day or training, the earliest first"`
	Components []ComponentAccuracy `json:"components" nullable:"false" doc:"The workloads of the newest point"`
	Judged     int                 `json:"judged" doc:"The number of series of the newest point that can be compared, on all pages"`
	Closer     int                 `json:"closer" doc:"The number of those whose forecasts were closer than repeating the day before"`
	Next       string              `json:"next,omitempty" doc:"Cursor of the next page of workloads; absent on the last"`
	Stale
}

// AccuracyPoint sums up one day or training.
type AccuracyPoint struct {
	Time   time.Time `json:"time"`
	Ratio  float64   `json:"ratio" doc:"The mean absolute error divided by that of repeating the day before, as the geometric mean of all series. Below 1, the forecasts are better"`
	Series int       `json:"series" doc:"The number of series"`
}

// ComponentAccuracy holds the errors of the forecasts of one series.
type ComponentAccuracy struct {
	Component  ComponentID      `json:"component"`
	Resource   schemas.Resource `json:"resource" enum:"cpu,memory,custom"`
	Forecaster string           `json:"forecaster" doc:"The forecaster whose forecast was used"`
	MAE        float64          `json:"mae" doc:"The mean absolute error of the median, in cores, bytes, or the unit of the metric"`
	Naive      float64          `json:"naive" doc:"The mean absolute error of repeating the day before"`
	Accuracy   *int32           `json:"accuracy,omitempty" minimum:"0" maximum:"100" doc:"100 x (1 - mae / mean usage), at least 0, in percent, as in the status of a ScalingPolicy; absent if it is unknown, as for a backtest"`
}

// ModelDetail is an entry of the list of accepted models, with its models and their scores.
type ModelDetail struct {
	ModelEntry
	Models    []json.RawMessage `json:"models" doc:"The stored record of each shard, without the scores of single series"`
	Standings []Standing        `json:"standings"`
}

// Standing is the accuracy of one forecaster in one part of the next day.
type Standing struct {
	Forecaster string  `json:"forecaster"`
	Steps      string  `json:"steps" example:"1-4"`
	RelLoss    float64 `json:"relLoss" doc:"The pinball loss divided by that of repeating the day before, as the geometric mean of all series"`
	RelMAE     float64 `json:"relMAE" doc:"The same for the mean absolute error"`
	Series     int     `json:"series"`
}
