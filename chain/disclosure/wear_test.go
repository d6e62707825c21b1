package disclosure

import (
	"maps"
	"math/rand/v2"
	"slices"

	"statnet/chain/record"
)

// wearTimes records in which epochs each patient wears a patch.
type wearTimes struct {
	worn [][]bool // by patient and epoch
}

func patient(i int) record.Pseudonym { return record.Pseudonym{byte(i >> 8), byte(i)} }

func newWearTimes(worn [][]bool) *wearTimes { return &wearTimes{worn: worn} }

// always returns a world whose patients wear their patches all the time.
func always(patients, epochs int) *wearTimes {
	worn := make([][]bool, patients)
	for i := range worn {
		worn[i] = make([]bool, epochs)
		for e := range worn[i] {
			worn[i][e] = true
		}
	}
	return newWearTimes(worn)
}

// random returns a world in which patches go on and off at random.
func random(r *rand.Rand, patients, epochs int) *wearTimes {
	worn := make([][]bool, patients)
	for i := range worn {
		on := r.IntN(2) == 0
		for range epochs {
			if r.IntN(8) == 0 {
				on = !on
			}
			worn[i] = append(worn[i], on)
		}
	}
	return newWearTimes(worn)
}

func (w *wearTimes) all() (out []record.Pseudonym) {
	for i := range w.worn {
		out = append(out, patient(i))
	}
	return out
}

// sum returns the recorded epochs of some patients in a window.
func (w *wearTimes) sum(x Span, of ...record.Pseudonym) Sum {
	out := Sum{}
	for _, p := range of {
		for e, on := range w.worn[int(p[0])<<8|int(p[1])] {
			if on {
				out.Add(p, Span{uint64(e), uint64(e) + 1}.intersect(x))
			}
		}
	}
	return out
}

// randomQueries returns the sums of random queries about a ward of 5 or a home of 8. Some are hour
// by hour, and patients drop out at random as if their gateways were offline.
func randomQueries(r *rand.Rand, w *wearTimes, epochs, queries, k int) (out []Sum) {
	for range queries {
		from := r.IntN(epochs)
		x := Span{uint64(from), uint64(from + 1 + r.IntN(epochs-from))}
		var there []record.Pseudonym
		for i, p := range w.all()[:5+3*r.IntN(2)] {
			if i < 2 || r.IntN(8) > 0 {
				there = append(there, p)
			}
		}
		parts := []Span{x}
		if r.IntN(4) == 0 {
			parts = nil
			for at := x.From; at+4 <= x.To; at += 4 {
				parts = append(parts, Span{at, at + 4})
			}
		}
		for _, x := range parts {
			if s := w.sum(x, there...); len(s) >= k {
				out = append(out, s)
			}
		}
	}
	return out
}

func knowsNoPatient(record.Pseudonym) uint64 { return 0 }

// planOrRefuse calls [Plan] and reports whether at least half of the epochs remain. [Planner]
// refuses a query otherwise.
func planOrRefuse(want Sum, to []Audience) (Sum, bool) {
	get := Plan(want, to)
	return get, get.Epochs() > 0 && 2*get.Epochs() >= want.Epochs()
}

// newAudience returns an audience that has seen no results.
func newAudience(k int, knows func(record.Pseudonym) uint64) Audience {
	return Audience{Groups: NewGroups(), Squares: NewSquares(), K: k, KnownBefore: knows}
}

func same(a, b Sum) bool { return maps.EqualFunc(a, b, slices.Equal) }
