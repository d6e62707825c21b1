package chain

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"statnet/chain/merkle"
	"statnet/chain/note"
	"statnet/chain/signer"
)

// signJob is a checkpoint that a CUT asks for.
type signJob struct {
	size uint64
	root merkle.Hash
}

// maxSignJobs bounds the checkpoints that wait to be signed: after an outage only the
// newest matter.
const maxSignJobs = 4

// signLoop signs the checkpoints of new CUTs and adopts notes with q lines.
func (n *Node) signLoop(ctx context.Context) error {
	for {
		next := n.changed.next()
		for _, job := range n.takeJobs() {
			if err := n.sign(job); err != nil {
				return err
			}
		}
		if err := n.adoptNewest(); err != nil {
			return err
		}
		if err := n.compareLate(); err != nil {
			return err
		}
		if !wait(ctx, next, nil) {
			return nil
		}
	}
}

func (n *Node) takeJobs() []signJob {
	n.mu.Lock()
	defer n.mu.Unlock()
	jobs := n.toSign
	n.toSign = nil
	var out []signJob
	for i, job := range jobs {
		if i >= len(jobs)-maxSignJobs || n.policyAt(job.size).Handover != nil {
			out = append(out, job)
		}
	}
	return out
}

// unhanded reports whether size lies above a change of verifiers whose checkpoint at
// From this node has not seen signed by both lists. Nobody signs there: so a quorum
// above it contains an honest verifier that saw the old list sign. Caller holds mu.
func (n *Node) unhanded(size uint64) bool {
	lists := n.lists()
	rules := lists[len(lists)-1].Rules // a quorum vouches for what came before them
	for i, r := range lists {
		if i > 0 && lists[i-1].Rules == rules && r.From < size && n.newest.Size < r.From {
			return true
		}
	}
	return false
}

// sign cosigns one checkpoint with every key of this node that counts at its
// size, at the handover of its own key with both. Only a failing journal or a
// contradiction is an error; both stop the node.
func (n *Node) sign(job signJob) error {
	n.mu.Lock()
	if n.halted != nil { // also for what was due before
		n.mu.Unlock()
		return nil
	}
	if n.unhanded(job.size) {
		n.toSign = append(n.toSign, job) // again once the handover is adopted
		n.mu.Unlock()
		return nil
	}
	p := n.policyAt(job.size)
	n.mu.Unlock()
	for _, s := range n.signers {
		if !p.Counts(s.cosigner) {
			continue
		}
		if err := n.signWith(s.Signer, job); err != nil {
			return err
		}
	}
	return nil
}

func (n *Node) signWith(s *signer.Signer, job signJob) error {
	last := s.Last()
	if job.size < last.Size {
		return nil // replayed after a restart
	}
	var proof []merkle.Hash
	if last.Size > 0 && job.size > last.Size {
		var err error
		if proof, err = merkle.ProveConsistency(last.Size, job.size, n.ledger); err != nil {
			return fmt.Errorf("sign checkpoint: %w", err)
		}
	}
	cp := note.Checkpoint{Origin: n.signs(), Size: job.size, Root: job.root}
	line, err := s.Sign(cp, proof, uint64(n.cfg.Now().Unix()))
	if errors.Is(err, signer.ErrRefused) {
		err = fmt.Errorf("%w: %w", ErrDiverged, err)
		return errors.Join(err, n.diverge(err))
	}
	if err != nil {
		return err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.hold(n.cfg.ID, held{cp, line, true})
	n.mine = cp
	n.changed.broadcast()
	return nil
}

// adoptNewest adopts the largest held checkpoint that has q lines and equals the own
// tree, and adds late lines to the newest.
func (n *Node) adoptNewest() error {
	for _, s := range n.candidates() {
		root, err := n.ledger.root(s.Size)
		if err != nil {
			return err
		}
		if root != s.Root {
			return n.compareRoot(s)
		}
		if err := n.adopt(s); err != nil {
			return err
		}
	}
	return nil
}

// candidates lists held checkpoints with q lines that this tree can be compared
// with, not smaller than the newest.
func (n *Node) candidates() []note.Signed {
	n.mu.RLock()
	defer n.mu.RUnlock()
	var out []note.Signed
	seen := map[note.Checkpoint]bool{}
	for _, id := range slices.Sorted(maps.Keys(n.lines)) {
		for _, h := range n.lines[id] {
			if seen[h.cp] || h.cp.Size < n.newest.Size || h.cp.Size > n.ledger.tree.Size() {
				continue
			}
			seen[h.cp] = true
			known := 0
			if h.cp == n.newest.Checkpoint {
				known = len(n.newest.Lines)
			}
			if s := n.collect(h.cp); len(s.Lines) > known && n.policyAt(h.cp.Size).Complete(s) == nil {
				out = append(out, s)
			}
		}
	}
	return out
}

// adopt makes s the newest note, on disk first. More lines for the same
// checkpoint stay in memory: the stored ones are enough.
func (n *Node) adopt(s note.Signed) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	switch {
	case s.Size < n.newest.Size:
		return nil
	case s.Checkpoint == n.newest.Checkpoint:
		if len(s.Lines) > len(n.newest.Lines) {
			n.newest = s
		}
		return nil
	}
	if err := n.ledger.write(bucketNote, "newest", s.Note); err != nil {
		return fmt.Errorf("write %s: %w", n.ledger.path, err)
	}
	n.newest = s
	n.changed.broadcast()
	return nil
}

// askToSign asks for the checkpoint of the newest CUT. Caller holds mu.
func (n *Node) askToSign() {
	cut := n.ledger.state.LastCut()
	if cut == 0 {
		return
	}
	root, err := n.ledger.root(cut + 1)
	if err != nil {
		n.log.Error("root of the last CUT", "err", err)
		return
	}
	// A handover that is not complete yet is signed again: nothing above it can be.
	for _, r := range n.lists() {
		if r.From == 0 || r.From > cut || n.newest.Size >= r.From {
			continue
		}
		if before, err := n.ledger.root(r.From); err == nil {
			n.toSign = append(n.toSign, signJob{size: r.From, root: before})
		}
	}
	n.toSign = append(n.toSign, signJob{size: cut + 1, root: root})
}
