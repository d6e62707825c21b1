package fsm_test

import (
	"maps"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
)

// TestShareFaults follows servers 1 and 2, which the test ledger names in every first TALLY.
func TestShareFaults(t *testing.T) {
	l := newLedger(t)
	tally := func() record.Hash {
		id := l.Ask(l.QueryRecord())
		l.Must("verifier/v1", l.TallyRecord(id))
		return id
	}
	check := func(when string, want map[byte]fsm.ShareFault) {
		t.Helper()
		for _, s := range []*fsm.State{l.State, l.Restored()} {
			got := s.ShareFaults()
			maps.DeleteFunc(got, func(_ byte, f fsm.ShareFault) bool { return f == fsm.ShareFault{} })
			if !maps.Equal(got, want) {
				t.Errorf("%s: faults = %v, want %v", when, got, want)
			}
		}
	}
	spoilt, concurrent := tally(), tally()
	check("while shares are awaited", nil)

	end := l.EndRecord(spoilt).Body
	end.Outcome, end.Shares = record.OutcomeShareInvalid, end.Shares[1:]
	rejected := l.Must("verifier/v1", l.EndOf(end))
	l.Must("verifier/v1", l.EndRecord(concurrent))
	check("after a valid share for an earlier TALLY", map[byte]fsm.ShareFault{2: {Rejected: rejected}})

	id := tally()
	second := *l.Query(id).LatestTally().TallyBody
	second.Attempt, second.Servers = record.AttemptReissue, []byte{2, 3}
	replaced := l.Must("verifier/v1", l.TallyOf(second))
	missing := l.Must("verifier/v1", l.EndOf(record.EndBody{QueryID: id, Tally: replaced, Outcome: record.OutcomeShareMissing}))
	check("after missing shares", map[byte]fsm.ShareFault{1: {Missed: replaced}, 2: {Rejected: rejected, Missed: missing}, 3: {Missed: missing}})

	l.Cut(oneDay)
	check("a day later", map[byte]fsm.ShareFault{2: {Rejected: rejected}})

	l.Must("verifier/v1", l.EndRecord(tally()))
	check("after a valid share for a later TALLY", nil)
}
