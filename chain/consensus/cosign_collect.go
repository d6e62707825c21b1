package consensus

import (
	"context"
	"errors"
	"fmt"
	"os"

	"statnet/chain"
	"statnet/chain/internal/ledger"
	"statnet/chain/merkle"
	"statnet/chain/note"
	"statnet/chain/signer"
	"statnet/internal/disk"
)

const maxHeld = 6 // cosignatures held per verifier, so a Byzantine one displaces only its own

// heldLine is one verifier's cosignature on a checkpoint, held until the
// checkpoint has a quorum.
type heldLine struct {
	cp       note.Checkpoint
	line     note.Line
	compared bool // the checkpoint has been compared with the local tree
}

// holdLine records a verified cosignature. Of each verifier, the maxHeld for
// the largest checkpoints are retained. The caller must hold the replica's lock.
func (n *Node) holdLine(id string, h heldLine) {
	hs := n.lines[id]
	smallest := 0
	for i, old := range hs {
		if old.cp == h.cp && old.line.Key() == h.line.Key() {
			return
		}
		if old.cp.Size < hs[smallest].cp.Size {
			smallest = i
		}
	}
	switch {
	case len(hs) < maxHeld:
		n.lines[id] = append(hs, h)
	case hs[smallest].cp.Size < h.cp.Size:
		hs[smallest] = h
	}
}

// joinLines returns the note made of all held cosignatures on cp. The caller
// must hold the replica's lock.
func (n *Node) joinLines(cp note.Checkpoint) note.Signed {
	byKey := map[note.LineKey]note.Line{}
	for _, hs := range n.lines {
		for _, h := range hs {
			if h.cp == cp {
				byKey[h.line.Key()] = h.line
			}
		}
	}
	return n.replica.PolicyAt(cp.Size).Join(cp, byKey)
}

// AcceptNote verifies and holds the cosignatures in a note from another
// verifier. The checkpoint itself is not trusted: it is compared with the local
// tree, now or when the tree has reached its size.
func (n *Node) AcceptNote(_ context.Context, data []byte) error {
	if n.AwaitsUpgrade() {
		return fmt.Errorf("accept note: %w", n.errUpdating())
	}
	n.replica.RLock()
	keys := ledger.AnyKeyPolicy(n.checkpointOrigin(), n.replica.Rosters())
	n.replica.RUnlock()
	s, err := keys.Open(data)
	if err != nil {
		return fmt.Errorf("accept note: %w", err)
	}
	if len(s.Lines) == 0 {
		return fmt.Errorf("accept note of size %d: %w", s.Size, note.ErrQuorum)
	}
	n.replica.Lock()
	size := n.replica.Tree.Size()
	for i, id := range s.Signers {
		n.holdLine(id, heldLine{s.Checkpoint, s.Lines[i], s.Size <= size})
	}
	if s.Size <= n.replica.Newest.Size && n.replica.PolicyAt(s.Size).CheckQuorum(s) != nil {
		for _, id := range s.Signers {
			n.outdated[id] = true
		}
	}
	n.replica.Changed.Broadcast()
	n.replica.Unlock()
	if s.Size <= size {
		return n.compareRoot(s)
	}
	return nil
}

// compareEarlyLines compares the local tree with cosignatures that arrived
// before the tree had reached their size. Otherwise a false checkpoint could
// escape detection by being signed early.
func (n *Node) compareEarlyLines() error {
	var due []note.Signed
	n.replica.Lock()
	size := n.replica.Tree.Size()
	for id, hs := range n.lines {
		for i := range hs {
			if h := &hs[i]; !h.compared && h.cp.Size <= size {
				h.compared = true
				lines := []note.Line{h.line}
				due = append(due, note.Signed{Checkpoint: h.cp, Lines: lines, Signers: []string{id}, Note: note.Format(h.cp, lines)})
			}
		}
	}
	n.replica.Unlock()
	for _, s := range due {
		if err := n.compareRoot(s); errors.Is(err, chain.ErrDiverged) {
			return err
		}
	}
	return nil
}

// compareRoot compares a note with the local tree, which must have at least
// s.Size leaves. On a mismatch it saves evidence, and halts the node as
// diverged if the note has a quorum.
func (n *Node) compareRoot(s note.Signed) error {
	root, err := n.replica.Root(s.Size)
	if err != nil || root == s.Root {
		return err
	}
	err = fmt.Errorf("%w: %v signed %d leaves with another root", chain.ErrDiverged, s.Signers, s.Size)
	n.writeConflictingNote(s, root)
	n.replica.Lock()
	n.queueSuspicion(suspicion{note: s})
	n.replica.Unlock()
	n.replica.Changed.Broadcast()
	if n.Policy(s.Size).CheckQuorum(s) == nil {
		return errors.Join(err, n.haltDiverged(err))
	}
	n.log.Error("a verifier signs another ledger", "signers", s.Signers, "size", s.Size)
	return fmt.Errorf("accept note: %v signed %d leaves with another root than this ledger's", s.Signers, s.Size)
}

// writeConflictingNote saves a note and the root that contradicts it in the
// evidence directory, for the operator.
func (n *Node) writeConflictingNote(s note.Signed, own merkle.Hash) {
	mine := note.Checkpoint{Origin: n.checkpointOrigin(), Size: s.Size, Root: own}
	dir := n.file("evidence")
	err := os.MkdirAll(dir, 0o700)
	if files, rerr := os.ReadDir(dir); rerr == nil && len(files) >= chain.MaxEvidenceFiles {
		return // a Byzantine verifier can produce any amount
	}
	if err == nil {
		text := fmt.Appendf(nil, "%s\nown tree:\n%s", s.Note, mine.Text())
		err = disk.WriteFile(fmt.Sprintf("%s/note-%d-%x.txt", dir, s.Size, s.Root[:8]), text)
	}
	if err != nil {
		n.log.Error("write evidence", "err", err)
	}
}

// keySigner is a cosigning key with its journal.
type keySigner struct {
	*signer.Signer
	cosigner note.Cosigner
}
