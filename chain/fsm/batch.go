package fsm

import (
	"slices"

	"statnet/chain/record"
)

// Verifiers judge SAMPLEs and key shares first, and the ledger keeps one BATCH for many of
// them. What was committed to is not in the state: verifiers keep all of it beside theirs, a
// gateway its own patients', everybody else nothing.
//
//	SAMPLE ─▶ verifiers: CheckSample, proofs ─▶ list ─▶ q approvals ─▶ BATCH
//	ANSWER ─▶ verifiers: CheckAnswer

// Commitments are those that were accepted.
type Commitments interface {
	// Newest is the patient's newest one of an epoch before epoch that was accepted below
	// leaf, of whatever part of the chain; the zero Link for none.
	Newest(p record.Pseudonym, epoch, leaf uint64) Link
}

// Refusal of a SAMPLE by a BATCH.
type refusedSample struct {
	Leaf  uint64      `cbor:"Leaf"` // BATCH
	Epoch uint64      `cbor:"Epoch"`
	Code  record.Code `cbor:"Code"`
}

// Keep has the state read commitments from c. Step never asks c: it depends on the leaves
// alone.
func (s *State) Keep(c Commitments) { s.beside = c }

// LastBatch is the leaf of the newest BATCH, 0 if there is none.
func (s *State) LastBatch() uint64 { return s.d.LastBatch }

// RefusedSample says whether BATCHes have refused a gateway's SAMPLE of an epoch that none
// accepted, and why: with the newest refused one falls everything before it that is not
// accepted.
func (s *State) RefusedSample(gateway string, epoch uint64) (record.Code, bool) {
	r, ok := s.d.Refused[gateway]
	return r.Code, ok && epoch <= r.Epoch
}

// batch takes note of SAMPLEs that a quorum of verifiers has accepted.
func (s *State) batch(index uint64, b *record.Batch) (apply, error) {
	last := s.d.LastBatch
	switch {
	case !s.Proofs():
		return nil, refuse(Unsupported, "BATCH: this cluster has no proofs")
	case !s.follows(b.Body.Previous, last, index):
		return nil, refuse(Stale, "BATCH follows leaf %d, the last one is leaf %d", b.Body.Previous, last)
	}
	for _, j := range b.Body.Keys {
		if _, share := s.keyProof(j.Leaf); share == nil {
			return nil, refuse(Stale, "BATCH: leaf %d is no key share that waits for it", j.Leaf)
		}
	}
	if err := s.approved(record.TypeBatch, 0, b.Body, b.Approvals); err != nil {
		return nil, err
	}
	return func() bool {
		s.d.LastBatch = index
		for _, r := range b.Body.Refused {
			s.d.Refused[r.Gateway] = refusedSample{Leaf: index, Epoch: r.Epoch, Code: r.Code}
		}
		for _, j := range b.Body.Keys {
			s.judgeKey(index, j.Leaf, j.Code)
		}
		return true
	}, nil
}

// CheckSample holds a SAMPLE that is not logged to its signature, the roster and the time.
// tip is what a patient's commitment must continue. Whether the proofs are valid is left.
func (s *State) CheckSample(leaf []byte, nowMS uint64, tip func(record.Pseudonym) Link) (*Sample, error) {
	e, err := record.Decode(leaf)
	if err != nil {
		return nil, decodeRefusal(err)
	}
	p, ok := e.Payload.(*record.Sample)
	if !ok {
		return nil, refuse(Malformed, "%s by %s is no SAMPLE", e.Type, e.Signer)
	}
	if err := s.authentic(e); err != nil {
		return nil, err
	}
	if err := s.checkCommitments(e.Signer, p, max(nowMS, s.d.LedgerMS)); err != nil {
		return nil, err
	}
	if p.Previous >= p.Epoch {
		return nil, refuse(Malformed, "SAMPLE by %s: epoch %d follows epoch %d", e.Signer, p.Epoch, p.Previous)
	}
	x := &Sample{Gateway: e.Signer, Epoch: p.Epoch, Proofs: s.Manifest(), Record: p}
	if x.Base, err = bases(e.Signer, p, tip); err != nil {
		return nil, err
	}
	return x, nil
}

