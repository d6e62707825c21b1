package querier

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"statnet/chain/fsm"
	"statnet/stat"
)

// addElsewhere marks in each course the parts of the window in which an earlier gateway held the
// patient. Only the gateway that holds her when the query is registered answers it.
func (q *Querier) addElsewhere(query *fsm.Query, courses []stat.PatientCourse) error {
	var history fsm.History
	q.Ledger.View(func(s *fsm.State) { history = s.History() })
	all, err := history.Holdings(q.Ledger.Leaf, second(query.Record.From))
	for i := range courses {
		for _, p := range elsewhere(all[courses[i].Patient], courses[i].Gateway, query) {
			courses[i].AddElsewhere(p)
		}
	}
	return err
}

// elsewhere returns the periods of the window whose data the answering gateway cannot give. With
// proofs that includes its own periods before another gateway's, because the patient's chain of
// commitments begins again after a move.
func elsewhere(holdings []fsm.Holding, gateway string, query *fsm.Query) (out []stat.Elsewhere) {
	from, to := second(query.Record.From).UTC(), second(query.Record.To).UTC()
	chainBroken := false
	for _, h := range slices.Backward(holdings) {
		if h.Leaf > query.Leaf || h.Gateway == gateway && !chainBroken {
			continue
		}
		chainBroken = query.Proven()
		p := stat.Elsewhere{Gateway: h.Gateway, From: h.From, To: h.To, BeganEarlier: !h.From.After(from)}
		if p.BeganEarlier {
			p.From = from
		}
		if p.To.IsZero() || p.To.After(to) {
			p.To = to
		}
		if n := len(out); n > 0 && out[n-1].Gateway == p.Gateway && out[n-1].From.Equal(p.To) { // the gateway got a new key
			out[n-1].From, out[n-1].BeganEarlier = p.From, p.BeganEarlier
		} else if p.From.Before(p.To) {
			out = append(out, p)
		}
	}
	slices.Reverse(out)
	return out
}

// describeElsewhere says where a patient's earlier data is; empty if the window has none.
func describeElsewhere(c stat.PatientCourse, window time.Duration) string {
	if len(c.Elsewhere) == 0 {
		return ""
	}
	return "Earlier data is " + listElsewhere(c, window) + ", and not in this result"
}

func listElsewhere(c stat.PatientCourse, window time.Duration) string {
	clock := Clock(window)
	var parts []string
	for _, p := range c.Elsewhere {
		period := "from " + clock(p.From) + " to " + clock(p.To)
		if p.BeganEarlier {
			period = "until " + clock(p.To)
		}
		parts = append(parts, fmt.Sprintf("on gateway %s (%s)", p.Gateway, period))
	}
	return strings.Join(parts, " and ")
}

// elsewhereInAll is describeElsewhere for several patients.
func elsewhereInAll(all []stat.PatientCourse, window time.Duration) string {
	var parts []string
	for _, c := range all {
		if len(c.Elsewhere) > 0 {
			parts = append(parts, "of "+c.Patient+" "+listElsewhere(c, window))
		}
	}
	if parts == nil {
		return ""
	}
	return "Not in this result: earlier data " + listed(parts)
}

// timeElsewhere returns how much of the window the patient was on earlier gateways.
func timeElsewhere(c stat.PatientCourse) (d time.Duration) {
	for _, p := range c.Elsewhere {
		d += p.To.Sub(p.From)
	}
	return d
}
