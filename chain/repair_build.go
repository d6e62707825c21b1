package chain

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
	bolt "go.etcd.io/bbolt"

	"statnet/chain/note"
	"statnet/chain/record"
)

// build writes the leaves behind GENESIS up to the snapshot, and then those that raft.db
// brings, so that each leaf's raft entry is known again.
func (r *repairer) build(leaves *bolt.DB, base manifest, s note.Signed) error {
	l := r.n.ledger
	l.applied = base.Applied
	err := leaves.View(func(from *bolt.Tx) error {
		return l.db.Update(func(tx *bolt.Tx) error {
			b := from.Bucket([]byte(bucketLeaf))
			if err := putLeaves(tx, &l.tree, b, base.Size); err != nil {
				return err
			}
			if err := r.replay(tx, b); err != nil {
				return err
			}
			errs := []error{put(tx, bucketState, "signed", be64(r.last.Size)), putHead(tx, l.applied, &l.tree), put(tx, bucketState, "restored", restoredTo(l.applied))}
			if r.marked {
				errs = append(errs, put(tx, bucketState, "diverged", []byte(errApproved.Error())))
			}
			if s.Size <= l.tree.Size() {
				errs = append(errs, put(tx, bucketNote, "newest", s.Note))
			}
			return errors.Join(errs...)
		})
	})
	if err != nil {
		return fmt.Errorf("build ledger: %w", err)
	}
	r.done.Leaves = l.tree.Size()
	return r.agrees(base, s)
}

// replay applies the entries of raft.db that made leaves. One that made none was
// refused, or was never decided: the difference does not matter below the next leaf,
// and raft replays what lies above the last one.
func (r *repairer) replay(tx *bolt.Tx, leaves *bolt.Bucket) error {
	l := r.n.ledger
	last, err := r.n.store.LastIndex()
	if err != nil {
		return err
	}
	// A snapshot may end with entries that are not commands, such as the barrier after a CUT. A node
	// that received the snapshot from its leader does not have them.
	for i := max(l.applied, r.n.snapshots.end()) + 1; i <= last; i++ {
		var e raft.Log
		if err := r.n.store.GetLog(i, &e); errors.Is(err, raft.ErrLogNotFound) {
			break
		} else if err != nil {
			return err
		}
		if e.Type != raft.LogCommand || len(e.Data) < 32 {
			continue
		}
		if cutOf(e.Data[32:], r.n.cfg.RecordKey.Path()) != nil { // a second one after the same leaf would be evidence
			if err := put(tx, bucketState, "cut", e.Data[32:]); err != nil {
				return err
			}
		}
		if want := leaves.Get(be64(l.tree.Size())); want == nil || !bytes.Equal(e.Data[32:], want) {
			continue
		}
		if err := putLeaves(tx, &l.tree, leaves, l.tree.Size()+1); err != nil {
			return err
		}
		l.applied = i
	}
	return nil
}

// agrees compares the new ledger with the journal, the snapshot and the note.
func (r *repairer) agrees(base manifest, s note.Signed) error {
	l := r.n.ledger
	if l.tree.Size() < max(r.last.Size, base.Size) {
		return fmt.Errorf("%w: raft.db brings %d leaves, %d were signed", ErrIrreparable, l.tree.Size(), r.last.Size)
	}
	for _, c := range []struct {
		what string
		size uint64
		root record.Hash
	}{{"own journal", r.last.Size, record.Hash(r.last.Root)}, {"own snapshot", base.Size, record.Hash(base.Root)}, {"quorum's note", s.Size, s.Root}} {
		if c.size == 0 || c.size > l.tree.Size() {
			continue
		}
		if root, err := l.root(c.size); err != nil || record.Hash(root) != c.root {
			return fmt.Errorf("%w: the others' ledger has another root at size %d than the %s", ErrDiverged, c.size, c.what)
		}
	}
	return nil
}
