package disclosure

import (
	"maps"
	"math/rand/v2"
	"slices"

	"statnet/chain/record"
)

// world is some hours in which patients wear patches, or not.
type world struct {
	worn [][]bool // by patient and epoch
}

func patient(i int) record.Pseudonym { return record.Pseudonym{byte(i >> 8), byte(i)} }

func newWorld(worn [][]bool) *world { return &world{worn: worn} }

// always is a world whose patients wear their patch all the time.
func always(patients, epochs int) *world {
	worn := make([][]bool, patients)
	for i := range worn {
		worn[i] = make([]bool, epochs)
		for e := range worn[i] {
			worn[i][e] = true
		}
	}
	return newWorld(worn)
}

// random is a world in which patches come and go.
func random(r *rand.Rand, patients, epochs int) *world {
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
	return newWorld(worn)
}

func (w *world) all() (out []record.Pseudonym) {
	for i := range w.worn {
		out = append(out, patient(i))
	}
	return out
}

// sum is everything that some patients have in a window.
func (w *world) sum(x Span, of ...record.Pseudonym) Sum {
	out := Sum{}
	for _, p := range of {
		for e, on := range w.worn[int(p[0])<<8|int(p[1])] {
			if on {
				out.Add(p, Span{uint64(e), uint64(e) + 1}.cut(x))
			}
		}
	}
	return out
}

// curious are sums that somebody wants who asks whatever comes to mind: about a ward of 5 or a
// home of 8, also hour by hour, while gateways of two patients come and go.
func curious(r *rand.Rand, w *world, epochs, questions, k int) (out []Sum) {
	for range questions {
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

func nobody(record.Pseudonym) uint64 { return 0 }

// mostOf is Plan, and whether it leaves at least half: less is refused.
func mostOf(want Sum, to []Audience) (Sum, bool) {
	get := Plan(want, to)
	return get, get.Epochs() > 0 && 2*get.Epochs() >= want.Epochs()
}

// listener is an audience that has heard nothing yet.
func listener(k int, knows func(record.Pseudonym) uint64) Audience {
	return Audience{Heard: NewGroups(), Seen: NewSquares(), K: k, Knows: knows}
}

func same(a, b Sum) bool { return maps.EqualFunc(a, b, slices.Equal) }
