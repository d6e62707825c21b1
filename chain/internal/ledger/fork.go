package ledger

import (
	"bytes"
	"fmt"

	"statnet/chain/merkle"
	"statnet/chain/note"
	"statnet/chain/record"
)

// ForkError carries transferable proof that a quorum equivocated: it signed two
// inconsistent ledgers.
type ForkError struct {
	First, Second []byte // notes, each cosigned by a quorum

	// proof shows that First's ledger has a different root at Second's size. It
	// is nil unless Second is the smaller one.
	proof *record.ForkProof
}

// Error implements error.
func (e *ForkError) Error() string {
	return fmt.Sprintf("two ledgers: notes of %d and %d bytes contradict each other", len(e.First), len(e.Second))
}

// Unwrap makes errors.Is(err, ErrFork) hold.
func (e *ForkError) Unwrap() error { return ErrFork }

// NewForkError returns the proof that second contradicts newest, which is a
// note of l. second must not be larger than l.
func NewForkError(l *Ledger, newest, second note.Signed) *ForkError {
	e := &ForkError{First: newest.Note, Second: second.Note}
	if second.Size < newest.Size {
		e.proof, _ = ForkProof(l, second.Size, newest.Size) // the notes are reported even without the proof
	}
	return e
}

// ForkProof returns the root of l's first from leaves, with a consistency proof
// for a reader that knows the root of the first to leaves.
func ForkProof(l *Ledger, from, to uint64) (*record.ForkProof, error) {
	root, err := l.Root(from)
	if err != nil {
		return nil, err
	}
	proof, err := merkle.ProveConsistency(from, to, l)
	if err != nil {
		return nil, err
	}
	return &record.ForkProof{Root: root, Proof: RecordHashes(proof)}, nil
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
			found := EquivocationEvidence(record.EvidenceTwoRoots, "verifier/"+b.Signers[i], a.Note, b.Note)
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

// EquivocationEvidence returns evidence that accused signed both a and b where
// only one statement is allowed. It verifies no signature;
// [fsm.State.CheckEvidence] does.
func EquivocationEvidence(kind uint8, accused string, a, b []byte) *record.Evidence {
	if bytes.Compare(a, b) > 0 {
		a, b = b, a
	}
	return &record.Evidence{Kind: kind, Accused: accused, First: a, Second: b}
}
