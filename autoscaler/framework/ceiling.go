package framework

// Ceiling is a limit on the sum of the floors of several components. Unlike [SharedRoom], it holds for every
// floor and under every profile, and pods that already run do not raise it.
type Ceiling interface {
	// Hold reserves room for a floor that the autoscaler may have until a new decision is written. The framework
	// calls it for all components before it calls Grant for any, and for several at a time.
	Hold(floor int32)
	// Keep sets room aside for a floor that the component has and still needs, so that no rise of another one
	// displaces it. The framework calls it as it calls Hold.
	Keep(floor int32)
	// Grant returns the highest floor up to the given one that fits, and explains it if it is lower. With take,
	// it reserves that room.
	Grant(floor int32, take bool) (granted int32, reason string)
}

// FairCeiling is a [Ceiling] that hears all components before it grants anything, so that no share depends on their
// order.
type FairCeiling interface {
	Ceiling
	// Ask states the floors that a component in mode Auto wants: the present one, the highest planned one, and the
	// highest one that real-time floors may reach. The framework calls it in place of Keep.
	Ask(present, planned, highest int32)
}
