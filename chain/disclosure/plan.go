package disclosure

import (
	"slices"

	"statnet/chain/record"
)

// Audience is a party from which [Plan] protects patients, described by the results that it has
// seen and the data that it can subtract from them. [History.Audiences] returns those of a query.
type Audience struct {
	Groups  *Groups  // partition of the sums that the audience has seen
	Squares *Squares // those of its results that included within-patient sums of squares
	K       int      // minimum number of patients behind any value that it can derive

	// KnownBefore returns the epoch before which the audience could query a patient by name: 0 for
	// never, [record.Always] if it still can. The dominance rule ignores these known epochs. They
	// need no protection from this audience, and they provide no cover for other patients.
	KnownBefore func(record.Pseudonym) uint64

	// Idle holds the epochs in which the patients of the new sum are known to have no heartbeats. A
	// sum contains a blind group whole if it contains all of the group's epochs that are not idle.
	Idle Sum
}

// Plan returns the part of want that may be released to all the audiences. It suppresses the rest,
// which may be everything. It modifies neither argument, and may return want itself.
//
// # Guarantee
//
// For each audience, count only the epochs that it does not know by name. Then:
//
//   - The epochs that the result releases for the first time are not dominated.
//   - Of each existing group, the result contains nothing, or a part that is not dominated and
//     leaves a remainder that is empty or not dominated either.
//   - The result never splits a blind group, whose recorded epochs are unknown; see [Groups].
//
// The guarantee is inductive: if no group was dominated before, none is after the result has been
// added. That holds from an empty history on, as long as the audience gains no rights. In every
// linear combination of its sums, any k-1 patients then hold at most 1 - 1/(4k) of the epochs, each
// counted with the absolute value of its weight. Here k is the audience's K. Under these conditions
// no sequence of queries yields a value that is about fewer than k patients, or nearly so.
//
// A blind group cannot be assumed to be undominated, because its content is unknown. Plan ensures
// only that new sums do not split it; it cannot undo what the blind results already disclose.
//
// Plan is deterministic. Every verifier can recompute the result, and no party chooses which
// patients are suppressed. The search is greedy, so the result need not be the largest safe part.
//
// # Left to the caller
//
// The guarantee holds only if every sum that an audience sees was planned for it, and was added to
// its history before the next one is released. Plan does not record its result, and it never
// refuses: [Planner.Plan] refuses a query that would lose more than half of its data or fall below
// the minimum cohort. Within-patient sums of squares are not additive and need [MayReleaseSquares]
// too.
//
// # Not guaranteed
//
//   - Plan adds no noise and does not provide differential privacy. It counts epochs and never sees
//     values, so it cannot prevent inference from the values. A histogram bin may be filled by one
//     patient only. A value is encrypted as several digits (limbs) that are summed separately,
//     which shows slightly more than the total. Results about different days with and without a
//     patient share no epoch, yet their difference estimates that patient's values if the others
//     are stable.
//   - It protects against each audience separately. Colluding queriers who pool the patients that
//     they know by name can isolate others. So can a party that learns results outside its
//     audience's history, such as an individual-level result that was passed on.
//   - It does not hide a patient from an audience that may query that patient by name.
//   - It cannot take results back. A right to query by name that is granted later can leave old
//     groups dominated; [Audience.Exposed] lists the patients concerned.
//   - It trusts want. A dishonest gateway can report recorded epochs that provide no real cover,
//     and a dishonest quorum of verifiers can skip the audit.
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

// groupEpochs holds the number of each patient's epochs, by group.
type groupEpochs map[uint64]map[record.Pseudonym]int

// suppression describes the part of one group that a sum must not contain.
type suppression struct {
	all      bool // the whole group
	patients map[record.Pseudonym]bool
}

