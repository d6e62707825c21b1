package up

import (
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/node/filesource"
)

// FoundedQueries returns the arguments of the first queries of a founded cluster's querier. w is this
// machine's copy of the file, and created the time of GENESIS.
func FoundedQueries(w *config.Ward, c *config.Cluster, querier string, created time.Time) (commands []string) {
	for _, q := range firstQueries(w, c, querier, created) {
		commands = append(commands, q.command(c.Rules(querier)))
	}
	return commands
}

// foundedQueries returns the first queries of each querier as the ledger now allows them, and what they lack.
func (w *ward) foundedQueries(state *fsm.State, created time.Time) (queries map[string][]query, cautions []string) {
	c, erased := state.Cluster(), erasedPatients(state, w.folders())
	queries = map[string][]query{}
	var all []query
	for _, id := range c.MemberIDs(config.RoleQuerier) {
		for _, q := range firstQueries(w.Ward, c, id, created) {
			if q.window.Empty() { // it ends now, and so has the present members
				queries[id] = append(queries[id], q)
				continue
			}
			if from := firstProvenStart(state, q.grain()); from > q.window.From {
				q.window.From, cautions = from, []string{proofsCaution(state)}
			}
			if !q.window.Empty() {
				q.size = len(membersIn(state, q.cohort, q.window, erased))
				queries[id] = append(queries[id], q)
			}
		}
		all = append(all, queries[id]...)
	}
	return queries, append(cautions, sharedPatientCautions(all)...)
}

// firstQueries returns one pooled query and one of the statistic patients for each cohort, as far as a
// querier may run them, or else one of a patient.
func firstQueries(w *config.Ward, c *config.Cluster, querier string, created time.Time) (queries []query) {
	rules := c.Rules(querier)
	for _, cohort := range c.Cohorts {
		if q, ok := grantedQuery(rules, sumSpecs(), cohort.ID, cohort.Patients); ok {
			queries = append(queries, q)
		}
	}
	queries = append(queries, foundedPatientsQueries(w, c, rules)...)
	if q, ok := lastDayQuery(rules); ok && len(queries) == 0 {
		queries = append(queries, q)
	}
	for i, q := range queries {
		if hasRecordings(w, q.rule) {
			queries[i].window = onGrain(filesource.FoundedPeriod(w, created), q.grain())
		}
	}
	return queries
}

// hasRecordings reports whether the gateways read files. A copy of the file need not list any patch, and
// the purpose then decides: a window that ends now would release a part of each recording.
func hasRecordings(w *config.Ward, r config.Rule) bool {
	var patches []config.Patch
	for _, g := range w.Gateways {
		patches = append(patches, g.Patches...)
	}
	if len(patches) == 0 {
		return r.Purpose == "research"
	}
	return slices.ContainsFunc(patches, func(p config.Patch) bool { return !isLive(p) })
}

// onGrain returns the shortest window that has a period, and whose ends are multiples of grain.
func onGrain(p filesource.Period, grain uint64) record.Span {
	from, to := uint64(p.Start.Unix()), uint64(p.End().Unix())
	return record.Span{From: from / grain * grain, To: (to + grain - 1) / grain * grain}
}
