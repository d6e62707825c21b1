package strip

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"

	"statnet/ecg/event"
)

const (
	// NoECG is the value of Pause.Moves if no ECG was recorded in the pause.
	NoECG = 255

	// disturbedAmplitude is the amplitude, in 0.1 mV, from which a pause may be
	// false: electrode motion may have hidden beats.
	disturbedAmplitude = 10

	maxPauses = 127 // as an epoch counts
	pauseSize = 4 + 2 + 1
	epochMs   = 300_000

	notesVersion1 = 1 // pauses and the digest of the strip
	notesVersion2 = 2 // a summary of events, and the digests of the pauses and of the strip
	notesVersion3 = 3 // likewise, and the summary has AF and supraventricular ectopy

	// MaxNotesSize bounds the committed part of notes that have a summary.
	MaxNotesSize = 16 + 1 + version3MinSize + version3Slots*slotSize + 20 + 32
)

// Pause is an interval of more than 3 s between two heartbeats.
type Pause struct {
	End   uint32 // ms after the epoch's begin
	Ms    uint16 // at most Length
	Moves uint8  // peak-to-peak amplitude in the pause, 0.1 mV, or NoECG
}

// Disturbed reports whether the signal's amplitude in the pause is so large
// that it may hide beats. A pause without ECG is not disturbed.
func (p Pause) Disturbed() bool { return p.Moves >= disturbedAmplitude && p.Moves != NoECG }

// Notes holds the information about an epoch that its sums do not carry.
type Notes struct {
	Pauses []Pause        // those that the sums count, in order, at most 127
	Strip  [32]byte       // SHA-256 of the encoded strip; zero: none was kept
	Events *event.Summary // nil in version 1; its scope tells version 2 from 3
}

// Opening is the preimage of Rho, the randomness in an epoch's commitment. The
// zero value opens nothing.
type Opening struct {
	R     [16]byte // secret: it prevents guessing the notes from Rho
	Notes Notes

	omitted [20]byte // since version 2: the digest of pauses that are not listed
}

// Version1 returns the notes without their events, which is the form that
// ledger protocol versions before 6 commit to.
func (o Opening) Version1() Opening {
	o.Notes.Events = nil
	return o
}

// Version2 returns the notes in the form that ledger protocol version 6 commits to: without AF and
// supraventricular ectopy, and in version 1 if the source has no ECG.
func (o Opening) Version2() Opening {
	o.Notes.Events = WithoutAtrial(o.Notes.Events)
	return o
}

// WithoutPauses returns notes of version 2 or 3 without their list of pauses. Rho stays the same.
func (o Opening) WithoutPauses() Opening {
	o.omitted, o.Notes.Pauses = o.pausesDigest(), nil
	return o
}

// PausesOmitted reports whether the notes commit to pauses that they do not list.
func (o Opening) PausesOmitted() bool { return o.omitted != [20]byte{} }

func (o Opening) pausesDigest() [20]byte {
	if len(o.Notes.Pauses) == 0 {
		return o.omitted
	}
	return digest("statnet/v1/pauses\x00", appendPauses(nil, o.Notes.Pauses))
}

func digest(label string, b []byte) [20]byte {
	sum := sha256.Sum256(append([]byte(label), b...))
	return [20]byte(sum[:])
}

// Rho returns the digest that serves as the randomness of a committed state, so
// that the commitment also binds the notes. It hides them as long as R is
// secret.
func (o Opening) Rho() [20]byte {
	b := o.Encode()
	if o.Notes.Events != nil {
		b = b[:len(b)-pauseSize*len(o.Notes.Pauses)]
	}
	return digest("statnet/v1/notes\x00", b)
}

// Encode writes R and the notes. Versions 2 and 3 commit to a part of bounded size, which fixes the pauses
// by their digest; their list follows it and may be omitted.
//
//	version 1   R (16)  1  number of pauses (1)  pauses (7 each)  digest of the strip (32)
//	version 2   R (16)  2  summary (126)  digest of the pauses (20)  digest of the strip (32) │ pauses (7 each)
//	version 3   R (16)  3  summary (39 to 195), and the rest as in version 2
func (o Opening) Encode() []byte {
	n := o.Notes
	if n.Events == nil {
		return slices.Concat(o.R[:], appendPauses([]byte{notesVersion1, byte(len(n.Pauses))}, n.Pauses), n.Strip[:])
	}
	version, pauses := byte(notesVersion3), o.pausesDigest()
	if n.Events.Scope == event.ECGWithoutAtrial {
		version = notesVersion2
	}
	return appendPauses(slices.Concat(o.R[:], []byte{version}, EncodeSummary(n.Events), pauses[:], n.Strip[:]), n.Pauses)
}

func appendPauses(b []byte, pauses []Pause) []byte {
	for _, p := range pauses {
		b = binary.BigEndian.AppendUint32(b, p.End)
		b = append(binary.BigEndian.AppendUint16(b, p.Ms), p.Moves)
	}
	return b
}

// DecodeOpening is the inverse of Encode for the notes of an epoch. It accepts nothing that Encode
// does not write.
func DecodeOpening(b []byte, epoch int64) (o Opening, err error) {
	switch {
	case len(b) >= 18 && b[16] == notesVersion1 && len(b) == 18+pauseSize*int(b[17])+32:
		o.Notes.Strip = [32]byte(b[len(b)-32:])
		o.Notes.Pauses, err = decodePauses(b[18 : len(b)-32])
	case len(b) >= 18 && b[16] == notesVersion2:
		o, err = decodeWithSummary(b[17:], version2Size, epoch)
	case len(b) >= 18 && b[16] == notesVersion3:
		o, err = decodeWithSummary(b[17:], version3Size(b[17]), epoch)
	default:
		err = fmt.Errorf("read notes of %d bytes: %w", len(b), ErrFormat)
	}
	if err != nil {
		return Opening{}, err
	}
	o.R = [16]byte(b)
	return o, nil
}

// decodeWithSummary reads what follows R and the version in notes whose summary has the given size.
func decodeWithSummary(b []byte, size int, epoch int64) (o Opening, err error) {
	if len(b) < size+20+32 {
		return o, fmt.Errorf("read notes: %d bytes follow the version, want at least %d: %w", len(b), size+20+32, ErrFormat)
	}
	if o.Notes.Events, err = DecodeSummary(b[:size], epoch); err != nil {
		return o, err
	}
	b = b[size:]
	committed := [20]byte(b)
	o.Notes.Strip = [32]byte(b[20:])
	if o.Notes.Pauses, err = decodePauses(b[20+32:]); err != nil {
		return o, err
	}
	if len(o.Notes.Pauses) == 0 {
		o.omitted = committed
	}
	if o.pausesDigest() != committed {
		return o, fmt.Errorf("read notes: the pauses are not those of their digest: %w", ErrFormat)
	}
	return o, nil
}

func decodePauses(b []byte) (pauses []Pause, err error) {
	if len(b)%pauseSize != 0 || len(b) > maxPauses*pauseSize {
		return nil, fmt.Errorf("read notes: pauses of %d bytes: %w", len(b), ErrFormat)
	}
	for last := uint32(0); len(b) > 0; b = b[pauseSize:] {
		p := Pause{binary.BigEndian.Uint32(b), binary.BigEndian.Uint16(b[4:]), b[6]}
		if p.End < last || p.End >= epochMs || int64(p.Ms) > Length.Milliseconds() {
			return nil, fmt.Errorf("read notes: a pause of %d ms that ends after %d ms: %w", p.Ms, p.End, ErrFormat)
		}
		last, pauses = p.End, append(pauses, p)
	}
	return pauses, nil
}
