package chain

import (
	"context"
	"errors"
	"fmt"
	"os"

	bolt "go.etcd.io/bbolt"

	"statnet/chain/fsm"
	"statnet/chain/merkle"
	"statnet/chain/note"
	"statnet/chain/record"
)

// A node that lacks raft entries its peers have compacted gets a snapshot, which
// is a manifest: where the ledger is, not what is in it. Raft's thread only notes it;
// restoreLoop brings the ledger there, and raft takes the snapshot when it is offered again.
//
//	manifest ─▶ a quorum or f+1 peers say the same ─▶ copyTo, into restore.db ─▶ install, one transaction
//
// Nothing is added before install: commands that raft replays over a later state
// could pass where they were refused. Nothing is ever rolled back.

// restoreFile holds the leaves until then.
const restoreFile = "restore.db"

var (
	// errFetching tells the leader to offer its snapshot again later.
	errFetching = errors.New("fetching leaves from peers")
	// errOtherLedger reports leaves, or peers, that do not lead to a manifest.
	errOtherLedger = errors.New("leaves do not lead to the snapshot's root")
)

// restoreTo reports whether the own ledger holds what m describes, and has restoreLoop bring
// it there if it does not. It runs on raft's thread, which has to vote: it does not wait. The
// snapshot has no name yet, so a refusal leaves nothing behind, where an error of Restore would
// leave raft at the snapshot's index.
func (n *Node) restoreTo(m manifest) error {
	if n.waits {
		n.offer(offer{m: m})
		return errFetching
	}
	n.mu.RLock()
	applied, size := n.ledger.applied, n.ledger.tree.Size()
	n.mu.RUnlock()
	switch {
	case m.Applied <= applied && m.Size <= size:
		return n.holds(m)
	case m.Applied <= applied || m.Size < size:
		return fmt.Errorf("snapshot has %d leaves at raft entry %d, this ledger %d at %d: one of them is wrong", m.Size, m.Applied, size, applied)
	}
	select {
	case n.wanted <- m:
	default: // an earlier one is under way
	}
	return fmt.Errorf("restore %d leaves: %w", m.Size, errFetching)
}

// holds compares m with the own tree, which is long enough.
func (n *Node) holds(m manifest) error {
	root, err := n.ledger.root(m.Size)
	if err != nil {
		return err
	}
	if root != m.Root {
		return fmt.Errorf("%w: snapshot of %d leaves has another root", ErrDiverged, m.Size)
	}
	return nil
}

// restoreLoop goes to the manifests that raft was offered. A download may take minutes.
func (n *Node) restoreLoop(ctx context.Context) error {
	for {
		select {
		case m := <-n.wanted:
			if err := n.catchUp(ctx, m); err != nil && ctx.Err() == nil {
				n.log.Warn("snapshot not restored yet", "size", m.Size, "err", err)
			}
		case <-ctx.Done():
			return nil
		}
	}
}

// catchUp brings the ledger to what m describes.
func (n *Node) catchUp(ctx context.Context, m manifest) error {
	if s, err := n.counted(m.Note); err != nil || s.Size != m.Size || s.Root != m.Root { // a quorum's word is enough
		if err := n.agreed(ctx, m); err != nil {
			return err
		}
	}
	path, own := n.file(restoreFile), n.Size()
	db, l, err := n.copyTo(ctx, path, own, m.checkpoint())
	if err == nil {
		err = errors.Join(n.install(db, l, own, m), db.Close())
	}
	if errors.Is(err, merkle.ErrProof) {
		err = errors.Join(err, n.compareOwn(ctx, own, m.Note))
	}
	if errors.Is(err, ErrRules) {
		err = fmt.Errorf("%w: the others' ledger: %w", ErrDiverged, err)
	}
	if errors.Is(err, ErrDiverged) || errors.Is(err, fsm.ErrNewer) {
		n.halt(err)
	}
	if err != nil {
		return err
	}
	n.log.Info("snapshot restored", "size", m.Size, "raft_index", m.Applied)
	if s, err := n.counted(m.Note); err == nil && s.Size <= m.Size { // with the lists that came with the leaves
		if err := errors.Join(n.compareRoot(s), n.adopt(s)); err != nil {
			return err
		}
	}
	return os.Remove(path)
}

