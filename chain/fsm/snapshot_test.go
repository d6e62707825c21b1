package fsm_test

import (
	"fmt"
	"io"
	"slices"
	"testing"

	"github.com/fxamacker/cbor/v2"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// fold applies the next leaves.
func fold(t *testing.T, s *fsm.State, leaves ...[]byte) {
	t.Helper()
	for _, leaf := range leaves {
		if err := step(s, s.Size(), leaf); err != nil {
			t.Fatalf("leaf %d: %v", s.Size(), err)
		}
	}
}

// stations returns a ledger with one query that was decrypted, one that other servers decrypted,
// and one that was not. A gateway left while the second was open.
func stations(t *testing.T, proofs bool) (l *fsmtest.Ledger, ids []record.Hash) {
	t.Helper()
	l = ledgerOf(t, fsmtest.Options{Proofs: proofs, Gateways: 4})
	id := l.Ask(l.QueryRecord())
	l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterMembers, Removed: l.Gateways[3:]}))
	first, _ := l.Run(l.QueryRecord())
	l.Must("verifier/v1", l.TallyRecord(id))
	second := *l.Query(id).LatestTally().TallyBody
	second.Attempt, second.Servers = record.AttemptReissue, []byte{2, 3}
	l.Must("verifier/v2", l.TallyOf(second))
	l.Finish(id)
	few := l.Ask(l.QueryRecord())
	l.Settle(few, l.Replies(few, l.Gateways[:2]...))
	l.Cut(20)
	return l, []record.Hash{first, id, few}
}

// TestRestoredAnywhere checks that a state restored at any leaf validates records, queries and
// answers like the original.
func TestRestoredAnywhere(t *testing.T) {
	for _, proofs := range []bool{false, true} {
		if level.Quick() && !proofs {
			continue
		}
		l, ids := stations(t, proofs)
		l.Ask(l.QueryRecord())
		folded := fsm.New(l.Cluster)
		for at := range l.Leaves {
			fold(t, folded, l.Leaves[at])
			snap, err := folded.Snapshot()
			must.OK(t, err)
			s, err := fsm.Restore(l.Cluster, snap, l.LeafAt)
			if err != nil || s.Digest() != folded.Digest() {
				t.Fatalf("restored at leaf %d: %v, or another state", at, err)
			}
			for _, id := range ids {
				was, _ := folded.Query(id)
				q, ok := s.Query(id)
				if !ok {
					continue
				}
				held, home := q.SegmentsAt(l.Gateways[3]), q.HomeServer(l.Gateways[3])
				if wasHeld := was.SegmentsAt(l.Gateways[3]); q.Participants() != was.Participants() || !slices.Equal(held, wasHeld) || (home != "") != (id == ids[1]) {
					t.Fatalf("restored at leaf %d: %d patients, %d of them of gw-4 for %q; want %d, %d", at, q.Participants(), len(held), home, was.Participants(), len(wasHeld))
				}
			}
			s.AssumeCheckpointed("") // signatures were checked above
			fold(t, s, l.Leaves[at+1:]...)
			if s.Digest() != l.State.Digest() {
				t.Fatalf("restored at leaf %d and gone on: another state", at)
			}
			if told := s.ReleasedQueries(0); len(told) != len(l.State.ReleasedQueries(0)) || !slices.Equal(told[0].IncludedPatients(), l.State.ReleasedQueries(0)[0].IncludedPatients()) {
				t.Fatalf("restored at leaf %d: %d answers were told, want %d, of the same patients", at, len(told), len(l.State.ReleasedQueries(0)))
			}
		}
		for _, bad := range [][]byte{nil, {0x82, 0x00, 0xa0}, []byte("state")} {
			if _, err := fsm.Restore(l.Cluster, bad, l.LeafAt); err == nil {
				t.Errorf("%x is restored", bad)
			}
		}
	}
}

// leavesOf returns the leaves in a query's receipt, as chain/receipt selects them.
func leavesOf(q *fsm.Query, key *fsm.Key) []uint64 {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat([]uint64{0}, key.Leaves, q.Leaves, q.Cuts, q.Basis, q.Policies))))
}

