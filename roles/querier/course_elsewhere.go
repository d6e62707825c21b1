package querier

import (
	"maps"
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/report"
	"statnet/stat"
)

// addElsewhere marks in each course the parts of the window in which an earlier gateway held the
// patient. Only the gateway that holds the patient when the query is registered answers it.
func (q *Querier) addElsewhere(query *fsm.Query, courses []stat.PatientCourse) error {
	var history fsm.History
	q.Ledger.View(func(s *fsm.State) { history = s.History() })
	all, err := history.Holdings(q.Ledger.Leaf, unixTime(query.Record.From))
	for i := range courses {
		for _, p := range periodsElsewhere(all[courses[i].Patient], courses[i].Gateway, query) {
			courses[i].AddElsewhere(p)
		}
	}
	return err
}

// periodsElsewhere returns the periods of the window whose data the answering gateway cannot give. With
// proofs that includes its own periods before another gateway's, because the patient's chain of
// commitments begins again after a move.
func periodsElsewhere(holdings []fsm.Holding, gateway string, query *fsm.Query) (out []stat.Elsewhere) {
	from, to := unixTime(query.Record.From).UTC(), unixTime(query.Record.To).UTC()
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

// move names a patient who changed gateway, and an earlier gateway that a query does not ask.
type move struct{ patient, from string }

// movesOf returns the moves of patients that put a part of a query's window out of its reach. They
// only serve explanations, so it returns none if the ledger's history cannot be read.
func (q *Querier) movesOf(rec *record.Query, patients []record.Pseudonym) (out []move) {
	var history fsm.History
	q.Ledger.View(func(s *fsm.State) { history = s.History() })
	from, to := unixTime(rec.From), unixTime(rec.To)
	all, err := history.Holdings(q.Ledger.Leaf, from)
	if err != nil {
		q.Log.Debug("cannot read the patients' earlier gateways", "err", err)
	}
	for _, id := range slices.Sorted(maps.Keys(all)) {
		if !slices.Contains(patients, record.PseudonymOf(q.Cluster.Name, id)) {
			continue
		}
		held := slices.DeleteFunc(all[id], func(h fsm.Holding) bool { return h.Leaf > rec.PolicyLeaf })
		for _, h := range held {
			m := move{id, h.Gateway}
			if h.Gateway != held[len(held)-1].Gateway && h.From.Before(to) && h.To.After(from) && !slices.Contains(out, m) {
				out = append(out, m)
			}
		}
	}
	return out
}

// describeMoves says where the recordings are that a query cannot read.
func describeMoves(moves []move) string {
	var parts []string
	for _, m := range moves {
		parts = append(parts, m.patient+" was on "+m.from)
	}
	return "at that time " + report.ListNames(parts) + ", and a query cannot read what was recorded before a move"
}
