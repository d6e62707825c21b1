package roster

import (
	"fmt"
	"slices"
	"sync"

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
// present or former patient.
func disclosureWarnings(s *fsm.State, next *config.Cluster) (out []string) {
	released := sync.OnceValue(func() []*fsm.Query { return s.ReleasedQueries(0) })
	for _, person := range next.Queriers {
		known := s.NamedUntil(config.RoleQuerier + "/" + person.ID)
		more := slices.DeleteFunc(namedPatients(next, person.ID), func(id string) bool { return known[record.PseudonymOf(next.Name, id)] == record.Always })
		if len(more) == 0 {
			continue
		}
		history := releaseHistory(released(), timeOfResults(released(), next.Name, more))
		readers := []disclosure.Reader{readerOf(s, person.ID, next), pastReaderOf(s, person.ID, released())}
		before := idsOf(s, exposedPatients(history, readers, known))
		for _, id := range more {
			known[record.PseudonymOf(next.Name, id)] = record.Always
		}
		alone := idsOf(s, exposedPatients(history, readers, known))
		if len(common(before, more)) == 0 { // otherwise a group that was exposed already becomes smaller
			alone = without(alone, before)
		}
		if len(alone) > 0 {
			out = append(out, fmt.Sprintf("! DISCLOSES %s: %s may name %s from now on, and can subtract them from earlier cohort results",
				joinNames(alone), person.ID, joinNames(more)))
		}
	}
	return out
}

// idsOf returns the ids of present and former patients, sorted.
func idsOf(s *fsm.State, patients []record.Pseudonym) (out []string) {
	for _, p := range patients {
		id, _ := s.PatientID(p) // every member of a cohort has had a stay
		out = append(out, id)
	}
	slices.Sort(out)
	return slices.Compact(out)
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

// timeOfResults returns the time from the first to the last released window about any of some patients.
// A right to name them reveals nothing about other times.
func timeOfResults(released []*fsm.Query, cluster string, ids []string) record.Span {
	named := map[record.Pseudonym]bool{}
	for _, id := range ids {
		named[record.PseudonymOf(cluster, id)] = true
	}
	all := record.Span{From: record.Always}
	for _, q := range released {
		if slices.ContainsFunc(q.Patients, func(p record.Pseudonym) bool { return named[p] }) {
			all = record.Span{From: min(all.From, q.Record.From), To: max(all.To, q.Record.To)}
		}
	}
	return all
}

// releaseHistory returns the history of the released results that overlap a span of time. It assumes that
// every patient recorded throughout a result's window, because the ledger state does not hold the actual times.
func releaseHistory(released []*fsm.Query, during record.Span) *disclosure.History {
	h := disclosure.NewHistory()
	for _, q := range released {
		if q.Record.Window().Intersect(during).Empty() {
			continue
		}
		summed := q.SummedSpans()
		for _, w := range fsm.Windows(q.Record) {
			sum := disclosure.Sum{}
			for p, spans := range summed {
				for _, x := range spans {
					if x = x.Intersect(w); !x.Empty() {
						sum.Add(p, disclosure.Span{From: x.From / record.WindowGrain, To: x.To / record.WindowGrain})
					}
				}
			}
			h.AddResult(q.Querier, sum, false)
		}
	}
	return h
}

// readerOf describes a querier to disclosure control, with the present and former members of the
// cohorts that it may query now or under next.
func readerOf(s *fsm.State, id string, next *config.Cluster) disclosure.Reader {
	r := disclosure.Reader{Name: config.RoleQuerier + "/" + id}
	for _, c := range []*config.Cluster{s.Cluster(), next} {
		for _, rule := range c.Rules(id) {
			for _, name := range rule.Cohorts {
				cohort, _ := c.Cohort(name)
				members := s.Members(name)
				for _, p := range cohort.Patients {
					members = append(members, record.PseudonymOf(c.Name, p))
				}
				r.Cohorts, r.K = append(r.Cohorts, record.SortPseudonyms(members)), max(r.K, rule.MinCohort)
			}
		}
	}
	return r
}

// pastReaderOf describes a querier by the cohorts about which it has received results. It keeps those
// results when it loses the right to a cohort, or when the cohort is removed with its last patient.
func pastReaderOf(s *fsm.State, id string, released []*fsm.Query) disclosure.Reader {
	r, seen := disclosure.Reader{Name: config.RoleQuerier + "/" + id}, map[string]bool{}
	for _, q := range released {
		if q.Querier != r.Name {
			continue
		}
		if r.K = max(r.K, int(q.Apart)); !seen[q.Record.Cohort] {
			r.Cohorts, seen[q.Record.Cohort] = append(r.Cohorts, s.Members(q.Record.Cohort)), true
		}
	}
	return r
}

// exposedPatients lists the patients whom any of the readers can isolate by subtracting the data that it
// knows by name. known is as [fsm.State.NamedUntil] returns it.
func exposedPatients(h *disclosure.History, readers []disclosure.Reader, known map[record.Pseudonym]uint64) (out []record.Pseudonym) {
	for _, r := range readers {
		if len(r.Cohorts) == 0 { // no minimum cohort size applies to it
			continue
		}
		r.KnownBefore = disclosure.KnownBefore(known)
		for _, a := range h.Audiences(r.Name, []disclosure.Reader{r})[1:] { // the first audience knows no patient by name
			out = append(out, a.Exposed()...)
		}
	}
	return out
}