// receipt is a replay of the leaves that a receipt has.
func receipt(cluster *config.Cluster, ledger [][]byte, q *fsm.Query, key *fsm.Key, without ...uint64) (*fsm.State, error) {
	s := fsm.NewReplay(cluster)
	s.AssumeCheckpointed("gateway/none") // the ledger has checked signatures
	for _, i := range leavesOf(q, key) {
		if slices.Contains(without, i) {
			continue
		}
		if err := step(s, i, ledger[i]); err != nil {
			return s, fmt.Errorf("leaf %d: %w", i, err)
		}
	}
	return s, nil
}

// TestReplayOfAQuery checks that the leaves of a receipt reproduce the query's state.
func TestReplayOfAQuery(t *testing.T) {
	level.SkipIfQuick(t)
	for _, proofs := range []bool{false, true} {
		l, ids := stations(t, proofs)
		for _, id := range ids {
			q := l.Query(id)
			key, _ := l.State.Key(q.KeyGeneration)
			s, err := receipt(l.Cluster, l.Leaves, q, key)
			must.OK(t, err)
			got, _ := s.Query(id)
			a, errA := cbor.Marshal(got)
			b, errB := cbor.Marshal(q)
			if errA != nil || errB != nil || !slices.Equal(a, b) || got.Participants() != q.Participants() {
				t.Errorf("proofs %t, %s: the replay has %+v, the ledger %+v; %v, %v", proofs, q.Outcome, got, q, errA, errB)
			}
		}
	}
}

// TestReplayKeepsTheOrder checks that in a replay a TALLY or BATCH must still name an earlier leaf,
// and none before the last one present.
func TestReplayKeepsTheOrder(t *testing.T) {
	l, _ := stations(t, true)
	id := l.Ask(l.QueryRecord())
	tally, batch := l.TallyBody(id), record.BatchBody{Count: 1}
	s := fsm.NewReplay(l.Cluster)
	fold(t, s, l.Leaves...)
	index := s.Size() + 10
	for _, tt := range []struct {
		last uint64
		post func(before uint64) record.Payload
	}{
		{s.LastTally(), func(before uint64) record.Payload { tally.Newest = before; return l.TallyOf(tally) }},
		{s.LastBatch(), func(before uint64) record.Payload { batch.Previous = before; return l.BatchRecord(batch) }},
	} {
		for _, c := range []struct {
			before uint64
			want   fsm.Code
		}{{tt.last - 1, fsm.Stale}, {index, fsm.Stale}, {index - 1, ""}} { // the last one is missing, which is allowed
			p := tt.post(c.before)
			if err := step(s, index, l.Seal("verifier/v1", p)); code(err) != c.want {
				t.Errorf("%s at leaf %d after one at leaf %d, names leaf %d: %v, want %q", p.Type(), index, tt.last, c.before, err, c.want)
			}
		}
		index++
	}
}

// TestAClosedQueryLoadsItsPolicyOnDemand restores a state whose only query ran under an earlier policy.
func TestAClosedQueryLoadsItsPolicyOnDemand(t *testing.T) {
	w := movedWard(t, fsmtest.Options{})
	was := w.ask(fsmtest.Colleague, 0, 120)
	list := w.Replies(was.ID)
	w.Settle(was.ID, list)
	w.Finish(was.ID)
	w.Place("p-0003", "gw-3")
	snap, err := w.State.Snapshot()
	must.OK(t, err)

	q, _ := w.Restored().Query(was.ID)
	must.OK(t, q.LoadAnswers(list))
	must.Equal(t, q.AcceptedGateways(), w.Gateways)
	must.Equal(t, q.Segments(), was.Segments())

	s, err := fsm.Restore(w.Cluster, snap, func(index uint64) ([]byte, error) {
		if index == was.Record.PolicyLeaf {
			return nil, io.ErrUnexpectedEOF
		}
		return w.LeafAt(index)
	})
	must.OK(t, err)
	q, _ = s.Query(was.ID)
	must.Is(t, q.LoadAnswers(list), io.ErrUnexpectedEOF)
}
