package receipt_test

import (
	"fmt"
	"strings"
	"testing"

	"statnet/chain/record"
	"statnet/crypto/pki"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// TestReceiptOfAWardThatChanged checks that a receipt holds the earlier POLICYs that determine the
// cohort during the window.
func TestReceiptOfAWardThatChanged(t *testing.T) {
	level.SkipIfQuick(t)
	l := fsmtest.Keyed(t, fsmtest.Options{})
	for _, ward := range []string{"p-0001, p-0002, p-0003, p-0004", "p-0002, p-0003, p-0004, p-0005", "p-0003, p-0004, p-0005, p-0006"} {
		l.Must("operator/op-1", l.Policy(fmt.Sprintf("version: 1\ncohorts: [{id: ward-a, patients: [%s]}]\npolicy: [{querier: dr-a, statistics: [mean], signals: [rr], cohorts: [ward-a], min_cohort: 3, purpose: clinical}]\n", ward)))
		l.Cut(1800_000)
	}
	r := l.QueryRecord()
	r.PolicyLeaf = l.State.Policy().Leaf
	r.Without = []record.Gap{{Patient: record.PseudonymOf(l.Cluster.Name, "p-0002"), From: r.From, To: r.From + 600}}
	id := l.Ask(r)
	f := opened(l, id, honest(l, id))
	rep := f.report()
	if q := rep.Query; q.Participants() != 5 || len(q.Policies) != 1 || len(q.Record.Spans(r.Without[0].Patient)) != 1 {
		t.Errorf("%d participants by %d earlier policies, want 5 by 1", q.Participants(), len(q.Policies))
	}
	everyRecordCounts(t, f.receipt, f.policy, onlyCuts)
}

// TestReceiptOfADoctorWhoCameLater checks that the receipt is verified under the key that signed
// the query, whatever GENESIS says about the querier.
func TestReceiptOfADoctorWhoCameLater(t *testing.T) {
	level.SkipIfQuick(t)
	for _, path := range []string{"querier/dr-c", "querier/dr-a"} { // a newcomer, and one with a new key
		l := fsmtest.Keyed(t, fsmtest.Options{})
		key, err := pki.GenerateKey(path)
		must.OK(t, err)
		change := record.RosterBody{Kind: record.RosterMembers, Added: []record.Member{{Path: path, Key: [32]byte(key.Public())}}}
		if l.State.IsMember(path) {
			change.Removed = []string{path}
		}
		l.Must("operator/op-1", l.Roster(change))
		l.Must("operator/op-1", l.Policy("version: 1\ncohorts: [{id: ward-a, patients: [p-0001, p-0002, p-0003, p-0004, p-0005, p-0006]}]\n"+
			"policy: [{querier: "+strings.TrimPrefix(path, "querier/")+", statistics: [mean], signals: [rr], cohorts: [ward-a], min_cohort: 3, purpose: clinical}]\n"))
		q := l.QueryRecord()
		q.PolicyLeaf = l.State.Policy().Leaf
		id := orFatal(l.Apply(orFatal(record.Seal(l.State.Origin(), key, q))(t)))(t).Query
		l.Cut(20)
		f := opened(l, id, honest(l, id))
		r := f.receipt // signed with the key that GENESIS has for dr-a
		if _, err := f.verify(r); checkOf(err) != "signature" {
			t.Errorf("%s, signed with a key of GENESIS: %v, want it refused", path, err)
		}
		must.OK(t, r.Sign(f.policy.Origin, key))
		if _, err := f.verify(r); err != nil {
			t.Errorf("%s, signed with her key: %v", path, err)
		}
	}
}
