package models

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"sync"

	"github.com/self-scaling/self-scaling/forecast/pretrained"
	"github.com/self-scaling/self-scaling/schemas"
)

// Summary summarizes the models of an entry.
type Summary struct {
	CodeVersion string // of the program that trained the last shard
	Seed        uint64
	Networks    int // shards with a network for quarter hours that a training has made
	Components  int
	Examples    int
	Steps       int
	// Loss and BankLoss are means over the tested shards, weighted by the number
	// of examples. They are nil if no shard was tested.
	Loss     *float64
	BankLoss *float64
	// Learners is the number of components that the network for real-time floors is trained for. Of these,
	// Trained have weights of their own, and Accepted got new ones from this training.
	Learners, Trained, Accepted int
	// Gain is the median of [schemas.Learning.Gain] over the components with weights of their own.
	Gain float64
}

// pretrainedSum is the SHA-256 of the network for quarter hours that ships with the program.
var pretrainedSum = sync.OnceValue(func() string { return fmt.Sprintf("%x", sha256.Sum256(pretrained.Encoded())) })

// IsPretrained reports whether a SHA-256 is that of the network for quarter hours that ships with the program.
// A model keeps these weights until a training finds better ones.
func IsPretrained(weightsSum string) bool { return weightsSum == pretrainedSum() }

// Tally adds up the models of an entry, one shard at a time. The zero value is empty.
type Tally struct {
	sum                    Summary
	components             map[schemas.ComponentID]bool
	loss, bankLoss, weight float64
	gains                  []float64
}

// Add adds the model of a shard.
func (t *Tally) Add(m *schemas.Model) {
	t.sum.CodeVersion, t.sum.Seed = m.CodeVersion, m.Seed
	t.sum.Examples += m.Examples
	t.sum.Steps += m.Steps
	if m.WeightsSum != "" && !IsPretrained(m.WeightsSum) {
		t.sum.Networks++
	}
	t.sum.Learners += len(m.Learning)
	for _, l := range m.Learning {
		if l.Trained() {
			t.gains = append(t.gains, l.Gain)
		}
		if l.Result == schemas.TrainingAccepted {
			t.sum.Accepted++
		}
	}
	if m.Loss != nil && m.BankLoss != nil {
		w := float64(max(1, m.Examples))
		t.loss, t.bankLoss, t.weight = t.loss+w**m.Loss, t.bankLoss+w**m.BankLoss, t.weight+w
	}
	if t.components == nil {
		t.components = map[schemas.ComponentID]bool{}
	}
	for i := range m.Scores {
		t.components[m.Scores[i].Component] = true
	}
}

// Summary returns the sums so far.
func (t *Tally) Summary() Summary {
	out := t.sum
	out.Components = len(t.components)
	if out.Trained = len(t.gains); out.Trained > 0 {
		out.Gain = slices.Sorted(slices.Values(t.gains))[(out.Trained-1)/2]
	}
	if t.weight > 0 {
		loss, bankLoss := t.loss/t.weight, t.bankLoss/t.weight
		out.Loss, out.BankLoss = &loss, &bankLoss
	}
	return out
}
