package fsm

import (
	"slices"

	"statnet/chain/record"
	"statnet/stat"
)

// markIndividualLevel returns plan marked as Individual if the querier could run the same query on
// each of its patients by name, and plan unchanged otherwise. Patients for whom no gateway is asked are
// in no sum and are ignored. The stricter limits of the cohort's rule and the naming rules apply.
func (cfg *settings) markIndividualLevel(querier string, spec stat.Spec, q *record.Query, patients []record.Pseudonym, plan Plan) Plan {
	if !cfg.has(IndividualQueries) || q.Purpose != clinical {
		return plan
	}
	grants, marked := cfg.namingGrants(querier, spec, q), plan
	marked.Individual = true
	for _, p := range patients {
		if !slices.ContainsFunc(cfg.gatewaysOf(q, p), cfg.answers) {
			continue
		}
		i := slices.IndexFunc(grants, func(g grant) bool { return g.names(q, p) })
		if i < 0 {
			return plan
		}
		marked.Budget, marked.MaxRepeats = min(marked.Budget, grants[i].Budget), min(marked.MaxRepeats, grants[i].MaxRepeats)
	}
	return marked
}

// namingGrants returns the querier's rules that would allow a query about their named and former patients.
func (cfg *settings) namingGrants(querier string, spec stat.Spec, q *record.Query) []grant {
	return slices.DeleteFunc(slices.Clone(cfg.grants[querier]), func(g grant) bool {
		return len(g.named)+len(g.former) == 0 || !g.covers(spec, q) || !g.allowsWindows(q)
	})
}

// allowsWindows reports whether the window of q and each of its open cells lie on the rule's grain.
func (g grant) allowsWindows(q *record.Query) bool {
	return g.onGrain(q) && !slices.ContainsFunc(Windows(q), func(w record.Span) bool {
		return !g.onGrain(&record.Query{From: w.From, To: w.To})
	})
}

// Audited reports whether disclosure control applies to the query and records its result in the
// release history: it is about a cohort and is not individual-level.
func (q *Query) Audited() bool { return q.Record.Cohort != "" && !q.Individual }
