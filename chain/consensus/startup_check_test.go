package consensus

import (
	"errors"
	"slices"
	"testing"

	"statnet/chain"
	"statnet/chain/internal/ledger"
	"statnet/chain/internal/ledgertest"
	"statnet/chain/merkle"
	"statnet/test/must"
)

// TestWhatANodeRemembers checks that a starting node compares ledger.db with the checkpoints signed
// by a quorum and by the node itself.
func TestWhatANodeRemembers(t *testing.T) {
	t.Parallel()
	l, _ := ledgertest.Asking(t, 1)
	other, _ := ledgertest.Asking(t, 2)
	size := l.State.Size()
	damage := func(err error) bool { return ledgertest.DamagedFile(err) != "" }
	diverged := func(err error) bool { return errors.Is(err, chain.ErrDiverged) }
	good := func(err error) bool { return err == nil }
	for _, tt := range []struct {
		name        string
		bucket, key string
		value       []byte
		check       func(*Node) error
		want        func(error) bool
	}{
		{"no note", ledger.BucketState, "x", nil, (*Node).checkStoredState, good},
		{"a quorum's note", ledger.BucketNote, "newest", l.Note(size), (*Node).checkStoredState, good},
		{"a note of another history", ledger.BucketNote, "newest", other.Note(size), (*Node).checkStoredState, diverged},
		{"a note of two verifiers", ledger.BucketNote, "newest", l.Note(size, l.Verifiers[:2]...), (*Node).checkStoredState, damage},
		{"a contradiction found earlier", ledger.BucketState, "diverged", []byte("because"), (*Node).checkStoredState, diverged},
		{"nothing signed", ledger.BucketState, "signed", ledger.BE64(0), (*Node).checkJournal, good},
		{"more signed than the journal says", ledger.BucketState, "signed", ledger.BE64(1), (*Node).checkJournal, damage},
	} {
		n := stillWithFiles(t, l)
		must.OK(t, n.replica.WriteValue(tt.bucket, tt.key, tt.value))
		if err := tt.check(n); !tt.want(err) {
			t.Errorf("%s: %v", tt.name, err)
		}
	}
	n := still(t, l)
	if n.replica.Newest = ledgertest.Verified(t, n, l.Note(size, l.Verifiers[1:]...)); n.checkJournal() != nil {
		t.Error("a note without this node's line needs no journal")
	}
	if n.replica.Newest = ledgertest.Verified(t, n, l.Note(size)); !damage(n.checkJournal()) {
		t.Error("a note has this node's line, and its journal is empty: no damage")
	}
}

// TestQueueLastCut checks that a start queues the newest CUT for signing, after
// any handover that is not cosigned yet.
func TestQueueLastCut(t *testing.T) {
	t.Parallel()
	l, _ := ledgertest.Asking(t, 1)
	list := l.VerifierList()
	from := ledgertest.ChangeVerifiers(l, 3, append(list[1:], list[0])) // the same ones
	last := l.Cut(1000) + 1
	n := still(t, l)
	for _, tt := range []struct {
		cosigned uint64
		want     []uint64
	}{{0, []uint64{from, last}}, {from - 1, []uint64{from, last}}, {from, []uint64{last}}} {
		n.replica.Newest.Size, n.toSign = tt.cosigned, nil
		n.queueLastCut()
		var got []uint64
		for _, job := range n.toSign {
			got = append(got, job.size)
			if root, err := merkle.Root(job.size, &l.Tree); err != nil || root != job.root {
				t.Errorf("size %d: root %x, want %x", job.size, job.root[:4], root[:4])
			}
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("co-signed up to %d: to sign %v, want %v", tt.cosigned, got, tt.want)
		}
	}
}
