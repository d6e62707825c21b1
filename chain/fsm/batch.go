package fsm

import (
	"statnet/chain/record"
)

// Verifiers validate SAMPLEs and key shares off the ledger, and one BATCH records their decision on
// many. The commitments themselves are not in the state. A verifier stores all of them in a
// separate index, a gateway stores those of its own patients, and other nodes store none.
//
//	SAMPLE ─▶ verifiers: CheckSample, proofs ─▶ list ─▶ q approvals ─▶ BATCH
//	ANSWER ─▶ verifiers: CheckAnswer

// Commitments is an index of the accepted commitments.
type Commitments interface {
	// Newest returns the patient's newest commitment to an epoch before epoch that was accepted
	// below leaf, even if the chain was reset afterwards. It returns the zero [Link] if there is
	// none.
	Newest(p record.Pseudonym, epoch, leaf uint64) Link
}

// refusedSample records that a BATCH refused a SAMPLE.
type refusedSample struct {
	Leaf  uint64      `cbor:"Leaf"` // BATCH
	Epoch uint64      `cbor:"Epoch"`
	Code  record.Code `cbor:"Code"`
}

// SetCommitments sets the index from which the state reads commitments. [State.Step] never uses it, so the
// state still depends on the leaves alone. With proofs, a method that reads commitments panics without an index.
func (s *State) SetCommitments(c Commitments) { s.commitments = c }

// LastBatch returns the leaf index of the newest BATCH, or 0 if there is none.
func (s *State) LastBatch() uint64 { return s.d.LastBatch }

// RefusedSample reports whether a gateway's SAMPLE of an epoch was refused, and why. The caller
// must know that no BATCH accepted it: the state has only the newest refusal, which also covers
// every earlier epoch that was not accepted.
func (s *State) RefusedSample(gateway string, epoch uint64) (record.Code, bool) {
	r, ok := s.d.Refused[gateway]
	return r.Code, ok && epoch <= r.Epoch
}

// validateBatch validates a BATCH, in which a quorum of verifiers decides on SAMPLEs and key
// shares.
func (s *State) validateBatch(index uint64, b *record.Batch) (effect, error) {
	last := s.d.LastBatch
	switch {
	case !s.Proofs():
		return nil, refuse(Unsupported, "BATCH: this cluster has no proofs")
	case !s.followsLast(b.Body.Previous, last, index):
		return nil, refuse(Stale, "BATCH follows leaf %d, the last one is leaf %d", b.Body.Previous, last)
	}
	for _, j := range b.Body.Keys {
		if _, share := s.pendingKeyProof(j.Leaf); share == nil {
			return nil, refuse(Stale, "BATCH: leaf %d is not a pending key share", j.Leaf)
		}
	}
	if err := s.requireApprovals(record.TypeBatch, 0, b.Body, b.Approvals); err != nil {
		return nil, err
	}
	return func() bool {
		s.d.LastBatch = index
		for _, r := range b.Body.Refused {
			s.d.Refused[r.Gateway] = refusedSample{Leaf: index, Epoch: r.Epoch, Code: r.Code}
		}
		for _, j := range b.Body.Keys {
			s.decideKeyShare(index, j.Leaf, j.Code)
		}
		return true
	}, nil
}
