package zk

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

func TestApplyRefuses(t *testing.T) {
	old := State{Epoch: 5, N: 1, LastTS: 1_750_000, LastRR: 800}
	ok := func(f func(*EpochInput)) EpochInput {
		e := EpochInput{Epoch: 6, Beats: []Beat{{RR: 800, Gap: 50_000}, {RR: 810}}, Observed: 300, Rejected: 2047}
		f(&e)
		return e
	}
	for _, tt := range []struct {
		name string
		in   EpochInput
		want error
	}{
		{"nothing wrong", ok(func(e *EpochInput) {}), nil},
		{"same epoch", ok(func(e *EpochInput) { e.Epoch = 5 }), ErrWitness},
		{"epoch of 25 bits", EpochInput{Epoch: 1 << 24}, ErrWitness},
		{"largest epoch", EpochInput{Epoch: 1<<24 - 1}, nil},
		{"1280 beats", ok(func(e *EpochInput) { e.Beats = append(e.Beats[:1], repeat(1279, Beat{RR: 200})...) }), nil},
		{"1281 beats", ok(func(e *EpochInput) { e.Beats = append(e.Beats[:1], repeat(1280, Beat{RR: 200})...) }), ErrWitness},
		{"RR 199", ok(func(e *EpochInput) { e.Beats[1].RR = 199 }), ErrWitness},
		{"RR 200", ok(func(e *EpochInput) { e.Beats[1].RR = 200 }), nil},
		{"RR 3000", ok(func(e *EpochInput) { e.Beats[1].RR = 3000 }), nil},
		{"RR 3001", ok(func(e *EpochInput) { e.Beats[1].RR = 3001 }), ErrWitness},
		{"gap of 24 bits within", ok(func(e *EpochInput) { e.Beats[1].Gap = 1 << 24 }), ErrWitness},
		{"first gap of 48 bits", ok(func(e *EpochInput) { e.Beats[0].Gap = 1 << 48 }), ErrWitness},
		{"delta 1024", ok(func(e *EpochInput) { e.Delta = 1024 }), ErrWitness},
		{"delta -1024", ok(func(e *EpochInput) { e.Delta = -1024 }), nil},
		{"delta -1025", ok(func(e *EpochInput) { e.Delta = -1025 }), ErrWitness},
		{"delta without a beat", EpochInput{Epoch: 6, Delta: 1}, ErrWitness},
		{"301 seconds observed", ok(func(e *EpochInput) { e.Observed = 301 }), ErrWitness},
		{"2048 rejected", ok(func(e *EpochInput) { e.Rejected = 2048 }), ErrWitness},
		{"added intervals", ok(func(e *EpochInput) { e.All, e.Added = true, prematureBeats(1) }), nil},
		{"added intervals that are not counted", ok(func(e *EpochInput) { e.Added = prematureBeats(1) }), ErrWitness},
		{"first beat 8 ms early", ok(func(e *EpochInput) { e.Beats[0].Gap = 50_000 - 800 - 8 }), nil},
		{"first beat 9 ms early", ok(func(e *EpochInput) { e.Beats[0].Gap = 50_000 - 800 - 9 }), ErrWitness},
		{"last beat in the last millisecond", ok(func(e *EpochInput) { e.Beats[1].Gap = 299_999 - 800 - 810 }), nil},
		{"last beat at the end", ok(func(e *EpochInput) { e.Beats[1].Gap = 300_000 - 800 - 810 }), ErrWitness},
	} {
		if _, err := old.Apply(tt.in); !errors.Is(err, tt.want) {
			t.Errorf("%s: Apply = %v, want %v", tt.name, err, tt.want)
		}
	}
}

func TestApplyLeavesTheOldStateAlone(t *testing.T) {
	old := State{}
	if _, err := old.Apply(knownEpoch()); err != nil || old != (State{}) {
		t.Errorf("old state = %+v after Apply (%v)", old, err)
	}
}

func TestEpochStatementRefuses(t *testing.T) {
	modulus := [32]byte(fr.Modulus().FillBytes(make([]byte, 32)))
	com := State{N: 1}.Commit()
	for _, tt := range []struct {
		name string
		st   EpochStatement
		want error
	}{
		{"first epoch from genesis", EpochStatement{ComOld: GenesisCommitment(), ComNew: com, Epoch: 1}, nil},
		{"last epoch", EpochStatement{ComOld: com, ComNew: com, EpochOld: 1<<24 - 2, Epoch: 1<<24 - 1}, nil},
		{"epoch of 25 bits", EpochStatement{ComOld: com, ComNew: com, EpochOld: 1, Epoch: 1 << 24}, ErrStatement},
		{"same epoch", EpochStatement{ComOld: com, ComNew: com, EpochOld: 7, Epoch: 7}, ErrStatement},
		{"start that is not genesis", EpochStatement{ComOld: com, ComNew: com, Epoch: 1}, ErrStatement},
		{"old commitment not below p", EpochStatement{ComOld: modulus, ComNew: com, EpochOld: 1, Epoch: 2}, ErrStatement},
		{"new commitment not below p", EpochStatement{ComOld: com, ComNew: modulus, EpochOld: 1, Epoch: 2}, ErrStatement},
	} {
		if _, err := tt.st.bind(toyShape, [32]byte{}); !errors.Is(err, tt.want) {
			t.Errorf("%s: bind = %v, want %v", tt.name, err, tt.want)
		}
	}
}

