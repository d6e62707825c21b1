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

// Every node that lags copies leaves in the same way. It takes them from any
// verifier, and checks each chunk by a consistency proof against a checkpoint.
// What differs is why that checkpoint is trusted:
//
//	Follower  a quorum's cosignatures                      ─▶ into its copy, chunk by chunk
//	restore   the same, or f+1 verifiers report its root   ─▶ stageLeaves ─▶ the ledger, all at once
//	repair    cosignatures, checked after the rosters      ─▶ stageLeaves ─▶ a new ledger.db
//	upgrade   it is not; every leaf must be valid          ─▶ stageLeaves ─▶ the ledger, at the next start

// leafSource serves leaves and proofs. Nothing that it returns is trusted.
type leafSource interface {
	// Entries returns at most max leaves, starting at index from. It may return
	// fewer.
	Entries(ctx context.Context, from uint64, max int) ([][]byte, error)
	// Consistency returns the consistency proof between the tree sizes from and
	// to.
	Consistency(ctx context.Context, from, to uint64) ([][]byte, error)
}

// fetchLeaves returns one or more unverified leaves from src, starting at index
// from and stopping before index end.
func fetchLeaves(ctx context.Context, src leafSource, from, end uint64) ([][]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, peerCall)
	defer cancel()
	want := int(min(end-from, maxEntries))
	leaves, err := src.Entries(ctx, from, want)
	if err != nil {
		return nil, fmt.Errorf("get leaves from %d: %w", from, err)
	}
	if len(leaves) == 0 || len(leaves) > want {
		return nil, fmt.Errorf("get leaves from %d: got %d, want 1 to %d", from, len(leaves), want)
	}
	return leaves, nil
}

// fetchProvenLeaves fetches the next leaves after tree and verifies that tree,
// extended by them, is a prefix of cp. It does not modify tree.
func fetchProvenLeaves(ctx context.Context, src leafSource, tree merkle.Frontier, cp note.Checkpoint) ([][]byte, error) {
	leaves, err := fetchLeaves(ctx, src, tree.Size(), cp.Size)
	if err != nil {
		return nil, err
	}
	tree = tree.Clone()
	for _, leaf := range leaves {
		tree.Append(merkle.LeafHash(leaf))
	}
	return leaves, verifyPrefix(ctx, src, tree.Size(), tree.Root(), cp)
}

// verifyPrefix verifies that the tree with the given size and root is a prefix
// of cp, using a consistency proof from src. An invalid proof yields
// [merkle.ErrProof].
func verifyPrefix(ctx context.Context, src leafSource, size uint64, root merkle.Hash, cp note.Checkpoint) error {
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
	proof, err := parseHashes(bs)
	if err != nil {
		return err
	}
	return merkle.VerifyConsistency(size, cp.Size, root, cp.Root, proof)
}

// replayTo replays the first size leaves of ledger.db into a separate state.
func (n *Node) replayTo(size uint64) (*ledger, error) {
	l := newLedger(n.ledger.db, n.ledger.path, n.cfg.Cluster, n.newState)
	if l.loadState(n.cfg.Cluster); l.tree.Size() > size { // the state snapshot is too recent
		l = newLedger(n.ledger.db, n.ledger.path, n.cfg.Cluster, n.newState)
	}
	for l.tree.Size() < size {
		leaves, err := n.ledger.entries(l.tree.Size(), int(min(size-l.tree.Size(), maxEntries)))
		if err != nil {
			return nil, err
		}
		if len(leaves) == 0 {
			return nil, fmt.Errorf("replay %d leaves: the ledger has %d: %w", size, l.tree.Size(), errRootMismatch)
		}
		if err := l.replayLeaves(nil, leaves...); err != nil {
			return nil, err
		}
	}
	return l, nil
}

// stageLeaves fetches the leaves that extend the first own local leaves to the
// checkpoint to. It stores them in the staging file at path (be64 index ->
// leaf), resuming an earlier attempt, and returns that file and the state
// replayed in memory. The node's ledger is not changed. A leaf that the state
// machine rejects yields [ErrRules].
func (n *Node) stageLeaves(ctx context.Context, path string, own uint64, to note.Checkpoint) (*bolt.DB, *ledger, error) {
	n.copying.Store(true)
	defer n.copying.Store(false)
	db, err := disk.OpenBolt(path, bucketLeaf)
	if damage := (*disk.DamageError)(nil); errors.As(err, &damage) {
		if err = os.Remove(path); err == nil { // the file holds only what peers can send again
			db, err = disk.OpenBolt(path, bucketLeaf)
		}
	}
	if err != nil {
		return nil, nil, err
	}
	l, err := n.replayStaged(db, own, to.Size)
	if err == nil {
		err = n.fetchMissing(ctx, db, l, to)
	}
	if err == nil {
		return db, l, nil
	}
	err = errors.Join(err, db.Close())
	if errors.Is(err, merkle.ErrProof) || errors.Is(err, errRootMismatch) {
		err = errors.Join(err, os.Remove(path)) // an earlier attempt may have staged the wrong leaves
	}
	return nil, nil, err
}

// replayStaged replays the first own local leaves and then those staged in db,
// up to size.
func (n *Node) replayStaged(db *bolt.DB, own, size uint64) (l *ledger, err error) {
	err = db.View(func(tx *bolt.Tx) error {
		leaves := tx.Bucket([]byte(bucketLeaf))
		if first, _ := leaves.Cursor().First(); len(first) == 8 {
			own = max(own, binary.BigEndian.Uint64(first)) // the file was staged on top of a longer local prefix
		}
		if l, err = n.replayTo(own); err != nil {
			return err
		}
		for l.tree.Size() < size {
			leaf := leaves.Get(be64(l.tree.Size()))
			if leaf == nil {
				break
			}
			if err := l.replayLeaves(nil, bytes.Clone(leaf)); err != nil {
				return fmt.Errorf("%w: %v", errRootMismatch, err) // the staged leaf may be corrupt
			}
		}
		return nil
	})
	return l, err
}

// fetchMissing stages in db, and replays, the leaves that l lacks. If it lacks
// none, no peer is contacted.
func (n *Node) fetchMissing(ctx context.Context, db *bolt.DB, l *ledger, to note.Checkpoint) error {
	err := tryInTurn(ctx, n.others(), func(v record.GenesisVerifier) error {
		for l.tree.Size() < to.Size {
			leaves, err := fetchProvenLeaves(ctx, peer{n, v.ID}, l.tree, to)
			if err == nil {
				err = putStagedLeaves(db, l.tree.Size(), leaves...)
			}
			if err == nil {
				err = l.replayLeaves(nil, leaves...)
			}
			if err != nil {
				return fmt.Errorf("%s: %w", v.ID, err)
			}
		}
		return nil
	})
	if err == nil && l.tree.Root() != to.Root {
		return errRootMismatch
	}
	return err
}

func putStagedLeaves(db *bolt.DB, from uint64, leaves ...[]byte) error {
	return db.Update(func(tx *bolt.Tx) (err error) {
		b := tx.Bucket([]byte(bucketLeaf))
		b.FillPercent = 0.95 // keys only grow
		for i := 0; err == nil && i < len(leaves); i++ {
			err = b.Put(be64(from+uint64(i)), leaves[i])
		}
		return err
	})
}

// putLeaves appends leaves from a staging bucket to the ledger in tx until tree
// has size leaves.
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
