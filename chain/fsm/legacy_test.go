package fsm_test

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fxamacker/cbor/v2"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// olderLedger reads a ledger from testdata/older. Its queries of versions 1 to 4 ended with every
// outcome, and some were open at the upgrade to version 5.
func olderLedger(t *testing.T, name string) (cluster *config.Cluster, leaves [][]byte) {
	t.Helper()
	f, err := os.Open(filepath.Join("testdata/older", name+".cbor.gz"))
	must.OK(t, err)
	defer f.Close()
	z, err := gzip.NewReader(f)
	must.OK(t, err)
	var l struct {
		Cluster []byte
		Leaves  [][]byte
	}
	must.OK(t, cbor.NewDecoder(z).Decode(&l))
	cluster, err = config.ParseCluster("cluster.yaml", l.Cluster)
	must.OK(t, err)
	return cluster, l.Leaves
}

// TestOlderLedgers checks that legacy queries and keys have the effects recorded by the last build
// that validated them.
func TestOlderLedgers(t *testing.T) {
	files, err := filepath.Glob("testdata/older/*.txt")
	if err != nil || len(files) != 6 {
		t.Fatalf("%d ledgers, %v", len(files), err)
	}
	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".txt")
		t.Run(name, func(t *testing.T) {
			if name != "rules-1" && name != "rules-4-proofs" { // the oldest and the newest
				level.SkipIfQuick(t)
			}
			want := testkit.Read(t, file)
			cluster, leaves := olderLedger(t, name)
			l := fsmtest.Continue(t, cluster, leaves)
			if got := effects(l.State); got != string(want) {
				t.Errorf("got\n%swant\n%s", got, want)
			}
			t.Run("receipts", func(t *testing.T) { checkReceipts(t, l, name == "rules-1-proofs") })
			if name != "rules-4-proofs" { // whose commitments are beside the ledger
				repeatOlder(t, l)
			}
		})
	}
}

// TestOlderQueriesWereAllowed checks that legacy queries are not held to the hourly grain beyond
// 90 days, which versions 1 to 3 did not have.
func TestOlderQueriesWereAllowed(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{Protocol: 3})
	r := l.QueryRecord()
	r.To = (r.To-100*oneDay/1000)/3600*3600 + 300
	r.From = r.To - 3600
	if q := l.Query(l.Ask(r)); q.Participants() != 0 || len(q.Asked) != 3 {
		t.Errorf("%d patients in the sum, %d gateways asked; want none and 3", q.Participants(), len(q.Asked))
	}
	refused(t, newLedger(t), "querier/dr-a", r, fsm.PolicyRule, "P4")
}

// TestOlderVotesOnAKeyShare checks that each verifier's vote counts once, because a single one
// could have written the last leaves of a legacy ledger.
func TestOlderVotesOnAKeyShare(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Protocol: 3, Proofs: true})
	l.KeygenUntil(1, record.RoundConfirm+1)
	var valid []record.VerdictRun
	for _, r := range record.Runs(pending(l)) {
		valid = append(valid, record.VerdictRun{First: r.First, Count: r.Count, Code: record.CodeValid})
	}
	for i, by := range []string{"verifier/v1", "verifier/v1", "verifier/v1", "verifier/v2", "verifier/v4"} {
		l.Must(by, &record.Verdict{Phase: record.PhaseSetup, Version: "zk/1", Items: valid, Batch: uint64(i + 1)})
		if _, active := l.State.CurrentKey(); active != (i == 4) {
			t.Errorf("after %d votes, the last by %s, the key is active: %t", i+1, by, active)
		}
	}
}

