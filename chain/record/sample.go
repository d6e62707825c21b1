package record

import (
	"bytes"
	"slices"
)

// Sample is a gateway's commitments to its patients' sums at an epoch's end.
type Sample struct {
	Epoch       uint64       `cbor:"1,keyasint"` // Unix seconds / 300
	Patients    []Commitment `cbor:"2,keyasint"` // sorted, <= MaxSamples
	ProofSystem string       `cbor:"3,keyasint"`
	Previous    uint64       `cbor:"4,keyasint"` // epoch of the gateway's previous SAMPLE (before version 4: its leaf), or 0

	// Anew lists the patients whose commitment chains are reset here, sorted. The gateway cannot
	// open their earlier commitments, or these belonged to another person. Since protocol version
	// 2.
	Anew []Pseudonym `cbor:"5,keyasint,omitempty"`

	// Beatless has a byte for each of Patients: 0 if the epoch is recorded, that is, has a beat in a
	// good signal, and otherwise how many epochs ago the patient's last recorded commitment was, at
	// most MaxBeatless. It is empty if all would be 0. Since protocol version 6.
	Beatless []byte `cbor:"6,keyasint,omitempty"`

	// Idle says that the gateway has no later epoch to commit to and expects none, so that readers
	// do not mistake it for lagging. Since protocol version 6.
	Idle bool `cbor:"7,keyasint,omitempty"`
}

// MaxBeatless is the number of epochs (an hour) for which commitments continue after the last recorded one.
const MaxBeatless = 12

// BeatlessAt returns the entry of [Sample.Beatless] for the i-th patient.
func (s *Sample) BeatlessAt(i int) uint8 {
	if len(s.Beatless) == 0 {
		return 0
	}
	return s.Beatless[i]
}

// ResetsChain reports whether the SAMPLE resets a patient's commitment chain.
func (s *Sample) ResetsChain(p Pseudonym) bool { return slices.Contains(s.Anew, p) }

// Commitment is one patient's entry in a SAMPLE.
type Commitment struct {
	_          struct{} `cbor:",toarray"`
	Patient    Pseudonym
	Commitment []byte // <= MaxCommitment bytes
	Proof      Hash
	ProofSize  uint64 // bytes
}

// Type implements Payload.
func (*Sample) Type() Type          { return TypeSample }
func (s *Sample) seq([]byte) uint64 { return s.Epoch }
func (*Sample) query([]byte) Hash   { return Hash{} }

func (s *Sample) check() error {
	if len(s.Patients) == 0 || len(s.Patients) > MaxSamples {
		return malformed("SAMPLE: %d patients, want 1 to %d", len(s.Patients), MaxSamples)
	}
	for i, c := range s.Patients {
		if len(c.Commitment) > MaxCommitment {
			return malformed("SAMPLE: commitment %d has %d bytes", i, len(c.Commitment))
		}
		if i > 0 && bytes.Compare(s.Patients[i-1].Patient[:], c.Patient[:]) >= 0 {
			return malformed("SAMPLE: patients not ascending")
		}
	}
	if !ascending(s.Anew) {
		return malformed("SAMPLE: patients with a reset chain are not ascending")
	}
	for _, p := range s.Anew {
		if !slices.ContainsFunc(s.Patients, func(c Commitment) bool { return c.Patient == p }) {
			return malformed("SAMPLE: resets the chain of a patient without a commitment")
		}
	}
	return s.checkBeatless()
}

func (s *Sample) checkBeatless() error {
	if len(s.Beatless) == 0 {
		return nil
	}
	if len(s.Beatless) != len(s.Patients) {
		return malformed("SAMPLE: %d beatless flags for %d patients", len(s.Beatless), len(s.Patients))
	}
	if longest := slices.Max(s.Beatless); longest == 0 || longest > MaxBeatless {
		return malformed("SAMPLE: beatless for %d epochs, want 1 to %d", longest, MaxBeatless)
	}
	return nil
}
