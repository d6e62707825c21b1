package zk

import (
	"slices"
	"testing"

	"statnet/test/level"
)

// TestRowsProveTheStatesOfApply tries every choice of three rows, pair bits, gaps and last
// interval. The circuit may accept only states that [State.Apply] reaches, and must accept the
// rows that the prover would choose. Only a long run tries all 3,456.
func TestRowsProveTheStatesOfApply(t *testing.T) {
	level.SkipIfQuick(t)
	step := 13
	if level.Long {
		step = 1
	}
	sh := toyShape
	sh.beats = 3
	intervals, accepted := []int{800, 851, padding}, 0
	for code := 0; code < 27*8*4*2*2; code += step {
		rest := code
		digit := func(base int) (d int) { d, rest = rest%base, rest/base; return d }
		f := rows{
			rr:     []int{intervals[digit(3)], intervals[digit(3)], intervals[digit(3)]},
			paired: []int{digit(2), digit(2), digit(2)},
			last:   []int{0, 790, 800, 851}[digit(4)], first: digit(2), more: digit(2),
		}
		forged := forgedEpoch(f.stated(sh), assigner{})
		in := EpochInput{Epoch: 2, Observed: 300, Rejected: 200, Rhythm: true, All: true, Beats: f.beats()}
		end, err := beforeEpoch2.Apply(in)
		isReached := err == nil && end.Commit() == forged.st.(EpochStatement).ComNew
		switch {
		case !accepts(t, sh, forged.st, forged.a):
			if isReached && f.isCanonical() {
				t.Errorf("the true rows %+v are refused", f)
			}
		case isReached:
			accepted++
		default:
			t.Errorf("the rows %+v are accepted, but no epoch has their sums", f)
		}
	}
	if accepted < 100/step {
		t.Errorf("only %d choices are accepted", accepted)
	}
}

// beats returns the only beats, up to the place of the later gaps, that the rows could stand for.
func (f rows) beats() (beats []Beat) {
	more := f.more
	for i, rr := range f.rr {
		if rr == padding {
			continue
		}
		gap := 1 - f.paired[i]
		if len(beats) == 0 {
			gap = f.first
		} else if gap > 0 {
			gap, more = gap+more, 0
		}
		beats = append(beats, Beat{RR: uint16(rr), Gap: uint64(gap)})
	}
	return beats
}

// isCanonical reports whether padding comes last, and is in no pair.
func (f rows) isCanonical() bool {
	n := len(f.beats())
	return !slices.Contains(f.rr[:n], padding) && !slices.Contains(f.paired[n:], 1)
}
