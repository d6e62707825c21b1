package up

import (
	"slices"
	"time"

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
func (w *ward) foundedQueries(s study) (queries map[string][]query, cautions []string) {
	c := s.state.Cluster()
	queries = map[string][]query{}
	for _, id := range c.MemberIDs(config.RoleQuerier) {
		for _, q := range firstQueries(w.Ward, c, id, time.Unix(int64(s.created), 0)) {
			if q.hasDefaultWindow && s.predatesDefault(q.cohort) {
				q.hasDefaultWindow, q.window.From = false, min(q.window.From, s.windowAround(s.datedPatients(), q).From)
			}
			if from := firstProvenStart(s.state, q.grain()); from > q.window.From && !q.window.Empty() && !q.hasDefaultWindow {
				q.window.From, cautions = from, []string{proofsCaution(s.state)}
				if q.window.Empty() {
					continue
				}
			}
			queries[id] = append(queries[id], q)
		}
	}
	return queries, cautions
}

// firstQueries returns the queries of a querier's cohorts, or else one of a patient.
func firstQueries(w *config.Ward, c *config.Cluster, querier string, created time.Time) (queries []query) {
	rules := c.Rules(querier)
	queries = slices.DeleteFunc(cohortQueries(c, rules), func(q query) bool { return q.countsPatients() && !hasRecordings(w, q.rule) })
	if q, ok := lastDayQuery(rules); ok && len(queries) == 0 {
		queries = append(queries, q)
	}
	period := recordingOf(filesource.Content{Period: filesource.FoundedPeriod(w, created)}).span
	for i := range queries {
		q := &queries[i]
		if !hasRecordings(w, q.rule) {
			continue
		}
		q.window, q.hasDefaultWindow = onGrain(period, q.grain()), q.isResearch()
		if !q.isResearch() && filesource.IsStudy(c.Policy, nil) { // a late file lies after the founding
			q.isOpen, q.window.To = true, record.Always
		}
	}
	return queries
}

// hasRecordings reports whether the gateways read files. A copy of the file need not list any patch, and
// the purpose then decides: a window that ends now would release a part of each recording.
func hasRecordings(w *config.Ward, r config.Rule) bool {
	patches := w.Patches()
	if len(patches) == 0 {
		return r.IsResearch()
	}
	return slices.ContainsFunc(patches, func(p config.Patch) bool { return !isLive(p) })
}
