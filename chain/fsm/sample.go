package fsm

import (
	"time"

	"statnet/chain/record"
)

// MaxSampleAge is how long after the end of an epoch the ledger accepts its SAMPLE.
const MaxSampleAge = 7 * 24 * time.Hour

// Durations in milliseconds.
const (
	maxSampleAgeMS = uint64(MaxSampleAge / time.Millisecond)
	epochMS        = record.WindowGrain * 1000
)

// Link is one entry in a chain of commitments. The zero Link is the start of a chain:
// epoch 0, no leaf, and the commitment to the empty state.
type Link struct {
	Epoch      uint64
	Leaf       uint64 // SAMPLE, if the ledger has it
	Decided    uint64 // leaf that accepted it
	Commitment record.Hash

	First uint64 // leaf that accepted the last reset before it, or 0 if there was none
	By    string // the gateway

	Beatless uint8 // epochs since the last recorded commitment; 0 if this one is recorded
}

// LastRecorded returns the epoch of the newest commitment, up to this one, that is not beatless.
func (l Link) LastRecorded() uint64 { return l.Epoch - uint64(l.Beatless) }

// Sample is a SAMPLE whose proofs are still to be verified.
type Sample struct {
	Gateway string
	Epoch   uint64
	Proofs  record.Hash    // manifest of its proving keys
	Record  *record.Sample // shared; callers must not modify it
	Base    []Link         // parallel to Record.Patients: the commitment from which each proof starts
}

// SampleFault is a refusal of an authentic SAMPLE that only a BATCH may make final. Another verifier
// may have found the SAMPLE valid a leaf earlier, so its gateway must not withdraw it before then.
// It occurs only under [BatchRefusals].
type SampleFault struct {
	Code    record.Code // for [record.Refused]
	Refusal error
}

func (f *SampleFault) Error() string { return f.Refusal.Error() }
func (f *SampleFault) Unwrap() error { return f.Refusal }

// CheckSample validates the signature, patients and time of a SAMPLE that is not on the ledger. tip
// returns the commitment that a chain must continue. The error is a [*SampleFault] if a BATCH must
// refuse the SAMPLE. The caller must verify the proofs.
func (s *State) CheckSample(leaf []byte, nowMS uint64, tip func(ChainID) Link) (*Sample, error) {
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
	return s.checkSample(e.Signer, p, nowMS, tip)
}

// RecheckSample repeats [State.CheckSample], without the signature, for a SAMPLE that was pending
// while the ledger grew. Before [BatchRefusals] it checks only that the SAMPLE continues its chains,
// because those versions accept a SAMPLE whose patient has left since it arrived.
func (s *State) RecheckSample(gateway string, p *record.Sample, nowMS uint64, tip func(ChainID) Link) (*Sample, error) {
	if !s.Has(BatchRefusals) {
		return s.withProofBases(gateway, p, tip)
	}
	return s.checkSample(gateway, p, nowMS, tip)
}

func (s *State) checkSample(signer string, p *record.Sample, nowMS uint64, tip func(ChainID) Link) (*Sample, error) {
	now := max(nowMS, s.d.LedgerMS)
	if err := s.checkEpoch(signer, p, now); err != nil {
		return nil, err
	}
	if err := s.checkCommitments(signer, p, now); err != nil {
		return nil, s.sampleFault(err)
	}
	x, err := s.withProofBases(signer, p, tip)
	if err != nil {
		return nil, s.sampleFault(err)
	}
	return x, nil
}

// sampleFault leaves a refusal to a BATCH, if the protocol version does so.
func (s *State) sampleFault(err error) error {
	if !s.Has(BatchRefusals) {
		return err
	}
	if r, ok := AsRefusal(err); ok && r.Code == Malformed {
		return &SampleFault{Code: record.CodeMalformed, Refusal: err}
	}
	return &SampleFault{Code: record.CodePolicy, Refusal: err}
}