// trim removes from s the epochs that would create a dominated group, inside or outside of s.
// Trimming for one audience can undo the condition for another, so [Plan] repeats it until the sum
// is stable.
func (a Audience) trim(s Sum) Sum {
	suppressed, known := map[uint64]suppression{}, a.formerlyKnownEpochs()
	var idle groupEpochs
	if len(a.Groups.blind) > 0 {
		idle = a.unknownEpochs(a.Idle)
	}
	for group, taken := range a.unknownEpochs(s) {
		var x suppression
		if a.Groups.blind[group] { // take it whole or not at all: the parts of a split cannot be checked
			x.all = len(a.remainder(group, known, taken, idle[group])) > 0 || dominated(taken, a.K)
		} else {
			x = chooseSuppression(taken, a.remainder(group, known, taken), group != unreleased, a.K)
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
		for x := range a.Groups.split(p, spans) {
			if not := suppressed[x.group]; !not.all && !not.patients[p] {
				out.Add(p, x.Span)
			}
		}
	}
	return out
}

// unknownEpochs counts the epochs of a sum that the audience does not know by name.
func (a Audience) unknownEpochs(s Sum) groupEpochs {
	out := groupEpochs{}
	for p, spans := range s {
		unknown := Span{a.KnownBefore(p), record.Always}
		for x := range a.Groups.split(p, overlapping(spans, unknown)) {
			out.add(x.group, p, x.intersect(unknown).length())
		}
	}
	return out
}

// formerlyKnownEpochs counts the released epochs that the audience knows from a right to query by
// name that has since ended.
func (a Audience) formerlyKnownEpochs() groupEpochs {
	out := groupEpochs{}
	for p := range a.Groups.parts {
		if until := a.KnownBefore(p); until != record.Always {
			for x := range a.Groups.split(p, []Span{{0, until}}) {
				out.add(x.group, p, x.length())
			}
		}
	}
	return out
}

func (t groupEpochs) add(group uint64, p record.Pseudonym, epochs int) {
	if epochs == 0 {
		return
	}
	if t[group] == nil {
		t[group] = map[record.Pseudonym]int{}
	}
	t[group][p] += epochs
}

// remainder counts, by patient, the epochs of a group that the audience does not know by name,
// minus the counts in less. Unreleased epochs have no remainder, because no difference reveals
// them.
func (a Audience) remainder(group uint64, known groupEpochs, less ...map[record.Pseudonym]int) map[record.Pseudonym]int {
	out := map[record.Pseudonym]int{}
	for p, n := range a.Groups.epochs[group] {
		n -= known[group][p]
		for _, time := range less {
			n -= time[p]
		}
		if n > 0 && a.KnownBefore(p) != record.Always {
			out[p] = n
		}
	}
	return out
}

// chooseSuppression selects the patients whose epochs a sum must not take from a group, so that
// neither the part inside the sum nor the part outside is dominated. The outside part matters only
// if the group is in a released sum. chooseSuppression modifies both maps.
func chooseSuppression(inside, outside map[record.Pseudonym]int, released bool, k int) suppression {
	if !dominated(inside, k) && !dominated(outside, k) {
		return suppression{}
	}
	out := map[record.Pseudonym]bool{}
	taken := sortedPatients(inside) // the same order in every group, so that few patients have gaps
	for {
		var p record.Pseudonym
		switch {
		case dominated(inside, k): // primary suppression of the largest contributor
			p = slices.MaxFunc(taken, func(a, b record.Pseudonym) int { return inside[a] - inside[b] })
		case released && dominated(outside, k): // complementary suppression, to cover the patients outside
			if len(taken) == 0 {
				return suppression{all: true}
			}
			p = taken[0]
		default:
			return suppression{patients: out}
		}
		out[p], outside[p] = true, outside[p]+inside[p]
		delete(inside, p)
		taken = slices.DeleteFunc(taken, func(x record.Pseudonym) bool { return x == p })
	}
}

// Exposed returns the patients in groups that are dominated once the audience subtracts the data
// that it knows by name. Data protection officers see this list before they grant a new right.
func (a Audience) Exposed() (out []record.Pseudonym) {
	known := a.formerlyKnownEpochs()
	for group := range a.Groups.epochs {
		if others := a.remainder(group, known); dominated(others, a.K) {
			out = append(out, sortedPatients(others)...)
		}
	}
	return record.SortPseudonyms(out)
}
