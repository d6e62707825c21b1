package chain

import (
	"bytes"
	"context"

	"statnet/chain/merkle"
	"statnet/chain/note"
	"statnet/chain/record"
)

const (
	maxSuspects    = 16      // contradictions that wait to become evidence
	maxEvidenceDoc = 1 << 20 // bytes of an evidence file
	evidenceSchema = "statnet.evidence.v1"
)

// suspicion is an observed contradiction. The evidence for it is assembled
// later, off Raft's goroutine.
type suspicion struct {
	leaf []byte // a refused record whose idempotency key the ledger holds with other bytes
	old  uint64 // index of the leaf with that key

	note note.Signed // or else a note whose root differs from the local tree's
}

// queueSuspicion queues a contradiction for [Node.NextEvidence]. The caller
// must hold mu.
func (n *Node) queueSuspicion(s suspicion) {
	if len(n.suspects) < maxSuspects {
		n.suspects = append(n.suspects, s)
	}
}

// NextEvidence blocks until this node has transferable evidence of
// equivocation: two records under one idempotency key, or two contradictory
// notes signed by one key. A note that contradicts only the local tree is not
// evidence yet. It is held until its key has also signed a quorum's note of at
// least that size.
func (n *Node) NextEvidence(ctx context.Context) ([]*record.Evidence, error) {
	var found []*record.Evidence
	for {
		next := n.changed.next()
		n.mu.Lock()
		waiting, halted := n.suspects, n.halted
		n.suspects = nil
		newest := n.newest
		n.mu.Unlock()
		for _, s := range waiting {
			es, done := n.evidenceOf(s, newest)
			found = append(found, es...)
			if !done {
				n.mu.Lock()
				n.queueSuspicion(s)
				n.mu.Unlock()
			}
		}
		switch {
		case len(found) > 0:
			return found, nil
		case halted != nil:
			return nil, halted
		}
		if !wait(ctx, next, nil) {
			return nil, ctx.Err()
		}
	}
}

// evidenceOf returns the evidence for a suspicion. done is false if a later
// note may still provide some.
func (n *Node) evidenceOf(s suspicion, newest note.Signed) (es []*record.Evidence, done bool) {
	if s.leaf != nil {
		old, err := n.ledger.leaf(s.old)
		if err != nil {
			return nil, true
		}
		e, err := record.Decode(old)
		if err != nil {
			return nil, true
		}
		return []*record.Evidence{equivocationEvidence(record.EvidenceTwoRecords, e.Signer, old, s.leaf)}, true
	}
	if newest.Size < s.note.Size {
		return nil, false
	}
	n.mu.RLock()
	keys := anyKeyPolicy(n.checkpointOrigin(), n.rosters())
	n.mu.RUnlock()
	es = newForkError(n.ledger, newest, s.note).Evidence(keys)
	return es, len(es) > 0
}

// equivocationEvidence returns evidence that accused signed both a and b where
// only one statement is allowed. It verifies no signature;
// [fsm.State.CheckEvidence] does.
func equivocationEvidence(kind uint8, accused string, a, b []byte) *record.Evidence {
	if bytes.Compare(a, b) > 0 {
		a, b = b, a
	}
	return &record.Evidence{Kind: kind, Accused: accused, First: a, Second: b}
}

// newForkError returns the proof that second contradicts newest, which is a
// note of l. second must not be larger than l.
func newForkError(l *ledger, newest, second note.Signed) *ForkError {
	e := &ForkError{First: newest.Note, Second: second.Note}
	if second.Size < newest.Size {
		e.proof, _ = forkProof(l, second.Size, newest.Size) // the notes are reported even without the proof
	}
	return e
}

// forkProof returns the root of l's first from leaves, with a consistency proof
// for a reader that knows the root of the first to leaves.
func forkProof(l *ledger, from, to uint64) (*record.ForkProof, error) {
	root, err := l.root(from)
	if err != nil {
		return nil, err
	}
	proof, err := merkle.ProveConsistency(from, to, l)
	if err != nil {
		return nil, err
	}
	return &record.ForkProof{Root: root, Proof: recordHashes(proof)}, nil
}

// Evidence returns evidence against each verifier whose key signed both notes.
// It returns none if First is the smaller note, because the proof would have to
// come from Second's ledger, which this node does not have.
func (e *ForkError) Evidence(p note.Policy) []*record.Evidence {
	a, errA := p.Open(e.First)
	b, errB := p.Open(e.Second)
	if errA != nil || errB != nil || a.Root == b.Root || a.Size != b.Size && e.proof == nil {
		return nil
	}
	var out []*record.Evidence
	for _, l := range a.Lines {
		for i, other := range b.Lines {
			if l.Key() != other.Key() {
				continue
			}
			found := equivocationEvidence(record.EvidenceTwoRoots, "verifier/"+b.Signers[i], a.Note, b.Note)
			if a.Size != b.Size {
				extra, err := record.EncodeStrict(*e.proof)
				if err != nil {
					return nil
				}
				found = &record.Evidence{Kind: record.EvidenceInconsistent, Accused: found.Accused, First: b.Note, Second: a.Note, Extra: extra}
			}
			out = append(out, found)
		}
	}
	return out
}
