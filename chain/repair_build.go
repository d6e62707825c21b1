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

// buildLedger writes the staged leaves up to the snapshot base, and then those
// that have an entry in raft.db. This recovers the applied Raft index.
func (r *repairer) buildLedger(leaves *bolt.DB, base manifest, s note.Signed) error {
	l := r.n.ledger
	l.applied = base.Applied
	err := leaves.View(func(from *bolt.Tx) error {
		return l.db.Update(func(tx *bolt.Tx) error {
			b := from.Bucket([]byte(bucketLeaf))
			if err := putLeaves(tx, &l.tree, b, base.Size); err != nil {
				return err
			}
			if err := r.replayRaftLog(tx, b); err != nil {
				return err
			}
			errs := []error{putValue(tx, bucketState, "signed", be64(r.last.Size)), putHead(tx, l.applied, &l.tree), putValue(tx, bucketState, "restored", restoredTo(l.applied))}
			errs = append(errs, r.upgrade.putMark(tx))
			if s.Size <= l.tree.Size() {
				errs = append(errs, putValue(tx, bucketNote, "newest", s.Note))
			}
			return errors.Join(errs...)
		})
	})
	if err != nil {
		return fmt.Errorf("build ledger: %w", err)
	}
	r.done.Leaves = l.tree.Size()
	return r.checkRoots(base, s)
}

// replayRaftLog appends the staged leaves that match entries in raft.db. An
// entry without a leaf was refused or never committed. Before the last leaf the
// difference does not matter, and Raft itself replays the entries after it.
func (r *repairer) replayRaftLog(tx *bolt.Tx, leaves *bolt.Bucket) error {
	l := r.n.ledger
	last, err := r.n.store.LastIndex()
	if err != nil {
		return err
	}
	// A snapshot may end with entries that are not commands, such as the barrier after a CUT. A node
	// that received the snapshot from its leader does not have them.
	for i := max(l.applied, r.n.snapshots.lastIndex()) + 1; i <= last; i++ {
		var e raft.Log
		if err := r.n.store.GetLog(i, &e); errors.Is(err, raft.ErrLogNotFound) {
			break
		} else if err != nil {
			return err
		}
		if e.Type != raft.LogCommand || len(e.Data) < 32 {
			continue
		}
		if cutOf(e.Data[32:], r.n.cfg.RecordKey.Path()) != nil { // signing a second CUT after the same leaf would be equivocation
			if err := putValue(tx, bucketState, "cut", e.Data[32:]); err != nil {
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

// checkRoots checks the rebuilt ledger against the journal, the snapshot and
// the note.
func (r *repairer) checkRoots(base manifest, s note.Signed) error {
	l := r.n.ledger
	if l.tree.Size() < max(r.last.Size, base.Size) {
		return fmt.Errorf("%w: raft.db accounts for %d leaves, but %d were signed", ErrIrreparable, l.tree.Size(), r.last.Size)
	}
	for _, c := range []struct {
		what string
		size uint64
		root record.Hash
	}{{"local journal", r.last.Size, record.Hash(r.last.Root)}, {"local snapshot", base.Size, record.Hash(base.Root)}, {"quorum's note", s.Size, s.Root}} {
		if c.size == 0 || c.size > l.tree.Size() {
			continue
		}
		if root, err := l.root(c.size); err != nil || record.Hash(root) != c.root {
			return fmt.Errorf("%w: the peers' ledger has another root at size %d than the %s", ErrDiverged, c.size, c.what)
		}
	}
	return nil
}
