package fsm

import (
	"slices"

	"statnet/chain/record"
	"statnet/config"
	"statnet/stat"
)

// A patient trend opens the commitments of named patients to the querier alone:
//
//	QUERY ─▶ answers, encrypted to the querier's one-time key ─▶ END with their list
//
// It has no sum, so it needs no TALLY and no threshold decryption, and does not count towards
// [MaxDecryptions]. It counts as released from QUERY on, because a single verifier could pass the
// encrypted answers to the querier.

// Trend reports whether the query asks for a patient trend.
func (q *Query) Trend() bool { return q.Record.Statistic == string(stat.Trend) }

// trendCost validates a trend and returns its cost in budget units: one for each started hour.
func (g grant) trendCost(q *record.Query) (units int, err error) {
	epochs := (q.To - q.From) / record.WindowGrain
	switch {
	case q.Cohort != "":
		return 0, refuseByPolicy("P2", "a trend is about named patients only")
	case epochs > stat.MaxTrend:
		return 0, refuseByPolicy("P0", "a trend of %d h: at most %d", epochs/12, stat.MaxTrend/12)
	case g.Grain > config.DefaultGrain:
		return 0, refuseByPolicy("P4", "a trend shows every 5 minutes, and the policy allows multiples of %s only", g.Grain)
	}
	return int((epochs + 11) / 12), nil
}

// checkTrendAge refuses a trend of a period for which gateways store only hourly sums.
func (s *State) checkTrendAge(q *record.Query) error {
	if q.Statistic == string(stat.Trend) && s.Grain(q.From) > record.WindowGrain {
		return refuseByPolicy("P4", "a trend shows every 5 minutes, and sums older than %d days are kept by the hour", fineRetentionMS/dayMS)
	}
	return nil
}

// Links returns the commitments that a trend opens for a bound, ascending. The first is its Start, and
// the others lie in its span.
func (s *State) Links(q *Query, b Bound) (out []Link) {
	chain := s.ChainOfSpan(q, b.Patient, b.Span)
	for l := b.End; l.Epoch > b.Start.Epoch && l.First == b.End.First; l = s.linkBefore(chain, l.Epoch*record.WindowGrain, q.Leaf) {
		out = append(out, l)
	}
	out = append(out, b.Start)
	slices.Reverse(out)
	return out
}

// ChainOf encodes commitments in the form whose digest an ANSWER names.
func ChainOf(links []Link) (c record.Chain) {
	for _, l := range links {
		if l.Leaf != 0 {
			c = c.Add(uint32(l.Epoch), l.Commitment)
		}
	}
	return c
}

// checkChains checks that each part of a trend names the accepted commitments of its bound.
func (s *State) checkChains(signer string, q *Query, a *record.Answer, bounds []Bound) error {
	for i, p := range a.Parts {
		if chain := ChainOf(s.Links(q, bounds[i])); p.Proof != chain.Digest() || p.ProofSize != uint64(len(chain)) {
			return refuse(Malformed, "ANSWER by %s: part %d does not open the accepted commitments of the window", signer, i)
		}
	}
	return nil
}
