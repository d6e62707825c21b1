package consensus

import (
	"context"

	"statnet/chain/internal/ledger"
	"statnet/chain/note"
	"statnet/chain/record"
)

const maxSuspects = 16 // contradictions that wait to become evidence

// suspicion is an observed contradiction. The evidence for it is assembled
// later, off Raft's goroutine.
type suspicion struct {
	leaf []byte // a refused record whose idempotency key the ledger holds with other bytes
	old  uint64 // index of the leaf with that key

	note note.Signed // or else a note whose root differs from the local tree's
}

// queueSuspicion queues a contradiction for [Node.NextEvidence]. The caller
// must hold the replica's lock.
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
		next := n.replica.Changed.Next()
		n.replica.Lock()
		waiting, halted := n.suspects, n.replica.Halted
		n.suspects = nil
		newest := n.replica.Newest
		n.replica.Unlock()
		for _, s := range waiting {
			es, done := n.evidenceOf(s, newest)
			found = append(found, es...)
			if !done {
				n.replica.Lock()
				n.queueSuspicion(s)
				n.replica.Unlock()
			}
		}
		switch {
		case len(found) > 0:
			return found, nil
		case halted != nil:
			return nil, halted
		}
		if !ledger.Wait(ctx, next, nil) {
			return nil, ctx.Err()
		}
	}
}

// evidenceOf returns the evidence for a suspicion. done is false if a later
// note may still provide some.
func (n *Node) evidenceOf(s suspicion, newest note.Signed) (es []*record.Evidence, done bool) {
	if s.leaf != nil {
		old, err := n.replica.Leaf(s.old)
		if err != nil {
			return nil, true
		}
		e, err := record.Decode(old)
		if err != nil {
			return nil, true
		}
		return []*record.Evidence{ledger.EquivocationEvidence(record.EvidenceTwoRecords, e.Signer, old, s.leaf)}, true
	}
	if newest.Size < s.note.Size {
		return nil, false
	}
	n.replica.RLock()
	keys := ledger.AnyKeyPolicy(n.checkpointOrigin(), n.replica.Rosters())
	n.replica.RUnlock()
	es = ledger.NewForkError(n.replica.Ledger, newest, s.note).Evidence(keys)
	return es, len(es) > 0
}
