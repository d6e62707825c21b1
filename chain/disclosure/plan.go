package disclosure

import (
	"slices"

	"statnet/chain/record"
)

// Audience is a reader of results, with the sums that were released to her.
type Audience struct {
	Heard *Groups
	Seen  *Squares
	K     int // least number of patients that anything she can derive must be about

	// Knows returns the epoch before which she may know a patient's heartbeats by name. These
	// epochs hide no other patient from her, and need not be hidden.
	Knows func(record.Pseudonym) uint64

	// Idle holds the epochs in which the patients of the new sum are known to have no heartbeats.
	// A sum contains a blind group whole if it contains all of its other epochs.
	Idle Sum
}

// Plan returns the part of a sum that may be released: afterwards every group that it touches
// passes the dominance rule for every audience. The result depends on the arguments alone, so all
// verifiers compute the same one and no party chooses which patients are suppressed.
func Plan(want Sum, to []Audience) Sum {
	for before := want.Epochs(); ; {
		for _, a := range to {
			want = a.trim(want)
		}
		n := want.Epochs()
		if n == before || n == 0 {
			return want
		}
		before = n
	}
}

// groupTime is the number of each patient's epochs, by group.
type groupTime map[uint64]map[record.Pseudonym]int

// suppression says what a sum must not contain of one group.
type suppression struct {
	all      bool
	patients map[record.Pseudonym]bool
}

// trim suppresses the parts of a sum that would leave a dominated group, inside or outside of it.
func (a Audience) trim(s Sum) Sum {
	suppressed, known := map[uint64]suppression{}, a.knownTime()
	var idle groupTime
	if len(a.Heard.blind) > 0 {
		idle = a.unknownTime(a.Idle)
	}
	for group, taken := range a.unknownTime(s) {
		var x suppression
		if a.Heard.blind[group] { // neither part of a split could be checked
			x.all = len(a.remainder(group, known, taken, idle[group])) > 0 || few(taken, a.K)
		} else {
			x = suppress(taken, a.remainder(group, known, taken), group != unreleased, a.K)
		}
		if x.all || len(x.patients) > 0 {
			suppressed[group] = x
		}
	}
	if len(suppressed) == 0 {
		return s
	}
	out := Sum{}
	for p, spans := range s {
		for x := range a.Heard.split(p, spans) {
			if not := suppressed[x.group]; !not.all && !not.patients[p] {
				out.Add(p, x.Span)
			}
		}
	}
	return out
}

// unknownTime counts the epochs of a sum that the audience does not know by name.
func (a Audience) unknownTime(s Sum) groupTime {
	out := groupTime{}
	for p, spans := range s {
		unknown := Span{a.Knows(p), record.Always}
		for x := range a.Heard.split(p, overlapping(spans, unknown)) {
			out.add(x.group, p, x.cut(unknown).length())
		}
	}
	return out
}

// knownTime counts the released epochs that the audience knows of patients whom she may no longer
// query by name.
func (a Audience) knownTime() groupTime {
	out := groupTime{}
	for p := range a.Heard.parts {
		if until := a.Knows(p); until != record.Always {
			for x := range a.Heard.split(p, []Span{{0, until}}) {
				out.add(x.group, p, x.length())
			}
		}
	}
	return out
}

func (t groupTime) add(group uint64, p record.Pseudonym, epochs int) {
	if epochs == 0 {
		return
	}
	if t[group] == nil {
		t[group] = map[record.Pseudonym]int{}
	}
	t[group][p] += epochs
}

// remainder counts the epochs of a group that the audience does not know by name, less some of
// them. Unreleased epochs have no remainder, because no difference reveals them.
func (a Audience) remainder(group uint64, known groupTime, less ...map[record.Pseudonym]int) map[record.Pseudonym]int {
	out := map[record.Pseudonym]int{}
	for p, n := range a.Heard.time[group] {
		n -= known[group][p]
		for _, time := range less {
			n -= time[p]
		}
		if n > 0 && a.Knows(p) != record.Always {
			out[p] = n
		}
	}
	return out
}

// suppress chooses the patients whom a sum must not take of a group, so that neither what it takes
// nor what is left is dominated. held says that a released sum contains the group. suppress changes
// both maps.
func suppress(time, left map[record.Pseudonym]int, held bool, k int) suppression {
	if !few(time, k) && !few(left, k) {
		return suppression{}
	}
	out := map[record.Pseudonym]bool{}
	taken := patients(time) // the same order in every group, so that few patients have gaps
	for {
		var p record.Pseudonym
		switch {
		case few(time, k): // the largest contributor
			p = slices.MaxFunc(taken, func(a, b record.Pseudonym) int { return time[a] - time[b] })
		case held && few(left, k): // complementary suppression, to hide those who are left
			if len(taken) == 0 {
				return suppression{all: true}
			}
			p = taken[0]
		default:
			return suppression{patients: out}
		}
		out[p], left[p] = true, left[p]+time[p]
		delete(time, p)
		taken = slices.DeleteFunc(taken, func(x record.Pseudonym) bool { return x == p })
	}
}

// Exposed returns the patients whom the audience can isolate in the released sums by subtracting
// what she knows by name. Officers see it before they grant a new right.
func (a Audience) Exposed() (out []record.Pseudonym) {
	known := a.knownTime()
	for group := range a.Heard.time {
		if others := a.remainder(group, known); few(others, a.K) {
			out = append(out, patients(others)...)
		}
	}
	return record.SortPseudonyms(out)
}
