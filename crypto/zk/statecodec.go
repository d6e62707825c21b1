package zk

import (
	"encoding/binary"
	"fmt"
)

// StateSize is the length of an encoded State: a version byte, the sums, and
// the fields that link it to the next epoch. A state with rhythm counts appends
// three more sums.
const StateSize = 1 + 8*(NumBins+11) + 4 + 8 + 2 + 20

const (
	stateVersion  = 1
	rhythmVersion = 2
)

// sums lists the additive fields in the order of their encoding.
func (s *State) sums() [11]*uint64 {
	return [11]*uint64{&s.N, &s.M, &s.NN50, &s.NIRR, &s.OBS, &s.REJ, &s.S1, &s.S2, &s.D2, &s.H1, &s.H2}
}

func (s *State) rhythm() [3]*uint64 { return [3]*uint64{&s.Analysable, &s.Irregular, &s.Pauses} }

// Marshal encodes the state. The result is secret, because Rho opens the
// commitment. A state without rhythm counts is written in the format that older
// builds read.
func (s State) Marshal() []byte {
	version := byte(stateVersion)
	if s.Analysable != 0 || s.Pauses != 0 {
		version = rhythmVersion
	}
	b := append(make([]byte, 0, StateSize+24), version)
	for _, n := range s.Bins {
		b = binary.BigEndian.AppendUint64(b, n)
	}
	for _, v := range s.sums() {
		b = binary.BigEndian.AppendUint64(b, *v)
	}
	b = binary.BigEndian.AppendUint32(b, s.Epoch)
	b = binary.BigEndian.AppendUint64(b, s.LastTS)
	b = binary.BigEndian.AppendUint16(b, s.LastRR)
	b = append(b, s.Rho[:]...)
	if version == rhythmVersion {
		for _, v := range s.rhythm() {
			b = binary.BigEndian.AppendUint64(b, *v)
		}
	}
	return b
}

// ParseState decodes the output of [State.Marshal]. It returns [ErrEncoding]
// for any other length or version, and for a state that no sequence of epochs
// can produce, so that a gateway does not commit to corrupted data.
//
// It does not check the state against a commitment; compare [State.Commit] for
// that.
func ParseState(b []byte) (State, error) {
	first := len(b) == StateSize && b[0] == stateVersion
	if !first && (len(b) != StateSize+24 || b[0] != rhythmVersion) {
		return State{}, fmt.Errorf("state of %d bytes, want %d of version %d, or %d of version %d: %w",
			len(b), StateSize, stateVersion, StateSize+24, rhythmVersion, ErrEncoding)
	}
	b = b[1:]
	var s State
	for k := range s.Bins {
		s.Bins[k], b = binary.BigEndian.Uint64(b), b[8:]
	}
	for _, v := range s.sums() {
		*v, b = binary.BigEndian.Uint64(b), b[8:]
	}
	s.Epoch = binary.BigEndian.Uint32(b)
	s.LastTS = binary.BigEndian.Uint64(b[4:])
	s.LastRR = binary.BigEndian.Uint16(b[12:])
	copy(s.Rho[:], b[14:])
	if !first {
		b = b[14+len(s.Rho):]
		for _, v := range s.rhythm() {
			*v, b = binary.BigEndian.Uint64(b), b[8:]
		}
	}
	if first == (s.Analysable != 0 || s.Pauses != 0) || !s.possible() {
		return State{}, fmt.Errorf("state contradicts itself: %w", ErrEncoding)
	}
	return s, nil
}

// possible reports whether some sequence of epochs can lead to the sums.
func (s *State) possible() bool {
	var beats uint64
	for _, n := range s.Bins {
		if n > s.N {
			return false // also keeps the sum below from wrapping
		}
		beats += n
	}
	limit := uint64(s.Epoch) * MaxBeats
	rrOK := s.LastRR >= MinRR && s.LastRR <= MaxRR
	return s.Epoch <= maxEpoch && s.LastTS < maxFirstGap && beats == s.N && s.N <= limit &&
		rrOK == (s.N > 0) && (rrOK || s.LastRR == 0) && s.M <= s.N && s.NN50 <= s.M && s.NIRR <= s.M &&
		s.Irregular <= s.Analysable && s.Analysable <= uint64(s.Epoch) && s.Pauses <= s.REJ
}
