package fsm

import (
	"statnet/chain/record"
)

// Durations in milliseconds.
const (
	maxSampleAgeMS = 7 * 24 * 3600 * 1000 // a SAMPLE is refused this long after the end of its epoch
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

// checkCommitments validates the content of a SAMPLE against the roster, the proof system and the
// time.
func (s *State) checkCommitments(signer string, p *record.Sample, now uint64) error {
	end := (p.Epoch + 1) * epochMS
	switch {
	case !s.Proofs():
		return refuse(Unsupported, "SAMPLE by %s: this cluster has no proofs", signer)
	case p.ProofSystem != s.ProofSystem():
		return refuse(Unsupported, "SAMPLE by %s: proof system %.32q, this cluster has %q", signer, p.ProofSystem, s.ProofSystem())
	case (len(p.Beatless) > 0 || p.Idle) && !s.Has(BeatlessEpochs):
		return refuse(Unsupported, "SAMPLE by %s: the flags beatless and idle need protocol version %d", signer, BeatlessEpochs.Since())
	case p.Epoch == 0 || p.Epoch >= maxEpochNumber:
		return refuse(Malformed, "SAMPLE by %s: epoch %d is not within [1, %d)", signer, p.Epoch, maxEpochNumber)
	case now < end:
		return refuse(WrongPhase, "SAMPLE by %s: epoch %d ends at %d ms, ledger time is %d ms", signer, p.Epoch, end, now)
	case s.Has(Stays) && s.d.LedgerMS < end-epochMS: // otherwise a stay could still end before this epoch
		return refuse(WrongPhase, "SAMPLE by %s: epoch %d begins at %d ms, ledger time is %d ms", signer, p.Epoch, end-epochMS, s.d.LedgerMS)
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