func TestPlaintextRefuses(t *testing.T) {
	var big State
	big.N, big.Bins[3] = 1, 1
	for _, tt := range []struct {
		name   string
		change func(end *State)
		sel    uint64
		want   error
	}{
		{"S2 of 48 bits", func(end *State) { end.S2 = 1<<48 - 1 }, 1 << 3, nil},
		{"S2 of 49 bits", func(end *State) { end.S2 = 1 << 48 }, 1 << 3, ErrTooLarge},
		{"S2 of 49 bits, not selected", func(end *State) { end.S2 = 1 << 48 }, 1 << 1, nil},
		{"bin of 24 bits", func(end *State) { end.Bins[3] = 1 << 24 }, selHistogram, nil},
		{"bin of 25 bits", func(end *State) { end.Bins[3] = 1<<24 + 1 }, selHistogram, ErrTooLarge},
		{"sums that decrease", func(end *State) { end.N = 0 }, 1, ErrWitness},
		{"bins that decrease", func(end *State) { end.Bins[3] = 0 }, 1, ErrWitness},
		{"squares at their mean", func(end *State) { end.N, end.S1, end.S2 = 3, 1600, 1_280_000 }, 1, nil},
		{"squares below their mean", func(end *State) { end.N, end.S1, end.S2 = 3, 1600, 1_279_999 }, 1, ErrWitness},
	} {
		end := big
		tt.change(&end)
		if _, err := Plaintext(tt.sel, []State{big}, []State{end}); !errors.Is(err, tt.want) {
			t.Errorf("%s: Plaintext = %v, want %v", tt.name, err, tt.want)
		}
	}
	if _, err := Plaintext(1, nil, nil); !errors.Is(err, ErrStatement) {
		t.Errorf("no patient: Plaintext = %v, want %v", err, ErrStatement)
	}
}

func TestPlaintextOfNothingIsZero(t *testing.T) {
	got, err := Plaintext(0xffff, make([]State, 3), make([]State, 3))
	if err != nil || got[0] != 1 {
		t.Fatalf("Plaintext = %v, %v", got, err)
	}
	for i, v := range got[1:] {
		if v != 0 {
			t.Errorf("coefficient %d = %d, want 0", i+1, v)
		}
	}
}

func FuzzState(f *testing.F) {
	for _, s := range knownStates(f) {
		f.Add(s.Marshal())
	}
	f.Add(State{}.Marshal())
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, b []byte) {
		s, err := ParseState(b)
		if err != nil {
			if !errors.Is(err, ErrEncoding) {
				t.Errorf("ParseState = %v, want %v", err, ErrEncoding)
			}
			return
		}
		if !bytes.Equal(s.Marshal(), b) {
			t.Errorf("accepted %x, which encodes to %x", b, s.Marshal())
		}
	})
}

func TestParseStateRefusesDamage(t *testing.T) {
	for i, s := range knownStates(t) {
		version, good := byte(i+1), s.Marshal()
		if got, err := ParseState(good); err != nil || got != s || good[0] != version {
			t.Fatalf("round trip of version %d in version %d = %+v, %v", version, good[0], got, err)
		}
		damaged := map[string][]byte{"a byte short": good[:len(good)-1], "a byte too long": append(bytes.Clone(good), 0)}
		places := map[string]int{"version": 0, "a bin": 1 + 8*15 + 7, "N": 1 + 8*NumBins + 7, "pairs": 1 + 8*NumBins + 8}
		for at := StateSize; at < len(good); at += 8 {
			places[fmt.Sprint("the sum at ", at)] = at
		}
		for name, at := range places {
			damaged[name] = bytes.Clone(good)
			damaged[name][at] ^= 0x40
		}
		for other, size := range map[byte]int{1: StateSize, 2: StateSize + 3*8, 3: StateSize + 8*8} {
			if other != version {
				damaged[fmt.Sprint("labelled as version ", other)] = slices.Concat([]byte{other}, good[1:])
			}
			if other > version {
				damaged[fmt.Sprint("padded to version ", other)] = slices.Concat([]byte{other}, good[1:], make([]byte, size-len(good)))
			}
		}
		for name, b := range damaged {
			if _, err := ParseState(b); !errors.Is(err, ErrEncoding) {
				t.Errorf("version %d, %s: ParseState = %v, want %v", version, name, err, ErrEncoding)
			}
		}
	}
}