// checkEpoch checks that a BATCH can decide on a SAMPLE now. A refusal covers all earlier epochs, so
// no BATCH may refuse an epoch that has not ended, whatever else is wrong with its SAMPLE.
func (s *State) checkEpoch(signer string, p *record.Sample, now uint64) error {
	end := (p.Epoch + 1) * epochMS
	switch {
	case !s.Proofs():
		return refuse(Unsupported, "SAMPLE by %s: this cluster has no proofs", signer)
	case p.Epoch == 0 || p.Epoch >= maxEpochNumber:
		return refuse(Malformed, "SAMPLE by %s: epoch %d is not within [1, %d)", signer, p.Epoch, maxEpochNumber)
	case p.Previous >= p.Epoch:
		return refuse(Malformed, "SAMPLE by %s: epoch %d follows epoch %d", signer, p.Epoch, p.Previous)
	case now < end:
		return refuse(WrongPhase, "SAMPLE by %s: epoch %d ends at %d ms, ledger time is %d ms", signer, p.Epoch, end, now)
	case s.Has(Stays) && s.d.LedgerMS < end-epochMS: // otherwise a stay could still end before this epoch
		return refuse(WrongPhase, "SAMPLE by %s: epoch %d begins at %d ms, ledger time is %d ms", signer, p.Epoch, end-epochMS, s.d.LedgerMS)
	}
	return nil
}

// checkCommitments validates the content of a SAMPLE against the stays, the proof system and the
// time.
func (s *State) checkCommitments(signer string, p *record.Sample, now uint64) error {
	end := (p.Epoch + 1) * epochMS
	hasFlags := len(p.Beatless) > 0 || p.Idle
	switch {
	case p.ProofSystem != s.ProofSystem() && !s.precedesThirdSystem(p):
		return refuse(Unsupported, "SAMPLE by %s: proof system %.32q, this cluster has %q", signer, p.ProofSystem, s.ProofSystem())
	case hasFlags && !s.Has(BeatlessEpochs):
		return refuse(Unsupported, "SAMPLE by %s: the flags beatless and idle need protocol version %d", signer, BeatlessEpochs.Since())
	case now > end+maxSampleAgeMS:
		return refuse(Late, "SAMPLE by %s: epoch %d ended %d s ago, more than 7 days", signer, p.Epoch, (now-end)/1000)
	}
	for i, c := range p.Patients {
		if stay, _ := s.stayAt(c.Patient, p.Epoch*record.WindowGrain); stay.Gateway != signer {
			return refuseByPolicy("P1", "SAMPLE by %s: entry %d is about a patient who is not its own", signer, i)
		}
		if !isFieldElement(c.Commitment) {
			return refuse(Malformed, "SAMPLE by %s: commitment of entry %d (%d bytes) is not a field element", signer, i, len(c.Commitment))
		}
		if err := checkProof(true, "SAMPLE", signer, c.Proof, c.ProofSize, record.EpochProofSize); err != nil {
			return err
		}
	}
	return nil
}

// precedesThirdSystem reports whether a SAMPLE names an older proof system, for an epoch that had begun
// when /3 replaced it. Verifiers may have found its proofs valid before the change, and a signed epoch
// cannot be committed again.
func (s *State) precedesThirdSystem(p *record.Sample) bool {
	isOlder := p.ProofSystem == record.ProofGroth16 || p.ProofSystem == record.ProofRhythm
	isEarlier := p.Epoch*record.WindowGrain < s.AllFrom()
	return s.ProofSystem() == record.ProofAllIntervals && isOlder && isEarlier
}

// withProofBases returns a SAMPLE with the commitment from which each patient's proof must start.
func (s *State) withProofBases(signer string, p *record.Sample, tip func(ChainID) Link) (*Sample, error) {
	x := &Sample{Gateway: signer, Epoch: p.Epoch, Proofs: s.Manifest(), Record: p}
	for i, c := range p.Patients {
		t := tip(s.ChainAt(c.Patient, p.Epoch))
		if p.Epoch <= t.Epoch {
			return nil, refuse(Stale, "SAMPLE by %s: entry %d of epoch %d, leaf %d has epoch %d", signer, i, p.Epoch, t.Leaf, t.Epoch)
		}
		if p.ResetsChain(c.Patient) {
			t = Link{}
		}
		if n := uint64(p.BeatlessAt(i)); n != 0 && t.LastRecorded()+n != p.Epoch {
			return nil, refuse(Malformed, "SAMPLE by %s: entry %d of epoch %d is beatless for %d epochs, its last recorded epoch is %d", signer, i, p.Epoch, n, t.LastRecorded())
		}
		x.Base = append(x.Base, t)
	}
	return x, nil
}
