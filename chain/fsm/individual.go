package fsm

import (
	"bytes"
	"slices"

	"statnet/chain/record"
	"statnet/stat"
)

// markIndividualLevel returns plan marked as Individual if the querier could run the same query on
// each of its patients by name, and plan unchanged otherwise. Patients that no gateway holds are in
// no sum and are ignored. The stricter limits of the cohort's rule and the naming rules apply.
func (cfg *settings) markIndividualLevel(querier string, spec stat.Spec, q *record.Query, patients []record.Pseudonym, plan Plan) Plan {
	if !cfg.has(IndividualQueries) || q.Purpose != clinical {
		return plan
	}
	marked := plan
	marked.Individual = true
	unnamed, _ := partition(patients, cfg.held)
	for _, g := range cfg.grants[querier] {
		if len(g.named) == 0 || !g.covers(spec, q) || !g.allowsWindows(q) {
			continue
		}
		var named []record.Pseudonym
		if named, unnamed = partition(unnamed, g.named); len(named) > 0 {
			marked.Budget, marked.MaxRepeats = min(marked.Budget, g.Budget), min(marked.MaxRepeats, g.MaxRepeats)
		}
	}
	if len(unnamed) > 0 {
		return plan
	}
	return marked
}

// allowsWindows reports whether the window of q and each of its open cells lie on the rule's grain.
func (g grant) allowsWindows(q *record.Query) bool {
	return g.onGrain(q) && !slices.ContainsFunc(Windows(q), func(w record.Span) bool {
		return !g.onGrain(&record.Query{From: w.From, To: w.To})
	})
}

// partition returns the members of a that are in b, and the others. Both lists are sorted. It
// takes linear time, because every gateway runs it over the whole cohort.
func partition(a, b []record.Pseudonym) (in, out []record.Pseudonym) {
	in = make([]record.Pseudonym, 0, min(len(a), len(b)))
	for _, p := range a {
		for len(b) > 0 && bytes.Compare(b[0][:], p[:]) < 0 {
			b = b[1:]
		}
		if len(b) > 0 && b[0] == p {
			in = append(in, p)
		} else {
			out = append(out, p)
		}
	}
	return in, out
}

// Audited reports whether disclosure control applies to the query and records its result in the
// release history: it is about a cohort and is not individual-level.
func (q *Query) Audited() bool { return q.Record.Cohort != "" && !q.Individual }
