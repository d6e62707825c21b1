package table

import (
	"math"
	"slices"
)

// decimalsNeeded are those with which times of beats are rounded to at most 10 ms.
var decimalsNeeded = map[unit]int{"ns": -7, "us": -4, "ms": -1, "s": 2, "min": 4, "h": 6}

// roundedTimes is a run of times that lack the last needed decimal. Only changes of their step count,
// because a pacemaker's constant interval may need no such decimal.
type roundedTimes struct {
	last, step float64
	changes    int
}

func (r *roundedTimes) add(at float64) {
	if at-r.last != r.step {
		r.changes++
	}
	r.last, r.step = at, at-r.last
}

// checkDecimals doubts times of beats once a run of them has too few decimals, because their
// variability would be that of the rounding. It refuses such minutes or hours. A program that writes
// a fixed number of digits drops decimals only as the times grow.
func (t *Table) checkDecimals(value float64) {
	const enoughChanges = 12
	needed, isKnown := decimalsNeeded[t.values.unit]
	if t.kind != asTimes || !isKnown {
		return
	}
	steps := value * math.Pow10(needed-1)
	if math.Abs(math.Remainder(steps, 1)) > 0.01 {
		t.rounded = roundedTimes{}
		return
	}
	if t.rounded.add(math.Round(steps)); t.rounded.changes < enoughChanges {
		return
	}
	if t.values.unit.size() > unitSize["s"] {
		t.refuse("the times have too few decimals to give the intervals between heartbeats; %s need %d", t.values.unit.name(), needed)
	} else if !slices.Contains(t.doubts, roundedToTenths) {
		t.doubt(roundedToTenths)
	}
}

const roundedToTenths = "times of heartbeats are rounded to 0.1 s or more, which adds false variability and can read as atrial fibrillation; save them to the millisecond"