// bases lists what the proofs of a SAMPLE must start from.
func bases(signer string, p *record.Sample, tip func(record.Pseudonym) Link) (out []Link, err error) {
	for i, c := range p.Patients {
		t := tip(c.Patient)
		if p.Epoch <= t.Epoch {
			return nil, refuse(Stale, "SAMPLE by %s: entry %d of epoch %d, leaf %d has epoch %d", signer, i, p.Epoch, t.Leaf, t.Epoch)
		}
		if p.BeginsAnew(c.Patient) {
			t = Link{}
		}
		if n := uint64(p.BeatlessAt(i)); n != 0 && t.LastRecorded()+n != p.Epoch {
			return nil, refuse(Malformed, "SAMPLE by %s: entry %d of epoch %d is beatless for %d epochs, its last recorded epoch is %d", signer, i, p.Epoch, n, t.LastRecorded())
		}
		out = append(out, t)
	}
	return out, nil
}

// CheckAnswer holds an ANSWER to what is committed, for who judges it: Step cannot.
func (s *State) CheckAnswer(q *Query, gateway string, a *record.Answer) error {
	if !q.Proven() || a.Declined() {
		return nil
	}
	err := s.checkOpened(gateway, q, a)
	if err == nil && q.Course() {
		err = s.checkChains(gateway, q, a)
	}
	if err != nil {
		return err
	}
	omitted, anew := s.Missing(q, gateway, a.AllPatients())
	if a.Omitted != omitted || !slices.Equal(a.Anew, anew) {
		return refuse(Malformed, "ANSWER by %s: says that %d patients are omitted and %d began anew, there are %d and %d", gateway, a.Omitted, len(a.Anew), omitted, len(anew))
	}
	return nil
}

// Missing is what an ANSWER about these patients must say of the rest: how many more of
// the gateway's have commitments in the time that the question takes of them, and which of its
// own began anew in it.
func (s *State) Missing(q *Query, gateway string, in []record.Pseudonym) (omitted uint64, anew []record.Pseudonym) {
	sorted := record.SortPseudonyms(slices.Clone(in))
	held, _ := q.Held(gateway)
	last := record.Pseudonym{}
	for _, b := range s.Places(q, common(held, q.Patients)) {
		if b.End.By != gateway || b.Patient == last { // another gateway's, or her second place
			continue
		}
		last = b.Patient
		if !contains(sorted, b.Patient) {
			omitted++
		} else if b.Start.Leaf == 0 && b.End.First != 0 {
			anew = append(anew, b.Patient)
		}
	}
	return omitted, anew
}

// inNewest is Accepted of the part of the chain that is the newest one below leaf.
func (s *State) inNewest(p record.Pseudonym, epoch, leaf uint64) Link {
	l := s.Accepted(p, epoch, leaf)
	if l.First != s.Accepted(p, maxEpochNumber, leaf).First {
		return Link{}
	}
	return l
}

func (s *State) boundIn(w record.Span, leaf uint64, p record.Pseudonym) Bound {
	return Bound{Patient: p, Span: w, Start: s.inNewest(p, w.From/record.WindowGrain, leaf), End: s.inNewest(p, w.To/record.WindowGrain, leaf)}
}

// dataWithin keeps the patients of whom a recorded epoch in the window was committed to below
// leaf.
func (s *State) dataWithin(w record.Span, leaf uint64, patients []record.Pseudonym) []record.Pseudonym {
	return slices.DeleteFunc(slices.Clone(patients), func(p record.Pseudonym) bool {
		return s.Accepted(p, w.From/record.WindowGrain, leaf).Epoch >= s.Accepted(p, w.To/record.WindowGrain, leaf).LastRecorded()
	})
}
