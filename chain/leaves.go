package chain

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"

	bolt "go.etcd.io/bbolt"

	"statnet/chain/merkle"
	"statnet/chain/note"
	"statnet/chain/record"
	"statnet/internal/disk"
)

// Whoever is behind gets leaves in one way: from anybody, each chunk shown to lead to a checkpoint
// that is trusted for another reason.
//
//	Follower    a quorum's signatures                       ─▶ into its copy, chunk by chunk
//	restore     these, or f+1 verifiers                     ─▶ copyTo ─▶ the ledger, all at once
//	repair      these, once the lists of verifiers are read ─▶ copyTo ─▶ a new ledger.db
//	rules 5     none: all must pass the rules               ─▶ copyTo ─▶ between two starts

// shower shows leaves and proofs. Nothing that it says is trusted.
type shower interface {
	// Entries returns leaves from index on, at most max; fewer is normal.
	Entries(ctx context.Context, from uint64, max int) ([][]byte, error)
	// Consistency proves that the ledger of to leaves begins with from leaves.
	Consistency(ctx context.Context, from, to uint64) ([][]byte, error)
}

// leavesFrom asks for leaves from an index on, not beyond end.
func leavesFrom(ctx context.Context, src shower, from, end uint64) ([][]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, peerCall)
	defer cancel()
	want := int(min(end-from, maxEntries))
	leaves, err := src.Entries(ctx, from, want)
	if err != nil {
		return nil, fmt.Errorf("get leaves from %d: %w", from, err)
	}
	if len(leaves) == 0 || len(leaves) > want {
		return nil, fmt.Errorf("get leaves from %d: %d of %d", from, len(leaves), want)
	}
	return leaves, nil
}

// next asks for leaves behind those of tree, and has src show that with them it leads to cp.
func next(ctx context.Context, src shower, tree merkle.Frontier, cp note.Checkpoint) ([][]byte, error) {
	leaves, err := leavesFrom(ctx, src, tree.Size(), cp.Size)
	if err != nil {
		return nil, err
	}
	tree = tree.Clone()
	for _, leaf := range leaves {
		tree.Append(merkle.LeafHash(leaf))
	}
	return leaves, leads(ctx, src, tree.Size(), tree.Root(), cp)
}

// leads checks, with src's help, that a ledger whose first size leaves have this root is the
// beginning of what cp describes. If it is not shown, the error is merkle.ErrProof.
func leads(ctx context.Context, src shower, size uint64, root merkle.Hash, cp note.Checkpoint) error {
	if size == cp.Size {
		if root != cp.Root {
			return fmt.Errorf("root of %d leaves: %w", size, merkle.ErrProof)
		}
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, peerCall)
	defer cancel()
	bs, err := src.Consistency(ctx, size, cp.Size)
	if err != nil {
		return fmt.Errorf("get consistency of %d to %d leaves: %w", size, cp.Size, err)
	}
	proof, err := hashesOf(bs)
	if err != nil {
		return err
	}
	return merkle.VerifyConsistency(size, cp.Size, root, cp.Root, proof)
}

// foldTo folds the first size leaves of ledger.db into a state of their own.
func (n *Node) foldTo(size uint64) (*ledger, error) {
	l := newLedger(n.ledger.db, n.ledger.path, n.cfg.Cluster, n.fresh)
	if l.restore(n.cfg.Cluster); l.tree.Size() > size { // the kept state is of more leaves
		l = newLedger(n.ledger.db, n.ledger.path, n.cfg.Cluster, n.fresh)
	}
	for l.tree.Size() < size {
		leaves, err := n.ledger.entries(l.tree.Size(), int(min(size-l.tree.Size(), maxEntries)))
		if err != nil {
			return nil, err
		}
		if len(leaves) == 0 {
			return nil, fmt.Errorf("fold %d leaves of %d: %w", size, l.tree.Size(), errOtherLedger)
		}
		if err := l.take(nil, leaves...); err != nil {
			return nil, err
		}
	}
	return l, nil
}

