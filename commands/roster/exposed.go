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

// Whoever gets the right to ask about patients by name can subtract them from answers about a group
// that were given before. No rule can take these back, so officers hear whom that gives away:
//
//	ward of 5, told before  −  p-1 p-2 p-3, whom she may name from now on  =  p-4 and p-5

// givenAway has a line for each querier to whom a new policy would give somebody away.
func givenAway(s *fsm.State, now, next *config.Cluster) (out []string) {
	var h *disclosure.History
	for _, person := range next.Queriers {
		path := config.RoleQuerier + "/" + person.ID
		more := named(next, person.ID)
		known := map[record.Pseudonym]uint64{} // until when she could ever name them, in epochs
		for _, x := range s.Stays(path, record.Span{To: record.Always}) {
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
			h = told(s)
		}
		before := exposed(h, readerOf(path, person.ID, known, now, next))
		for _, id := range more {
			known[record.PseudonymOf(next.Name, id)] = record.Always
		}
		var alone []string
		after := exposed(h, readerOf(path, person.ID, known, now, next))
		for _, id := range patientIDs(next) {
			if p := record.PseudonymOf(next.Name, id); slices.Contains(after, p) && !slices.Contains(before, p) {
				alone = append(alone, id)
			}
		}
		if len(alone) > 0 {
			out = append(out, fmt.Sprintf("! GIVES AWAY %s: %s may name %s from now on, and can subtract them from answers about the group that were given before",
				strings.Join(alone, " "), person.ID, strings.Join(more, " ")))
		}
	}
	return out
}

// named lists about whom a querier may ask by name.
func named(c *config.Cluster, querier string) (out []string) {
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

// told returns the release history as if every patient had recorded all the time that a result took
// of her. The ledger alone says no more.
func told(s *fsm.State) *disclosure.History {
	h := disclosure.NewHistory()
	for _, q := range s.Told(0) {
		for _, w := range fsm.Windows(q.Record) {
			sum := disclosure.Sum{}
			for _, p := range q.In() {
				for _, x := range q.Record.Spans(p) {
					if x = x.Cut(w); !x.Empty() {
						sum[p] = append(sum[p], disclosure.Span{From: x.From / record.WindowGrain, To: x.To / record.WindowGrain})
					}
				}
			}
			h.Tell(q.Querier, sum, false)
		}
	}
	return h
}

// readerOf is a querier with the groups about which she may ask, or could until now.
func readerOf(path, id string, known map[record.Pseudonym]uint64, clusters ...*config.Cluster) disclosure.Reader {
	r := disclosure.Reader{Name: path, Knows: func(p record.Pseudonym) uint64 { return known[p] }}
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

// exposed lists the patients about whom a reader can work something out by what she knows by name.
func exposed(h *disclosure.History, r disclosure.Reader) (out []record.Pseudonym) {
	for _, a := range h.Audiences(r.Name, []disclosure.Reader{r})[1:] { // the first one knows nobody
		out = append(out, a.Exposed()...)
	}
	return out
}
