package network

import (
	"slices"

	"github.com/self-scaling/self-scaling/forecast/bank"
)

// earlierFeatureSet is that of the first release, whose bank lacked [bank.UsualChange].
const earlierFeatureSet = "bank-gate-2"

// decodeEarlier reads weights of [earlierFeatureSet] as weights of [FeatureSet]. The network ignores
// the features of the new candidate, and leaves its weight to the bank. All other outputs stay the same.
func decodeEarlier(data []byte) (*Weights, bool) {
	w := &Weights{}
	var err error
	if w.Levels, err = DecodeParts(data, earlierFeatureSet, w.Parts()); err != nil || w.validate(NumFeatures-2, NumOutputs-1) != nil {
		return nil, false
	}
	const added = int(bank.UsualChange)
	for _, m := range []*Matrix{&w.Direct, &w.Hidden} {
		m.insertRow(added)             // its error
		m.insertRow(numOfBand + added) // its forecast
	}
	for _, m := range []*Matrix{&w.Direct, &w.Bias, &w.Output} {
		m.insertColumn(added)
	}
	return w, true
}

// insertRow inserts a row of zeros.
func (m *Matrix) insertRow(at int) {
	m.Data = slices.Insert(m.Data, at*m.Cols, make([]float32, m.Cols)...)
	m.Rows++
}

// insertColumn inserts a column of zeros.
func (m *Matrix) insertColumn(at int) {
	m.Cols++
	for row := range m.Rows {
		m.Data = slices.Insert(m.Data, row*m.Cols+at, 0)
	}
}