// counted checks a note that came with a snapshot.
func (n *Node) counted(data []byte) (note.Signed, error) {
	n.mu.RLock()
	defer n.mu.RUnlock()
	return n.verify(data)
}

// agreed asks all peers at once for the root of the manifest's size: f+1 must report the
// manifest's, so that one of them is honest.
func (n *Node) agreed(ctx context.Context, m manifest) error {
	need, no := int(n.newestList().F)+1, 0
	var another merkle.Hash
	err := ask(ctx, n.others(), need, func(ctx context.Context, id string) ([]byte, error) {
		root, err := n.rootOf(ctx, id, m.Size)
		return root[:], err
	}, func(_ record.GenesisVerifier, root []byte) error {
		if merkle.Hash(root) == m.Root {
			return nil
		}
		no, another = no+1, merkle.Hash(root)
		return errOtherLedger
	})
	if err != nil && no >= need { // the leader's snapshot is false
		n.keepEvidence(note.Signed{Checkpoint: m.checkpoint(), Note: m.Note}, another)
		return fmt.Errorf("snapshot of %d leaves: %d verifiers report another root: %w", m.Size, no, errOtherLedger)
	}
	if err != nil {
		return fmt.Errorf("snapshot of %d leaves: %d verifiers must report its root: %v", m.Size, need, err)
	}
	return nil
}

// compareOwn finds out whether the own leaves are the wrong ones: if a peer proves that the
// ledger of a quorum's note begins with another root at the own size, a quorum contradicts this
// node.
func (n *Node) compareOwn(ctx context.Context, own uint64, newest []byte) error {
	s, err := n.counted(newest)
	if err != nil {
		return err
	}
	if s.Size <= own {
		return n.compareRoot(s)
	}
	mine, err := n.ledger.root(own)
	if err != nil {
		return err
	}
	for _, v := range n.others() {
		root, err := n.rootOf(ctx, v.ID, own)
		if err != nil || root == mine || leads(ctx, peer{n, v.ID}, own, root, s.Checkpoint) != nil {
			continue // its root is not of the note's ledger
		}
		err = fmt.Errorf("%w: a quorum signed %d leaves that do not begin with the %d of this ledger", ErrDiverged, s.Size, own)
		n.keepEvidence(s, root)
		return errors.Join(err, n.diverge(err))
	}
	return nil
}

// install takes over what copyTo brought, behind the first own leaves, and sets the applied raft
// index, in one transaction.
func (n *Node) install(db *bolt.DB, folded *ledger, own uint64, m manifest) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	l := n.ledger
	if n.halted != nil {
		return n.halted
	}
	if l.tree.Size() != own || l.applied >= m.Applied {
		return fmt.Errorf("raft went on meanwhile: %w", errFetching)
	}
	tree := l.tree.Clone()
	err := db.View(func(from *bolt.Tx) error {
		return l.db.Update(func(tx *bolt.Tx) error {
			return errors.Join(putLeaves(tx, &tree, from.Bucket([]byte(bucketLeaf)), m.Size),
				put(tx, bucketState, "restored", restoredTo(m.Applied)), putHead(tx, m.Applied, &tree))
		})
	})
	if err != nil {
		n.haltLocked(fmt.Errorf("restore %s: %w", l.path, err))
		return n.halted
	}
	l.state, l.rules, l.keepAt, l.tree, l.applied = folded.state, folded.rules, folded.keepAt, tree, m.Applied
	l.time.Store(l.state.LedgerTime())
	n.askToSign()
	n.changed.broadcast()
	return nil
}
