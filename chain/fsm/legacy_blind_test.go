package fsm_test

import (
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
)

// TestBlindWindow checks that one window covers all unproven results of version 5, and that it is
// no longer proposed once a result has covered them with all of their patients.
func TestBlindWindow(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{Protocol: 5})
	now := l.QueryRecord().To
	hours := func(from, to uint64) *record.Query {
		q := l.QueryRecord()
		q.From, q.To = now-from*3600, now-to*3600
		return q
	}
	l.Run(hours(9, 7))
	l.Run(hours(4, 2))
	l.Must(l.Verifiers[0], l.Roster(record.RosterBody{Kind: record.RosterProtocol, Rules: fsm.Version}))
	expect := func(when string, q *record.Query, want record.Span) {
		t.Helper()
		if got, restricts := l.State.BlindWindow(q); got != want || restricts == want.Empty() {
			t.Errorf("%s: got %v, %t; want %v", when, got, restricts, want)
		}
	}
	both := hours(9, 2).Window()
	expect("a window over one result", hours(3, 0), both)
	expect("a window between the results", hours(7, 4), record.Span{})

	id := l.Ask(hours(9, 2))
	l.Settle(id, l.Replies(id, l.Gateways[:2]...))
	l.Finish(id)
	expect("after a result that lacks a gateway", hours(3, 0), both)

	l.Run(hours(9, 3))
	expect("after a result that covers the first one", hours(3, 0), hours(4, 2).Window())
	l.Run(hours(9, 2))
	expect("after a result that covers both", hours(3, 0), record.Span{})
}
