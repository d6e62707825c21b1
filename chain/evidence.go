package chain

import (
	"bytes"
	"context"

	"statnet/chain/merkle"
	"statnet/chain/note"
	"statnet/chain/record"
)

const (
	maxSuspects    = 16      // contradictions that wait to be shown
	maxEvidenceDoc = 1 << 20 // bytes of an evidence file
	evidenceSchema = "statnet.evidence.v1"
)

// suspicion is a contradiction as it was seen; what shows it is put together
// later, off raft's thread.
type suspicion struct {
	leaf []byte // a refused record whose idem key the ledger has with other bytes
	old  uint64 // the leaf that has it

	note note.Signed // or a note over another tree than the own one
}

// suspect queues a contradiction. Caller holds mu.
func (n *Node) suspect(s suspicion) {
	if len(n.suspects) < maxSuspects {
		n.suspects = append(n.suspects, s)
	}
}

// NextEvidence waits for misbehaviour that this node can show to anyone: two
// records under one idem key, or two notes of one key that contradict each
// other. A note that contradicts only this node's tree is none yet; it is held
// until its key has signed something larger.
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
				n.suspect(s)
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

// evidenceOf is what proves a suspicion; done is false while more may come.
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
		return []*record.Evidence{twoOf(record.EvidenceTwoRecords, e.Signer, old, s.leaf)}, true
	}
	if newest.Size < s.note.Size {
		return nil, false
	}
	n.mu.RLock()
	keys := anyKey(n.signs(), n.lists())
	n.mu.RUnlock()
	es = forkOf(n.ledger, newest, s.note).Evidence(keys)
	return es, len(es) > 0
}

// twoOf is the evidence that somebody has signed two statements where one is allowed. It checks
// no signature: State.CheckEvidence does.
func twoOf(kind uint8, accused string, a, b []byte) *record.Evidence {
	if bytes.Compare(a, b) > 0 {
		a, b = b, a
	}
	return &record.Evidence{Kind: kind, Accused: accused, First: a, Second: b}
}

// forkOf shows that second, of at most l's size, contradicts newest, which is l's.
func forkOf(l *ledger, newest, second note.Signed) *ForkError {
	e := &ForkError{First: newest.Note, Second: second.Note}
	if second.Size < newest.Size {
		e.proof, _ = forkProof(l, second.Size, newest.Size) // without it the notes are shown all the same
	}
	return e
}

// forkProof shows the root of a ledger's first from leaves to a reader who has the
// root of its first to leaves.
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

// Evidence lists what a fork shows about single verifiers: those whose key
// signed both notes. If First is the smaller one it takes a proof from Second's
// ledger, which is not known here: the list is empty then.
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
			found := twoOf(record.EvidenceTwoRoots, "verifier/"+b.Signers[i], a.Note, b.Note)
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