// TestParseStateRefusesContradictions changes one field of a possible state, to
// the last value that is possible or to the next one.
func TestParseStateRefusesContradictions(t *testing.T) {
	end := applied(t, State{}, knownEpoch()) // 6 beats, 4 pairs
	for _, tt := range []struct {
		name   string
		change func(s *State)
		want   error
	}{
		{"as many pairs as beats", func(s *State) { s.M = 6 }, nil},
		{"more pairs than beats", func(s *State) { s.M = 7 }, ErrEncoding},
		{"all pairs above 50 ms", func(s *State) { s.NN50 = 4 }, nil},
		{"more above 50 ms than pairs", func(s *State) { s.NN50 = 5 }, ErrEncoding},
		{"all pairs irregular", func(s *State) { s.NIRR = 4 }, nil},
		{"more irregular than pairs", func(s *State) { s.NIRR = 5 }, ErrEncoding},
		{"longest last interval", func(s *State) { s.LastRR = 3000 }, nil},
		{"last interval too long", func(s *State) { s.LastRR = 3001 }, ErrEncoding},
		{"beats without a last interval", func(s *State) { s.LastRR = 0 }, ErrEncoding},
		{"last time", func(s *State) { s.LastTS = 1<<48 - 1 }, nil},
		{"time out of range", func(s *State) { s.LastTS = 1 << 48 }, ErrEncoding},
		{"last epoch", func(s *State) { s.Epoch = 1<<24 - 1 }, nil},
		{"epoch out of range", func(s *State) { s.Epoch = 1 << 24 }, ErrEncoding},
		{"beats before the first epoch", func(s *State) { s.Epoch = 0 }, ErrEncoding},
	} {
		s := end
		tt.change(&s)
		if _, err := ParseState(s.Marshal()); !errors.Is(err, tt.want) {
			t.Errorf("%s: ParseState = %v, want %v", tt.name, err, tt.want)
		}
	}
}

// TestParseStateRefusesImpossibleSumsOfAllIntervals does the same for the fields of version 3.
func TestParseStateRefusesImpossibleSumsOfAllIntervals(t *testing.T) {
	end := knownStates(t)[2] // 6 accepted and 2 rejected beats; 8 intervals of 5,979 ms in 5 pairs
	for _, tt := range []struct {
		name   string
		change func(s *State)
		want   error
	}{
		{"more intervals than beats", func(s *State) { s.All.N = 9 }, ErrEncoding},
		{"counted since a later epoch", func(s *State) { s.All.N = 5 }, nil},
		{"as many pairs as intervals", func(s *State) { s.All.M = 8 }, nil},
		{"more pairs than intervals", func(s *State) { s.All.M = 9 }, ErrEncoding},
		{"shortest intervals", func(s *State) { s.All.S1, s.All.S2 = 8*200, 8*200*200 }, nil},
		{"intervals too short", func(s *State) { s.All.S1, s.All.S2 = 8*200-1, 8*200*200 }, ErrEncoding},
		{"longest intervals", func(s *State) { s.All.S1, s.All.S2 = 8*3000, 8*3000*3000 }, nil},
		{"intervals too long", func(s *State) { s.All.S1, s.All.S2 = 8*3000+1, 8*3000*3000 }, ErrEncoding},
		{"squares too large", func(s *State) { s.All.S1, s.All.S2 = 8*3000, 8*3000*3000+1 }, ErrEncoding},
		{"largest differences", func(s *State) { s.All.D2 = 5 * 2800 * 2800 }, nil},
		{"differences too large", func(s *State) { s.All.D2 = 5*2800*2800 + 1 }, ErrEncoding},
		{"sums without intervals", func(s *State) { s.All = Moments{S1: 1} }, ErrEncoding},
		{"a full epoch", func(s *State) { s.Epoch, s.REJ, s.All = 1, 4000, Moments{N: 3327, S1: 3327 * 200} }, nil},
		{"more than an epoch holds", func(s *State) { s.Epoch, s.REJ, s.All = 1, 4000, Moments{N: 3328, S1: 3328 * 200} }, ErrEncoding},
	} {
		s := end
		tt.change(&s)
		if _, err := ParseState(s.Marshal()); !errors.Is(err, tt.want) {
			t.Errorf("%s: ParseState = %v, want %v", tt.name, err, tt.want)
		}
	}
}
