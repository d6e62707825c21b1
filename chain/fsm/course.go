package fsm

import (
	"slices"

	"statnet/chain/record"
	"statnet/config"
	"statnet/stat"
)

// A course opens the committed states of named patients to the querier alone:
//
//	QUERY ─▶ answers, sealed to her one-time key ─▶ END with their list
//
// No sum is made, so there is no TALLY and no share, and it takes none of the key's openings. It
// counts as known from QUERY on: one verifier could hand her what a gateway has sealed.

// Course reports whether the question is one.
func (q *Query) Course() bool { return q.Record.Statistic == string(stat.Course) }

// course checks the window of a course and returns what it costs: one unit for each hour begun.
func (g grant) course(q *record.Query) (units int, err error) {
	epochs := (q.To - q.From) / record.WindowGrain
	switch {
	case q.Cohort != "":
		return 0, policy("P2", "a course is about named patients only")
	case epochs > stat.MaxCourse:
		return 0, policy("P0", "a course of %d h: at most %d", epochs/12, stat.MaxCourse/12)
	case g.Grain > config.DefaultGrain:
		return 0, policy("P4", "a course shows every 5 minutes, and the policy allows multiples of %s only", g.Grain)
	}
	return int((epochs + 11) / 12), nil
}

// fineThen refuses a course of a time of which only hours are kept.
func (s *State) fineThen(q *record.Query) error {
	if q.Statistic == string(stat.Course) && s.Grain(q.From) > record.WindowGrain {
		return policy("P4", "a course shows every 5 minutes, and what is more than %d days ago is kept by the hour", fineMS/dayMS)
	}
	return nil
}

// Links are the commitments that a course opens of a patient: the newest one before the window,
// the zero Link if there is none, and all in it, ascending. Of a chain that began again only the
// newest part counts.
func (s *State) Links(q *Query, patient record.Pseudonym) (out []Link) {
	b := s.boundIn(q.Record.Window(), q.Leaf, patient)
	for l := b.End; l.Epoch > b.Start.Epoch && l.First == b.End.First; l = s.Accepted(patient, l.Epoch, q.Leaf) {
		out = append(out, l)
	}
	out = append(out, b.Start)
	slices.Reverse(out)
	return out
}

// ChainOf lists commitments as an ANSWER names them.
func ChainOf(links []Link) (c record.Chain) {
	for _, l := range links {
		if l.Leaf != 0 {
			c = c.Add(uint32(l.Epoch), l.Commitment)
		}
	}
	return c
}

// checkChains holds the parts of a course to what was accepted.
func (s *State) checkChains(signer string, q *Query, a *record.Answer) error {
	for i, p := range a.Parts {
		if chain := ChainOf(s.Links(q, p.Patients[0])); p.Proof != chain.Digest() || p.ProofSize != uint64(len(chain)) {
			return refuse(Malformed, "ANSWER by %s: part %d opens other states than those of its time that were accepted", signer, i)
		}
	}
	return nil
}
