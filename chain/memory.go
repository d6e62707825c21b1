package chain

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"statnet/chain/merkle"
	"statnet/internal/disk"
)

// checkMemory compares what this node applied with raft's log and with the
// newest q-cosigned note.
func (n *Node) checkMemory() error {
	reason, err := n.ledger.read(bucketState, "diverged")
	if err != nil {
		return err
	}
	if reason != nil && !(n.anew && bytes.Contains(reason, []byte(errApproved.Error()))) {
		return fmt.Errorf("%w, on an earlier run: %s", ErrDiverged, reason)
	}
	if !n.waits {
		if err := n.checkRaftLog(); err != nil {
			return err
		}
	}
	return n.loadNote()
}

// checkRaftLog finds a raft log that lost votes or entries, before raft starts from it, and
// has the store keep what was applied.
func (n *Node) checkRaftLog() error {
	first, err1 := n.store.FirstIndex()
	last, err2 := n.store.LastIndex()
	restored, err3 := n.ledger.read(bucketState, "restored")
	if err := errors.Join(err1, err2, err3); err != nil {
		return fmt.Errorf("read raft log: %w", err)
	}
	applied := n.ledger.applied
	if _, err := n.store.GetUint64([]byte("CurrentTerm")); err != nil && applied > 0 {
		return disk.Damaged(n.file("raft.db"), "its votes are gone, entry %d was applied: %v", applied, err)
	}
	switch {
	case last >= applied:
	case n.snapshots.end() >= applied:
		if last > 0 { // a restore ended before raft had removed what came before the snapshot
			if err := n.store.DeleteRange(first, last); err != nil {
				return err
			}
		}
	case bytes.Equal(restored, restoredTo(applied)):
		return nil // it ended earlier: raft may fetch those entries again, or gets the snapshot
	default:
		return fmt.Errorf("%w: raft's log ends at entry %d, entry %d was applied", ErrDiverged, last, applied)
	}
	n.store.Applied(applied)
	return nil
}

// restoredTo is what ledger.db keeps of a snapshot: it brought the ledger to this raft entry,
// so raft's log may end before. The first number is for older builds.
func restoredTo(index uint64) []byte { return append(be64(0), be64(index)...) }

// divergedFile says, beside ledger.db, that this node diverged: a repair that
// builds ledger.db anew must find it.
const divergedFile = "diverged.txt"

// diverge stops the node for good, on disk too.
func (n *Node) diverge(reason error) error {
	err := n.mark(reason)
	n.halt(reason)
	return err
}

// mark writes a reason down for which nobody votes or signs from this directory.
func (n *Node) mark(reason error) error {
	err := n.ledger.write(bucketState, "diverged", []byte(reason.Error()))
	return errors.Join(err, disk.WriteFile(n.file(divergedFile), []byte(reason.Error()+"\n")))
}

// signedRoot is the root at a size that a journal has signed. A ledger without it has lost leaves.
func (n *Node) signedRoot(signed uint64) (merkle.Hash, error) {
	if size := n.ledger.tree.Size(); signed > size {
		return merkle.Hash{}, disk.Damaged(n.ledger.path, "it has %d leaves, %d were signed", size, signed)
	}
	return n.ledger.root(signed)
}

// checkJournal finds a journal that lost whole entries, or was brought back from
// a copy: the ledger remembers a later signature.
func (n *Node) checkJournal() error {
	last := n.lastSigned()
	stored, err := n.ledger.read(bucketState, "signed")
	if err != nil {
		return err
	}
	if len(stored) == 8 && binary.BigEndian.Uint64(stored) > last {
		return disk.Damaged(n.journal("signer.journal"), "it ends at size %d, size %d was signed", last, binary.BigEndian.Uint64(stored))
	}
	if before := n.newest.Origin == n.origin && n.signs() != n.origin; !before && n.newest.Size > last && slices.Contains(n.newest.Signers, n.cfg.ID) {
		return disk.Damaged(n.journal("signer.journal"), "it ends at size %d, a co-signed note of size %d has this node's line", last, n.newest.Size)
	}
	return nil
}
