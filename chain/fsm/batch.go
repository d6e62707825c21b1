package fsm

import (
	"slices"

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
// state still depends on the leaves alone.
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

// CheckSample validates the signature, patients and time of a SAMPLE that is not on the ledger. tip
// returns the commitment that a patient's chain must continue. The caller must verify the proofs.
func (s *State) CheckSample(leaf []byte, nowMS uint64, tip func(record.Pseudonym) Link) (*Sample, error) {
	e, err := record.Decode(leaf)
	if err != nil {
		return nil, decodeRefusal(err)
	}
	p, ok := e.Payload.(*record.Sample)
	if !ok {
		return nil, refuse(Malformed, "%s by %s is not a SAMPLE", e.Type, e.Signer)
	}
	if err := s.authenticate(e); err != nil {
		return nil, err
	}
	if err := s.checkCommitments(e.Signer, p, max(nowMS, s.d.LedgerMS)); err != nil {
		return nil, err
	}
	if p.Previous >= p.Epoch {
		return nil, refuse(Malformed, "SAMPLE by %s: epoch %d follows epoch %d", e.Signer, p.Epoch, p.Previous)
	}
	x := &Sample{Gateway: e.Signer, Epoch: p.Epoch, Proofs: s.Manifest(), Record: p}
	if x.Base, err = proofBases(e.Signer, p, tip); err != nil {
		return nil, err
	}
	return x, nil
}

// proofBases returns, for each patient of a SAMPLE, the commitment from which the proof must start.
func proofBases(signer string, p *record.Sample, tip func(record.Pseudonym) Link) (out []Link, err error) {
	for i, c := range p.Patients {
		t := tip(c.Patient)
		if p.Epoch <= t.Epoch {
			return nil, refuse(Stale, "SAMPLE by %s: entry %d of epoch %d, leaf %d has epoch %d", signer, i, p.Epoch, t.Leaf, t.Epoch)
		}
		if p.ResetsChain(c.Patient) {
			t = Link{}
		}
		if n := uint64(p.BeatlessAt(i)); n != 0 && t.LastRecorded()+n != p.Epoch {
			return nil, refuse(Malformed, "SAMPLE by %s: entry %d of epoch %d is beatless for %d epochs, its last recorded epoch is %d", signer, i, p.Epoch, n, t.LastRecorded())
		}
		out = append(out, t)
	}
	return out, nil
}

// CheckAnswer checks that an ANSWER opens the right commitments and states its omissions correctly.
// Verifiers call it, because [State.Step] has no access to commitments.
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
	omitted, reset := s.Omissions(q, gateway, a.AllPatients())
	if a.Omitted != omitted || !slices.Equal(a.Anew, reset) {
		return refuse(Malformed, "ANSWER by %s: states %d omitted patients and %d reset chains, want %d and %d", gateway, a.Omitted, len(a.Anew), omitted, len(reset))
	}
	return nil
}

// Omissions returns the omissions that a gateway's ANSWER about the patients in must state. omitted
// counts the gateway's other patients that have commitments in the queried time, and reset lists
// the included patients whose chains were reset in it.
func (s *State) Omissions(q *Query, gateway string, in []record.Pseudonym) (omitted uint64, reset []record.Pseudonym) {
	sorted := record.SortPseudonyms(slices.Clone(in))
	held, _ := q.Held(gateway)
	last := record.Pseudonym{}
	for _, b := range s.Bounds(q, intersect(held, q.Patients)) {
		if b.End.By != gateway || b.Patient == last { // another gateway's patient, or a further span of the same one
			continue
		}
		last = b.Patient
		if !contains(sorted, b.Patient) {
			omitted++
		} else if b.Start.Leaf == 0 && b.End.First != 0 {
			reset = append(reset, b.Patient)
		}
	}
	return omitted, reset
}

// acceptedSinceReset is like [State.AcceptedLink], but ignores commitments from before the chain's last
// reset below leaf.
func (s *State) acceptedSinceReset(p record.Pseudonym, epoch, leaf uint64) Link {
	l := s.AcceptedLink(p, epoch, leaf)
	if l.First != s.AcceptedLink(p, maxEpochNumber, leaf).First {
		return Link{}
	}
	return l
}

// boundOf returns the commitments that enclose a span of a patient's time, as accepted below leaf.
func (s *State) boundOf(w record.Span, leaf uint64, p record.Pseudonym) Bound {
	return Bound{Patient: p, Span: w, Start: s.acceptedSinceReset(p, w.From/record.WindowGrain, leaf), End: s.acceptedSinceReset(p, w.To/record.WindowGrain, leaf)}
}

// recordedIn returns the patients that have a commitment to a recorded epoch in the window,
// accepted below leaf.
func (s *State) recordedIn(w record.Span, leaf uint64, patients []record.Pseudonym) []record.Pseudonym {
	return slices.DeleteFunc(slices.Clone(patients), func(p record.Pseudonym) bool {
		return s.AcceptedLink(p, w.From/record.WindowGrain, leaf).Epoch >= s.AcceptedLink(p, w.To/record.WindowGrain, leaf).LastRecorded()
	})
}
