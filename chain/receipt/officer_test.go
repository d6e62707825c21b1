package receipt_test

import (
	"testing"

	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// TestReceiptAfterAChangeOfOfficers checks that a policy is verified against the officers of its own
// leaf: one who came after GENESIS, and one whose key was revoked before the query.
func TestReceiptAfterAChangeOfOfficers(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{})
	change := func(b record.RosterBody) {
		b.Kind = record.RosterMembers
		l.Must("operator/op-1", l.Roster(b, "officer/dpo-2", "officer/dpo-3", "operator/op-1", "operator/op-2"))
	}
	change(record.RosterBody{Added: []record.Member{fsmtest.Member("officer/dpo-4")}})
	policy := l.Must("operator/op-1", l.Policy("version: 1\ncohorts: [{id: ward-a, patients: [p-0001, p-0002, p-0003, p-0004, p-0005, p-0006]}]\n"+
		"policy: [{querier: dr-a, statistics: [mean], signals: [rr], cohorts: [ward-a], min_cohort: 3, purpose: clinical}]\n", "officer/dpo-1", "officer/dpo-4"))
	change(record.RosterBody{Removed: []string{"officer/dpo-1"}})

	q := l.QueryRecord()
	q.PolicyLeaf = policy
	id := l.Ask(q)
	f := opened(l, id, honest(l, id))
	must.Equal(t, f.report().Query.Record.PolicyLeaf, policy)
}
