package consensus

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"

	bolt "go.etcd.io/bbolt"

	"statnet/chain/fsm"
	"statnet/chain/internal/ledger"
	"statnet/chain/merkle"
	"statnet/chain/record"
	"statnet/internal/disk"
)

// cosignedSize returns the number of leaves that every upgrade must keep,
// because a quorum has cosigned them.
func (n *Node) cosignedSize() uint64 { return max(n.replica.Newest.Size, 1) }

// requiredSize returns the number of local leaves that an upgrade must keep for
// this verifier to approve it.
func (n *Node) requiredSize() uint64 { return max(n.lastSigned(), n.cosignedSize()) }

// withCandidateLedger replays the ledger that m describes and calls f with it,
// provided that it extends the first own local leaves. f must not retain the
// ledger. Every leaf is validated, because one that no quorum has cosigned may
// come from a Byzantine verifier. When f runs, the leaves that ledger.db lacks
// are staged on disk.
func (n *Node) withCandidateLedger(ctx context.Context, m manifest, own uint64, f func(*ledger.Ledger) error) (err error) {
	n.upgrade.replayMu.Lock()
	defer n.upgrade.replayMu.Unlock()
	if l := n.upgrade.candidate; l != nil && l.Tree.Size() == m.Size && l.Tree.Root() == m.Root && n.upgrade.sharedLeaves >= own {
		return f(l)
	}
	var l *ledger.Ledger
	switch {
	case m.Size < own:
		err = fmt.Errorf("proposed ledger has %d leaves, want at least %d", m.Size, own)
	case n.lacksLeaves(m):
		l, err = n.stageCandidate(ctx, own, m)
	default:
		own = m.Size
		l, err = n.replayTo(own)
	}
	if err != nil {
		return err
	}
	n.upgrade.candidate, n.upgrade.sharedLeaves = l, own
	return f(l)
}

// lacksLeaves reports whether m describes leaves that ledger.db does not have.
func (n *Node) lacksLeaves(m manifest) bool {
	root, err := n.replica.Root(m.Size)
	return err != nil || root != m.Root
}

// stageCandidate stages and replays the leaves of m that follow the first own
// local leaves. They need no quorum, but each must be valid, so a Byzantine
// verifier cannot fill the disk with junk. A verifier that has approved these
// leaves already has them staged, and needs no peer.
func (n *Node) stageCandidate(ctx context.Context, own uint64, m manifest) (*ledger.Ledger, error) {
	path := n.stagedFile(m.Root)
	db, l, err := n.stageLeaves(ctx, path, own, m.checkpoint(), false)
	if err != nil {
		_ = os.Remove(path) // discard the partial download
		return nil, err
	}
	return l, db.Close()
}

// rewriteLedger makes l match b by replacing its leaves from the first staged
// index onwards. It resets the applied Raft index to that of the new log, and
// the signed size to 0.
func (n *Node) rewriteLedger(l *ledger.Ledger, b upgradePoint) error {
	path := n.stagedFile(b.Kept)
	if !exists(path) { // the staging file was removed after the upgrade, so the ledger has been replaced since
		return disk.Damaged(l.Path, "it lacks the recorded upgrade to protocol version %d", fsm.TallyVersion)
	}
	kept, err := disk.OpenBolt(path, ledger.BucketLeaf)
	if err != nil {
		return err
	}
	defer kept.Close()
	return kept.View(func(from *bolt.Tx) error {
		leaves := from.Bucket([]byte(ledger.BucketLeaf))
		first, _ := leaves.Cursor().First()
		if len(first) != 8 {
			return disk.Damaged(path, "no leaves")
		}
		tree, err := merkle.LoadFrontier(binary.BigEndian.Uint64(first), l)
		if err != nil {
			return err
		}
		return l.DB.Update(func(tx *bolt.Tx) error {
			if err := dropLeaves(tx, first, n.cfg.RecordKey.Path()); err != nil {
				return err
			}
			if err := putLeaves(tx, &tree, leaves, b.Size); err != nil || tree.Root() != b.Root {
				return disk.Damaged(path, "its leaves do not lead to the %d that the verifiers agreed on", b.Size)
			}
			return errors.Join(ledger.PutHead(tx, b.Applied, &tree),
				ledger.PutValue(tx, ledger.BucketState, "restored", restoredTo(b.Applied)),
				ledger.PutValue(tx, ledger.BucketState, "signed", ledger.BE64(0)))
		})
	})
}

// dropLeaves deletes the leaves from index from onwards. It saves the CUTs
// among them that this verifier signed, because signing a second CUT after the
// same leaf would be equivocation.
func dropLeaves(tx *bolt.Tx, from []byte, self string) error {
	leaves, keys := tx.Bucket([]byte(ledger.BucketLeaf)), tx.Bucket([]byte(ledger.BucketKey))
	c := leaves.Cursor()
	for k, leaf := c.Seek(from); k != nil; k, leaf = c.Seek(from) {
		cmd, err := record.Command(leaf)
		if err != nil {
			return err
		}
		if cut := cutOf(cmd[32:], self); cut != nil {
			if err := ledger.PutValue(tx, ledger.BucketState, droppedCut(cut.Previous), cmd[32:]); err != nil {
				return err
			}
		}
		if bytes.Equal(keys.Get(cmd[:32]), k) {
			if err := keys.Delete(cmd[:32]); err != nil {
				return err
			}
		}
		if err := errors.Join(tx.Bucket([]byte(ledger.BucketHash)).Delete(k), c.Delete()); err != nil {
			return err
		}
	}
	return nil
}

func droppedCut(previous uint64) string { return fmt.Sprintf("cut after leaf %d", previous) }
