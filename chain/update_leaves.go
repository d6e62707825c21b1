package chain

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"

	bolt "go.etcd.io/bbolt"

	"statnet/chain/fsm"
	"statnet/chain/merkle"
	"statnet/chain/record"
	"statnet/internal/disk"
)

// certain is how many leaves stay, whatever the others say: a quorum has signed them.
func (n *Node) certain() uint64 { return max(n.newest.Size, 1) }

// signed is how many an agreement must hold that this verifier approves.
func (n *Node) signed() uint64 { return max(n.lastSigned(), n.certain()) }

// leadingTo calls f with the ledger that m describes, folded, if it holds the first own leaves
// of this one; f must not keep it. Its rules are checked like those of any: a leaf that no
// quorum has signed may be one liar's. The leaves that ledger.db lacks are on disk then.
func (n *Node) leadingTo(ctx context.Context, m manifest, own uint64, f func(*ledger) error) (err error) {
	n.update.folding.Lock()
	defer n.update.folding.Unlock()
	if l := n.update.next; l != nil && l.tree.Size() == m.Size && l.tree.Root() == m.Root && n.update.own >= own {
		return f(l)
	}
	var l *ledger
	switch {
	case m.Size < own:
		err = fmt.Errorf("%d leaves, %d must be among them", m.Size, own)
	case n.lacks(m):
		l, err = n.complete(ctx, own, m)
	default:
		own = m.Size
		l, err = n.foldTo(own)
	}
	if err != nil {
		return err
	}
	n.update.next, n.update.own = l, own
	return f(l)
}

// lacks reports whether m has leaves that ledger.db has not.
func (n *Node) lacks(m manifest) bool {
	root, err := n.ledger.root(m.Size)
	return err != nil || root != m.Root
}

// complete fetches into a file what m has behind the first own leaves, and folds all. No quorum need
// have signed it, but each leaf has to pass the rules: no liar can fill the disk with junk. Who has
// approved these leaves has them in the file, and needs nobody.
func (n *Node) complete(ctx context.Context, own uint64, m manifest) (*ledger, error) {
	path := n.keptFile(m.Root)
	db, l, err := n.copyTo(ctx, path, own, m.checkpoint())
	if err != nil {
		_ = os.Remove(path) // whatever is there of them
		return nil, err
	}
	return l, db.Close()
}

// goOn makes l what b says: leaves from the first kept one on go, the kept
// ones come. Raft's entries are counted anew, and nothing is signed yet.
func (n *Node) goOn(l *ledger, b beginning) error {
	path := n.keptFile(b.Kept)
	if !exists(path) { // the ledger had them, and is another file now
		return disk.Damaged(l.path, "it does not begin rules %d as it did", fsm.TallyRules)
	}
	kept, err := disk.OpenBolt(path, bucketLeaf)
	if err != nil {
		return err
	}
	defer kept.Close()
	return kept.View(func(from *bolt.Tx) error {
		leaves := from.Bucket([]byte(bucketLeaf))
		first, _ := leaves.Cursor().First()
		if len(first) != 8 {
			return disk.Damaged(path, "no leaves")
		}
		tree, err := merkle.At(binary.BigEndian.Uint64(first), l)
		if err != nil {
			return err
		}
		return l.db.Update(func(tx *bolt.Tx) error {
			if err := dropLeaves(tx, first, n.cfg.RecordKey.Path()); err != nil {
				return err
			}
			if err := putLeaves(tx, &tree, leaves, b.Size); err != nil || tree.Root() != b.Root {
				return disk.Damaged(path, "its leaves do not lead to the %d that the verifiers agreed on", b.Size)
			}
			return errors.Join(putHead(tx, b.Applied, &tree),
				put(tx, bucketState, "restored", restoredTo(b.Applied)),
				put(tx, bucketState, "signed", be64(0)))
		})
	})
}

// dropLeaves deletes those from an index on. A CUT that this verifier has signed stays beside
// them: a second one after the same leaf would be evidence against it.
func dropLeaves(tx *bolt.Tx, from []byte, self string) error {
	leaves, keys := tx.Bucket([]byte(bucketLeaf)), tx.Bucket([]byte(bucketKey))
	c := leaves.Cursor()
	for k, leaf := c.Seek(from); k != nil; k, leaf = c.Seek(from) {
		cmd, err := record.Command(leaf)
		if err != nil {
			return err
		}
		if cut := cutOf(cmd[32:], self); cut != nil {
			if err := put(tx, bucketState, droppedCut(cut.Previous), cmd[32:]); err != nil {
				return err
			}
		}
		if bytes.Equal(keys.Get(cmd[:32]), k) {
			if err := keys.Delete(cmd[:32]); err != nil {
				return err
			}
		}
		if err := errors.Join(tx.Bucket([]byte(bucketHash)).Delete(k), c.Delete()); err != nil {
			return err
		}
	}
	return nil
}

func droppedCut(previous uint64) string { return fmt.Sprintf("cut after leaf %d", previous) }
