package disclosure

import (
	"slices"

	"statnet/chain/record"
)

// Audience is somebody who may hear an answer, with what she has heard before.
type Audience struct {
	Heard *Groups
	Seen  *Squares
	K     int // patients whom whatever she works out must be about, at least

	// Knows says before which epoch she may know a patient's heartbeats by name: these hide
	// nobody from her, and need not be hidden.
	Knows func(record.Pseudonym) uint64

	// Once says that what she has heard is in no other sum, as nobody knows who recorded when.
	Once bool
}

// Plan is what may be opened of a sum: as much as leaves groups that are enough for each
// audience. It depends on nothing but its arguments, so every verifier finds the same, and nobody
// chooses whom to leave out.
func Plan(want Sum, r Recorded, to []Audience) Sum {
	for before := want.Epochs(r); ; {
		for _, a := range to {
			want = a.trim(want)
		}
		n := want.Epochs(r)
		if n == before || n == 0 {
			return want
		}
		before = n
	}
}

// trim leaves out of a sum what would divide a group into parts of which one is about a few.
func (a Audience) trim(s Sum) Sum {
	g := a.Heard
	taken := map[uint64]map[record.Pseudonym]int{} // by group, what she does not know
	for p, spans := range s {
		known := a.Knows(p)
		for _, span := range spans {
			for _, x := range g.cut(p, span) {
				if taken[x.group] == nil {
					taken[x.group] = map[record.Pseudonym]int{}
				}
				if n := in(g.recorded, p, x.cut(Span{known, record.Always})); n > 0 {
					taken[x.group][p] += n
				}
			}
		}
	}
	without := map[uint64]map[record.Pseudonym]bool{}
	for group, time := range taken {
		if a.Once && group != 0 {
			continue // the whole group
		}
		left := a.unknown(group)
		for p, n := range time {
			if left[p] -= n; left[p] <= 0 {
				delete(left, p)
			}
		}
		without[group] = leaveOut(time, left, group != 0, a.K)
	}
	return g.without(s, without)
}

// unknown is the time of a group that she does not know by name. Of what no sum holds there is
// none: no difference tells it.
func (a Audience) unknown(group uint64) map[record.Pseudonym]int {
	out := map[record.Pseudonym]int{}
	for p, n := range a.Heard.time[group] {
		if known := a.Knows(p); known > 0 {
			n = 0
			for _, x := range a.Heard.parts[p] {
				if x.group == group {
					n += in(a.Heard.recorded, p, x.cut(Span{known, record.Always}))
				}
			}
		}
		if n > 0 {
			out[p] = n
		}
	}
	return out
}

// leaveOut names the patients whom a sum must not take of a group, so that what it takes and
// what is left are both enough; nil is the whole group. held: some sum has it already.
func leaveOut(time, left map[record.Pseudonym]int, held bool, k int) map[record.Pseudonym]bool {
	out := map[record.Pseudonym]bool{}
	taken := patients(time) // in the same order in every group, so that few patients have gaps
	for {
		var p record.Pseudonym
		switch {
		case few(time, k): // she whom the others hide worst
			p = slices.MaxFunc(taken, func(a, b record.Pseudonym) int { return time[a] - time[b] })
		case held && few(left, k): // company for those who are left
			if len(taken) == 0 {
				return nil
			}
			p = taken[0]
		default:
			return out
		}
		out[p], left[p] = true, left[p]+time[p]
		delete(time, p)
		taken = slices.DeleteFunc(taken, func(x record.Pseudonym) bool { return x == p })
	}
}

// without is a sum without some patients of some groups, or without a group if its entry is nil.
func (g *Groups) without(s Sum, not map[uint64]map[record.Pseudonym]bool) Sum {
	out := Sum{}
	for p, spans := range s {
		var mine []Span
		for _, span := range spans {
			for _, x := range g.cut(p, span) {
				if in(g.recorded, p, x.Span) == 0 || not[x.group] == nil || not[x.group][p] {
					continue
				}
				if n := len(mine); n > 0 && in(g.recorded, p, Span{mine[n-1].To, x.From}) == 0 {
					mine[n-1].To = x.To
				} else {
					mine = append(mine, x.Span)
				}
			}
		}
		if mine != nil {
			out[p] = mine
		}
	}
	return out
}

// Exposed lists the patients about whom she could work something out of what she has heard, as
// far as she knows the others by name: whom a new right to do so would give away.
func (a Audience) Exposed() (out []record.Pseudonym) {
	for group := range a.Heard.time {
		if others := a.unknown(group); few(others, a.K) {
			out = append(out, patients(others)...)
		}
	}
	return record.SortPseudonyms(out)
}
