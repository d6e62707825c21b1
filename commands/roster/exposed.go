package roster

import (
	"fmt"
	"slices"
	"strings"

	"statnet/chain/disclosure"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
)

// A querier who gains the right to query patients by name can subtract them from cohort results
// that were released earlier. This differencing attack cannot be prevented afterwards, so the
// preview warns the officers about the patients it would disclose:
//
//	released sum of p-1 … p-5  −  newly named p-1 p-2 p-3  =  p-4 and p-5

// disclosureWarnings returns a warning for each querier to whom the policy of next would disclose a
// patient.
func disclosureWarnings(s *fsm.State, now, next *config.Cluster) (out []string) {
	var h *disclosure.History
	for _, person := range next.Queriers {
		path := config.RoleQuerier + "/" + person.ID
		more := namedPatients(next, person.ID)
		known := map[record.Pseudonym]uint64{} // the epoch until which the querier has ever had access by name
		for _, x := range s.Memberships(path, record.Span{To: record.Always}) {
			known[x.Patient] = max(known[x.Patient], x.To/record.WindowGrain)
			if x.To == record.Always {
				known[x.Patient] = record.Always
			}
		}
		more = slices.DeleteFunc(more, func(id string) bool { return known[record.PseudonymOf(next.Name, id)] == record.Always })
		if len(more) == 0 {
			continue
		}
		if h == nil {
			h = releaseHistory(s)
		}
		before := exposedPatients(h, readerOf(path, person.ID, known, now, next))
		for _, id := range more {
			known[record.PseudonymOf(next.Name, id)] = record.Always
		}
		var alone []string
		after := exposedPatients(h, readerOf(path, person.ID, known, now, next))
		for _, id := range patientIDs(next) {
			if p := record.PseudonymOf(next.Name, id); slices.Contains(after, p) && !slices.Contains(before, p) {
				alone = append(alone, id)
			}
		}
		if len(alone) > 0 {
			out = append(out, fmt.Sprintf("! DISCLOSES %s: %s may name %s from now on, and can subtract them from earlier cohort results",
				strings.Join(alone, " "), person.ID, strings.Join(more, " ")))
		}
	}
	return out
}

// namedPatients lists the patients that a querier may query by name.
func namedPatients(c *config.Cluster, querier string) (out []string) {
	for _, r := range c.Rules(querier) {
		if r.Purpose != "research" {
			out = append(out, r.Patients...)
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

func patientIDs(c *config.Cluster) (out []string) {
	for _, g := range c.Gateways {
		out = append(out, g.Patients...)
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// releaseHistory returns the release history, assuming that every patient recorded throughout the
// time that a result covers. The ledger state does not hold the actual recording times.
func releaseHistory(s *fsm.State) *disclosure.History {
	h := disclosure.NewHistory()
	for _, q := range s.ReleasedQueries(0) {
		for _, w := range fsm.Windows(q.Record) {
			sum := disclosure.Sum{}
			for _, p := range q.IncludedPatients() {
				for _, x := range q.Record.Spans(p) {
					if x = x.Intersect(w); !x.Empty() {
						sum[p] = append(sum[p], disclosure.Span{From: x.From / record.WindowGrain, To: x.To / record.WindowGrain})
					}
				}
			}
			h.AddResult(q.Querier, sum, false)
		}
	}
	return h
}

// readerOf describes a querier to disclosure control, with the cohorts that it may query in any of
// the clusters.
func readerOf(path, id string, known map[record.Pseudonym]uint64, clusters ...*config.Cluster) disclosure.Reader {
	r := disclosure.Reader{Name: path, KnownBefore: func(p record.Pseudonym) uint64 { return known[p] }}
	for _, c := range clusters {
		for _, rule := range c.Rules(id) {
			for _, name := range rule.Cohorts {
				cohort, _ := c.Cohort(name)
				var patients []record.Pseudonym
				for _, p := range cohort.Patients {
					patients = append(patients, record.PseudonymOf(c.Name, p))
				}
				r.Cohorts, r.K = append(r.Cohorts, patients), max(r.K, rule.MinCohort)
			}
		}
	}
	return r
}

// exposedPatients lists the patients whom a reader can isolate by subtracting the data that it
// knows by name.
func exposedPatients(h *disclosure.History, r disclosure.Reader) (out []record.Pseudonym) {
	for _, a := range h.Audiences(r.Name, []disclosure.Reader{r})[1:] { // the first audience knows no patient by name
		out = append(out, a.Exposed()...)
	}
	return out
}
