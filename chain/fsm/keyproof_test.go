package fsm_test

import (
	"crypto/sha256"
	"reflect"
	"slices"
	"strings"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
)

// keyShares returns a ledger whose key generation has all its key shares, and their leaf indexes.
func keyShares(t *testing.T) (l *fsmtest.Ledger, leaves []uint64) {
	t.Helper()
	l = fsmtest.New(t, fsmtest.Options{Proofs: true})
	l.KeygenUntil(1, record.RoundConfirm)
	return l, pending(l)
}

// pending returns the leaf indexes of the key shares that await a BATCH.
func pending(l *fsmtest.Ledger) (leaves []uint64) {
	_, shares := l.State.PendingKeys()
	for _, s := range shares {
		leaves = append(leaves, s.Leaf)
	}
	return leaves
}

// judge returns a BATCH that gives the same verdict code to several key shares.
func judge(l *fsmtest.Ledger, code record.Code, leaves ...uint64) *record.Batch {
	b := record.BatchBody{Previous: l.State.LastBatch(), List: sha256.Sum256(nil)}
	for _, leaf := range leaves {
		b.Keys = append(b.Keys, record.KeyDecision{Leaf: leaf, Code: code})
	}
	return l.BatchRecord(b)
}

// TestKeyNeedsProofs checks that a key is activated once every share is confirmed and its proof
// accepted, in either order, and that a rejected share aborts the generation.
func TestKeyNeedsProofs(t *testing.T) {
	t.Run("no proof", func(t *testing.T) {
		l := fsmtest.New(t, fsmtest.Options{Proofs: true})
		l.KeygenUntil(1, record.RoundKey)
		r := l.KeygenRound(1, record.RoundKey)[0]
		k := *r.Record.(*record.KeyGen)
		k.Proof, k.ProofSize = record.Hash{}, 0
		refused(t, l, r.Path, &k, fsm.Malformed, "")
		k.Proof, k.ProofSize = record.Hash{1}, record.EpochProofSize
		refused(t, l, r.Path, &k, fsm.Malformed, "")
	})
	t.Run("a BATCH comes last", func(t *testing.T) {
		l, leaves := keyShares(t)
		l.Must("verifier/v1", judge(l, record.CodeValid, leaves[0], leaves[2]))
		l.MustAll(l.KeygenRound(1, record.RoundConfirm))
		if _, ok := l.State.CurrentKey(); ok || !slices.Equal(pending(l), leaves[1:2]) {
			t.Fatalf("active: %t, leaves %v wait; want leaf %d to wait", ok, pending(l), leaves[1])
		}
		last := l.Must("verifier/v2", judge(l, record.CodeValid, leaves[1]))
		if k, ok := l.State.CurrentKey(); !ok || k.ActiveLeaf != last || len(pending(l)) != 0 {
			t.Errorf("key = %+v, want active at the last BATCH, of leaf %d", k, last)
		}
	})
	t.Run("CONFIRMs come last", func(t *testing.T) {
		l, leaves := keyShares(t)
		l.Must("verifier/v1", judge(l, record.CodeValid, leaves...))
		if _, ok := l.State.CurrentKey(); ok {
			t.Fatal("key is active without CONFIRMs")
		}
		l.MustAll(l.KeygenRound(1, record.RoundConfirm))
		if k, ok := l.State.CurrentKey(); !ok || k.ActiveLeaf != l.State.Size()-1 {
			t.Errorf("key = %+v, want active at the last CONFIRM", k)
		}
	})
	t.Run("a share is rejected", func(t *testing.T) {
		l, leaves := keyShares(t)
		b := judge(l, record.CodeValid, leaves...)
		b.Body.Keys[1].Code = record.CodeInvalid
		l.Must("verifier/v1", l.BatchRecord(b.Body))
		k, _ := l.State.Key(1)
		if k.Status != fsm.KeyAborted || !strings.Contains(k.Reason, "proof_invalid") || len(pending(l)) != 0 {
			t.Errorf("key is %d, %q, leaves %v wait; want it aborted for an invalid proof, and none", k.Status, k.Reason, pending(l))
		}
		r := l.KeygenRound(1, record.RoundConfirm)[0]
		refused(t, l, r.Path, r.Record, fsm.Late, "")
		if next, ok := l.State.NextKeyGeneration(); next != 2 || !ok {
			t.Errorf("next key generation %d, may begin: %t; want 2, now", next, ok)
		}
	})
}

// TestJudgedKeyRefusals checks that a BATCH may decide only on pending key shares.
func TestJudgedKeyRefusals(t *testing.T) {
	l, leaves := keyShares(t)
	stale := func(name string, leaves ...uint64) {
		t.Helper()
		t.Run(name, func(t *testing.T) { refused(t, l, "verifier/v1", judge(l, record.CodeValid, leaves...), fsm.Stale, "") })
	}
	stale("a leaf that is no key share", l.State.LastCut())
	stale("a leaf to come", l.State.Size())
	stale("one that waits, and one that does not", leaves[0], leaves[2]+1)
	l.Must("verifier/v1", judge(l, record.CodeValid, leaves[0]))
	stale("accepted before", leaves[0], leaves[1])
	l.Must("server/s2", &record.KeyGen{Epoch: 1, Round: record.RoundComplaint, Set: 3})
	stale("of a key that a server complained about", leaves[1])
	l.KeygenUntil(2, record.RoundConfirm)
	stale("of the key generation before", leaves[1])
	l.Must("verifier/v1", judge(l, record.CodeValid, pending(l)...))
}

// TestReplayOfAKey checks that the leaves in a receipt reproduce a key's state, and that each of
// them is needed.
func TestReplayOfAKey(t *testing.T) {
	l, leaves := keyShares(t)
	l.Accept(gw1, l.SampleRecord(gw1, l.LastEpoch())) // the BATCH before, which no receipt has
	l.Must("verifier/v1", judge(l, record.CodeValid, leaves[0]))
	l.Must("verifier/v1", judge(l, record.CodeValid, leaves[1:]...))
	l.MustAll(l.KeygenRound(1, record.RoundConfirm))
	key, _ := l.State.CurrentKey()
	for missing := range len(key.Leaves) + 1 { // the last time none is
		s := fsm.NewReplay(l.Cluster)
		err := step(s, 0, l.Leaves[0])
		for i, leaf := range key.Leaves {
			if i != missing && err == nil {
				err = step(s, leaf, l.Leaves[leaf])
			}
		}
		got, active := s.CurrentKey()
		if whole := missing == len(key.Leaves); active != whole {
			t.Fatalf("without record %d of %d: active %t, %v; want %t", missing, len(key.Leaves), active, err, whole)
		} else if whole && !reflect.DeepEqual(got, key) {
			t.Errorf("the replay has %+v, the ledger %+v", got, key)
		}
	}
}
