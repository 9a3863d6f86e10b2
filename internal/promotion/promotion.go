// Package promotion has the two types of a promotion to mode Auto that exported methods of clusterstate name, so
// their import path is part of a release. The decision is in controller/internal/promotion.
package promotion

import "github.com/self-scaling/self-scaling/schemas"

// Trial is a component in mode Shadow.
type Trial struct {
	ID schemas.ComponentID
	// Days is the number of days whose results count.
	Days int
	// Entry names the entry of the defaults that promotes it. It is empty if a person has to.
	Entry string
	// Protection and Budget are those of its policy. The budget is a share.
	Protection string
	Budget     float64
	// Obstacle says why mode Auto could write no floor. It is empty if it could.
	Obstacle string
	// ReadOnly means that the installation writes no floors, so a promotion has to wait.
	ReadOnly bool
}

// Verdict says whether a component is ready for mode Auto.
type Verdict struct {
	Ready bool
	// Message has the evidence, or says what is missing, in whole sentences.
	Message string
}