// copyTo brings leaves here that lead from the first own ones to a checkpoint: into a file, be64
// index -> leaf, behind those that an earlier attempt has left there, and folded in memory. Nothing
// of the ledger changes. A leaf that the rules refuse is ErrRules.
func (n *Node) copyTo(ctx context.Context, path string, own uint64, to note.Checkpoint) (*bolt.DB, *ledger, error) {
	n.copying.Store(true)
	defer n.copying.Store(false)
	db, err := disk.OpenBolt(path, bucketLeaf)
	if damage := (*disk.DamageError)(nil); errors.As(err, &damage) {
		if err = os.Remove(path); err == nil { // only a copy of what peers have
			db, err = disk.OpenBolt(path, bucketLeaf)
		}
	}
	if err != nil {
		return nil, nil, err
	}
	l, err := n.foldLeft(db, own, to.Size)
	if err == nil {
		err = n.fetch(ctx, db, l, to)
	}
	if err == nil {
		return db, l, nil
	}
	err = errors.Join(err, db.Close())
	if errors.Is(err, merkle.ErrProof) || errors.Is(err, errOtherLedger) {
		err = errors.Join(err, os.Remove(path)) // perhaps it is what was left there
	}
	return nil, nil, err
}

// foldLeft folds the own leaves, and then those in db, up to size.
func (n *Node) foldLeft(db *bolt.DB, own, size uint64) (l *ledger, err error) {
	err = db.View(func(tx *bolt.Tx) error {
		leaves := tx.Bucket([]byte(bucketLeaf))
		if first, _ := leaves.Cursor().First(); len(first) == 8 {
			own = max(own, binary.BigEndian.Uint64(first)) // it was approved with more of the own ones
		}
		if l, err = n.foldTo(own); err != nil {
			return err
		}
		for l.tree.Size() < size {
			leaf := leaves.Get(be64(l.tree.Size()))
			if leaf == nil {
				break
			}
			if err := l.take(nil, bytes.Clone(leaf)); err != nil {
				return fmt.Errorf("%w: %v", errOtherLedger, err) // the disk may have changed it
			}
		}
		return nil
	})
	return l, err
}

// fetch puts into db and folds what l lacks. Nobody is asked if that is nothing.
func (n *Node) fetch(ctx context.Context, db *bolt.DB, l *ledger, to note.Checkpoint) error {
	err := inTurn(ctx, n.others(), func(v record.GenesisVerifier) error {
		for l.tree.Size() < to.Size {
			leaves, err := next(ctx, peer{n, v.ID}, l.tree, to)
			if err == nil {
				err = keepLeaves(db, l.tree.Size(), leaves...)
			}
			if err == nil {
				err = l.take(nil, leaves...)
			}
			if err != nil {
				return fmt.Errorf("%s: %w", v.ID, err)
			}
		}
		return nil
	})
	if err == nil && l.tree.Root() != to.Root {
		return errOtherLedger
	}
	return err
}

func keepLeaves(db *bolt.DB, from uint64, leaves ...[]byte) error {
	return db.Update(func(tx *bolt.Tx) (err error) {
		b := tx.Bucket([]byte(bucketLeaf))
		b.FillPercent = 0.95 // keys only grow
		for i := 0; err == nil && i < len(leaves); i++ {
			err = b.Put(be64(from+uint64(i)), leaves[i])
		}
		return err
	})
}

// putLeaves stores leaves of such a db as the next ones of tree, up to size.
func putLeaves(tx *bolt.Tx, tree *merkle.Frontier, from *bolt.Bucket, size uint64) error {
	for tree.Size() < size {
		cmd, err := record.Command(from.Get(be64(tree.Size())))
		if err == nil {
			err = putLeaf(tx, tree, cmd)
		}
		if err != nil {
			return fmt.Errorf("leaf %d: %w", tree.Size(), err)
		}
	}
	return nil
}
