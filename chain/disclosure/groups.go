package disclosure

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"sort"

	"statnet/chain/record"
)

// Groups partitions the epochs of released sums: two epochs are in the same group if exactly the
// same sums contain them. A group can span many patients and need not be contiguous in time.
//
// A group is blind if it comes from a result whose recorded epochs are unknown, which is a result
// without proofs from before ledger protocol version 6. Its spans are the time that was queried,
// and may include epochs without heartbeats.
type Groups struct {
	parts  map[record.Pseudonym][]part         // ascending and disjoint
	epochs map[uint64]map[record.Pseudonym]int // by group: the number of epochs of each patient
	blind  map[uint64]bool                     // groups that may have epochs without heartbeats
	last   uint64                              // number of the newest group
}

// part is an interval of one patient's epochs that lies in one group.
type part struct {
	Span
	group uint64 // unreleased, or the number of a group
}

// unreleased is the group number of the epochs that no released sum contains.
const unreleased = 0

// NewGroups returns the partition before any sum is released.
func NewGroups() *Groups {
	return &Groups{parts: map[record.Pseudonym][]part{}, epochs: map[uint64]map[record.Pseudonym]int{}, blind: map[uint64]bool{}}
}

func (g *Groups) clone() *Groups {
	out := &Groups{parts: maps.Clone(g.parts), epochs: maps.Clone(g.epochs), blind: maps.Clone(g.blind), last: g.last}
	for p, own := range g.parts {
		out.parts[p] = slices.Clone(own)
	}
	for group, time := range g.epochs {
		out.epochs[group] = maps.Clone(time)
	}
	return out
}

// split yields a patient's spans, cut at the boundaries between groups.
func (g *Groups) split(p record.Pseudonym, spans []Span) iter.Seq[part] {
	return func(yield func(part) bool) {
		own := g.parts[p]
		for _, s := range spans {
			if len(own) > 1 && own[1].To <= s.From {
				own = own[firstAfter(own, s.From):]
			}
			for !s.empty() {
				for len(own) > 0 && own[0].To <= s.From {
					own = own[1:]
				}
				next := part{s, unreleased}
				if len(own) > 0 && own[0].From <= s.From {
					next = part{own[0].intersect(s), own[0].group}
				} else if len(own) > 0 {
					next.To = min(s.To, own[0].From)
				}
				if !yield(next) {
					return
				}
				s.From = next.To
			}
		}
	}
}

// firstAfter returns the index of the first part that ends after an epoch.
func firstAfter(parts []part, epoch uint64) int {
	return sort.Search(len(parts), func(i int) bool { return parts[i].To > epoch })
}

// Add records a released sum. It splits every group that the sum contains only in part.
func (g *Groups) Add(s Sum) { g.add(s, false) }

// add is Add for a sum whose spans may be blind. The part of a blind group that a sum with known
// epochs contains is no longer blind.
func (g *Groups) add(s Sum, blind bool) {
	inside := map[uint64]uint64{} // for each old group, the number of its part inside the sum
	for p, spans := range s {
		taken := slices.Collect(g.split(p, spans))
		for i, x := range taken {
			if inside[x.group] == unreleased {
				g.last++
				if inside[x.group] = g.last; blind {
					g.blind[g.last] = true
				}
			}
			taken[i].group = inside[x.group]
			g.adjustCount(p, x.group, -x.length())
			g.adjustCount(p, taken[i].group, x.length())
		}
		g.replaceParts(p, spans, taken)
	}
}

// adjustCount changes the number of a patient's epochs in a group.
func (g *Groups) adjustCount(p record.Pseudonym, group uint64, by int) {
	if group == unreleased {
		return
	}
	time := g.epochs[group]
	if time == nil {
		time = map[record.Pseudonym]int{}
		g.epochs[group] = time
	}
	if time[p] += by; time[p] == 0 {
		delete(time, p)
	}
	if len(time) == 0 {
		delete(g.epochs, group)
		delete(g.blind, group)
	}
}

// replaceParts overwrites some spans of a patient with new parts that cover the same epochs.
func (g *Groups) replaceParts(p record.Pseudonym, spans []Span, parts []part) {
	own := g.parts[p]
	from := firstAfter(own, spans[0].From)
	to := from
	for ; to < len(own) && own[to].From < spans[len(spans)-1].To; to++ {
		for _, rest := range minus([]Span{own[to].Span}, spans) {
			parts = append(parts, part{rest, own[to].group})
		}
	}
	slices.SortFunc(parts, func(a, b part) int { return cmp.Compare(a.From, b.From) })
	g.parts[p] = slices.Replace(own, from, to, parts...)
}