// effects describes the effects of a ledger's queries and keys on later ones.
func effects(s *fsm.State) string {
	var b bytes.Buffer
	for leaf := range s.Size() {
		q := s.AtLeaf(leaf)
		if q == nil {
			continue
		}
		fmt.Fprintf(&b, "question of leaf %d: %s, ends at leaf %d\n", leaf, q.Outcome, q.CloseLeaf) // as earlier releases wrote it
		if !q.Released() {
			fmt.Fprintln(&b, "\tits answer counts as unknown")
			continue
		}
		fmt.Fprintf(&b, "\tits answer counts as known: %d patients", q.Participants())
		for _, p := range q.IncludedPatients() {
			fmt.Fprintf(&b, " %x", p[:3])
		}
		if cells := q.CellPatients(); cells != nil {
			fmt.Fprintf(&b, ", by cell %d", cells)
		}
		fmt.Fprintln(&b)
	}
	for g := uint64(1); ; g++ {
		k, ok := s.Key(g)
		if !ok {
			return b.String()
		}
		fmt.Fprintf(&b, "key generation %d: status %d, active at leaf %d, %d openings\n", g, k.Status, k.ActiveLeaf, k.Reserved)
	}
}

// checkReceipts checks that the leaves of a receipt reproduce the ledger's state of a query. With
// missing, it also drops each leaf in turn and expects a refusal if that leaf matters.
func checkReceipts(t *testing.T, l *fsmtest.Ledger, missing bool) {
	key, _ := l.State.Key(1)
	for leaf := range l.State.Size() {
		q := l.State.AtLeaf(leaf)
		if q == nil {
			continue
		}
		s, err := receipt(l.Cluster, l.Leaves, q, key)
		if err != nil {
			t.Fatalf("query of leaf %d: %v", leaf, err)
		}
		if !q.Outcome.Opened() {
			continue
		}
		got, _ := s.Query(q.ID)
		r, count := checkSum(t, l, got)
		if got.Outcome != q.Outcome || got.CloseLeaf != q.CloseLeaf || got.Participants() != r.Participants || !slices.Equal(got.Excluded(), r.Excluded) ||
			got.LatestTally().Leaf != r.Aggregate || len(got.Ending.Shares) != len(r.KeySwitches) || len(q.Answers) != 0 {
			t.Errorf("query of leaf %d: %s, %d patients without %v; want %s, %d without %v", leaf, got.Outcome, got.Participants(), got.Excluded(), q.Outcome, r.Participants, r.Excluded)
		}
		if !missing {
			continue
		}
		for _, i := range append(slices.Clone(key.Leaves), q.Leaves[1:]...) {
			if _, err := receipt(l.Cluster, l.Leaves, q, key, i); (err != nil) != (i < q.Leaf || slices.Contains(count, i)) {
				e, _ := record.Decode(l.Leaves[i])
				t.Errorf("query of leaf %d without leaf %d, %s by %s: %v", leaf, i, e.Type, e.Signer, err)
			}
		}
	}
}

// checkSum checks that a legacy sum adds its ciphertexts in ledger order. It returns the query's
// RESULT and the leaves on which the result depends.
func checkSum(t *testing.T, l *fsmtest.Ledger, q *fsm.Query) (r *record.Result, count []uint64) {
	var want []record.Hash
	for _, i := range q.Leaves {
		switch e, _ := record.Decode(l.Leaves[i]); p := e.Payload.(type) {
		case *record.Answer:
			if count = append(count, i); slices.Contains(q.AcceptedGateways(), e.Signer) {
				want = append(want, p.Ciphertexts()...)
			}
		case *record.Result:
			r, count = p, append(append(count, i, p.Aggregate), p.KeySwitches...)
		}
	}
	if got := q.AcceptedCiphertexts(); !slices.Equal(got, want) {
		t.Errorf("query of leaf %d: the sum adds %x, want %x", q.Leaf, got, want)
	}
	return r, count
}

// repeatOlder repeats the first query of a legacy ledger.
func repeatOlder(t *testing.T, l *fsmtest.Ledger) {
	t.Helper()
	first := l.State.AtLeaf(uint64(slices.IndexFunc(l.Leaves, func(leaf []byte) bool {
		e, err := record.Decode(leaf)
		return err == nil && e.Type == record.TypeQuery
	})))
	l.Cut(1000)
	r := l.QueryRecord()
	r.From, r.To = first.Record.From, first.Record.To
	id := l.Ask(r)
	l.Settle(id, l.Replies(id))
	if q := l.Query(id); q.Phase != fsm.Switch {
		t.Errorf("the same patients once more: %s, %s", q.Phase, q.Outcome)
	}
}
