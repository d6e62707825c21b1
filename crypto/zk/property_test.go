package zk

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"statnet/test/must"
)

// reencrypt makes the ciphertext of w under a new key, after a test changed w.
func reencrypt(t testing.TB, s sampler, st *AnswerStatement, w AnswerWitness) {
	t.Helper()
	a, b := s.uniform(), s.uniform()
	var err error
	st.PublicKey, err = newPublicKey(s.sh, a, b)
	must.OK(t, err)
	st.encrypt(s.sh, a, b, w)
}

// restate recomputes the commitments, plaintext and ciphertext after a test has changed the states of
// w.
func restate(t testing.TB, s sampler, st *AnswerStatement, w *AnswerWitness) {
	t.Helper()
	for i := range w.Start {
		st.Start[i], st.End[i] = w.Start[i].Commit(), w.End[i].Commit()
	}
	var err error
	w.M, err = Plaintext(st.Sel, w.Start, w.End)
	must.OK(t, err)
	reencrypt(t, s, st, *w)
}

// filled is the polynomial whose every coefficient is v.
func filled(sh shape, v int8) []int8 { return slices.Repeat([]int8{v}, sh.n) }

func wantAnswer(t testing.TB, st AnswerStatement, w AnswerWitness) {
	t.Helper()
	a, err := answerAttempt(legacyToy, st, w)
	must.OK(t, err)
	wantSolved(t, legacyToy, st, a)
}

func TestAnswersOfOneToSixteenPatients(t *testing.T) {
	for p := 1; p <= MaxPatients; p++ {
		st, w := newSampler(legacyToy, uint64(p)).someAnswer(t, p, 0xffff)
		if got, want := st.circuit() == Answer4, p <= 4; got != want {
			t.Errorf("%d patients use %s", p, st.circuit())
		}
		wantAnswer(t, st, w)
	}
}

// TestEverySelectionBit checks that each selection bit reveals its own values and nothing else.
func TestEverySelectionBit(t *testing.T) {
	for _, bit := range []int{0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 20, 21, 43} {
		sel := uint64(1 | 1<<bit)
		st, w := newSampler(legacyToy, 77).someAnswer(t, 2, sel)
		wantAnswer(t, st, w)
		for i, v := range w.M {
			if v != 0 && !coefficientOf(bit, i) && !coefficientOf(0, i) {
				t.Errorf("selection %04x: coefficient %d is not zero", sel, i)
			}
		}
	}
}

// coefficientOf says whether a bit of Sel may fill coefficient i.
func coefficientOf(bit, i int) bool {
	switch bit {
	case 14:
		return i == 0
	case 15:
		return i >= 128
	case 16:
		return i >= 57 && i < 77
	case 20, 21, 43:
		return i >= 77+7*(bit-20) && i < 77+7*(bit-20)+5
	}
	return i >= 1+4*bit && i < 5+4*bit
}

func TestWindowsWithoutBeats(t *testing.T) {
	st, w := newSampler(legacyToy, 5).someAnswer(t, 4, 0xffff)
	w.End[0] = w.Start[0] // nothing since
	clear(w.Start[1:3])   // never anything
	clear(w.End[1:3])
	restate(t, newSampler(legacyToy, 6), &st, &w)
	if w.M[1] != 1 {
		t.Errorf("patients with beats = %d, want 1", w.M[1])
	}
	wantAnswer(t, st, w)
}

// TestPartsAddUp splits patients over two parts in every way: sums stay.
func TestPartsAddUp(t *testing.T) {
	_, w := newSampler(legacyToy, 8).someAnswer(t, 6, 0xffff)
	whole, err := Plaintext(0xffff, w.Start, w.End)
	must.OK(t, err)
	for cut := 1; cut < 6; cut++ {
		first, err := Plaintext(0xffff, w.Start[:cut], w.End[:cut])
		must.OK(t, err)
		second, err := Plaintext(0xffff&^selFirstPart, w.Start[cut:], w.End[cut:])
		must.OK(t, err)
		if got, want := sumsOf(first, second), sumsOf(whole); !slices.Equal(got, want) {
			t.Errorf("parts of %d and %d patients: sums %v, want %v", cut, 6-cut, got, want)
		}
	}
}

// sumsOf puts the limbs of added plaintexts together.
func sumsOf(parts ...[]uint16) []uint64 {
	var out []uint64
	limbs := func(from, n int) (v uint64) {
		for _, m := range parts {
			for k := range n {
				v += uint64(m[from+k]) << (12 * k)
			}
		}
		return v
	}
	out = append(out, limbs(0, 1))
	for j := range numValues {
		out = append(out, limbs(1+4*j, 4))
	}
	for k := range NumBins {
		out = append(out, limbs(128+2*k, 2))
	}
	return out
}

// TestExtremesOfAnAnswer takes all randomness and every limb at its bound.
func TestExtremesOfAnAnswer(t *testing.T) {
	s := newSampler(legacyToy, 10)
	for _, tt := range []struct {
		name string
		u, e int8
	}{{"largest", 1, maxError}, {"smallest", -1, -maxError}, {"zero", 0, 0}} {
		st, w := s.someAnswer(t, 1, 0xffff)
		w.U, w.E0, w.E1 = filled(legacyToy, tt.u), filled(legacyToy, tt.e), filled(legacyToy, tt.e)
		reencrypt(t, s, &st, w)
		t.Run(tt.name, func(t *testing.T) { wantAnswer(t, st, w) })
	}
}

// fullState has sums whose limbs are 4095 wherever a window allows it.
func fullState() State {
	s := State{N: 1<<27 - 1, M: 1<<27 - 1, NN50: 1<<27 - 1, NIRR: 1<<27 - 1, OBS: 1<<27 - 1, REJ: 1<<28 - 1}
	s.S1, s.S2, s.D2, s.H1, s.H2 = 1<<36-1, 1<<48-1, 1<<48-1, 1<<36-1, 1<<48-1
	for k := range s.Bins {
		s.Bins[k] = 1<<24 - 1
	}
	return s
}

func TestLargestSums(t *testing.T) {
	s := newSampler(legacyToy, 11)
	st, w := s.someAnswer(t, 1, 0xffff)
	w.Start[0], w.End[0] = State{}, fullState()
	restate(t, s, &st, &w)
	wantAnswer(t, st, w)

	for _, tt := range []struct {
		name string
		more func(*State)
		sel  uint64
		want error
	}{
		{"value of 48 bits and one", func(s *State) { s.D2++ }, 1 | 1<<5, ErrTooLarge},
		{"bin of 24 bits and one", func(s *State) { s.Bins[3]++ }, 1 | selHistogram, ErrTooLarge},
		{"the same, not selected", func(s *State) { s.D2++; s.Bins[3]++ }, 1, nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w, st := w, st
			w.End = []State{fullState()}
			tt.more(&w.End[0])
			st.Sel, st.End = tt.sel, [][32]byte{w.End[0].Commit()}
			m, err := Plaintext(tt.sel, w.Start, w.End)
			if !errors.Is(err, tt.want) {
				t.Fatalf("Plaintext: error %v, want %v", err, tt.want)
			}
			if w.M = m; err != nil {
				_, err := answerAttempt(legacyToy, st, w)
				if !errors.Is(err, tt.want) {
					t.Errorf("answerAttempt: error %v, want %v", err, tt.want)
				}
				return
			}
			reencrypt(t, s, &st, w)
			wantAnswer(t, st, w)
		})
	}
}

func TestSharesOfEveryOwner(t *testing.T) {
	for _, sh := range []shape{legacyToy, tailShape} {
		for owned := range maxKeys + 1 {
			st, w := newSampler(sh, uint64(owned)).keySwitch(owned)
			t.Run(fmt.Sprintf("%d sub-keys, %d opened", owned, sh.k), func(t *testing.T) { wantShare(t, sh, st, w) })
		}
	}
}

func wantShare(t testing.TB, sh shape, st KeySwitchStatement, w KeySwitchWitness) {
	t.Helper()
	a, err := keySwitchAttempt(sh, st, w)
	must.OK(t, err)
	wantSolved(t, sh, st, a)
}

func TestExtremesOfAShare(t *testing.T) {
	s := newSampler(tailShape, 12)
	for _, tt := range []struct {
		name   string
		v, e   int8
		smudge int128
	}{
		{"smallest smudging", -1, -maxError, int128{hi: -1 << 8}},
		{"largest smudging", 1, maxError, int128{1<<8 - 1, ^uint64(0)}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			st, w := s.keySwitch(4)
			w.V = filled(tailShape, tt.v)
			st.share(w, filled(tailShape, tt.e), slices.Repeat([]int128{tt.smudge}, tailShape.k))
			wantShare(t, tailShape, st, w)
		})
	}
	t.Run("largest sub-keys and errors", func(t *testing.T) {
		st, w := s.keySwitch(0)
		setSigma(&st, &w, filled(tailShape, maxKeys), filled(tailShape, maxErrors))
		st.share(w, make([]int8, tailShape.n), make([]int128, tailShape.k))
		wantShare(t, tailShape, st, w)
	})
}

// setSigma replaces the sum of sub-keys and its public part.
func setSigma(st *KeySwitchStatement, w *KeySwitchWitness, sigma, e []int8) {
	w.Sigma, st.B = sigma, mulAdd(st.A, negated(sigma), widen(e))
}

func TestExtremesOfASubKey(t *testing.T) {
	st, w := newSampler(legacyToy, 13).keyShare()
	w.S, w.E = filled(legacyToy, 1), filled(legacyToy, -maxError)
	st.B = mulAdd(st.A, negated(w.S), widen(w.E))
	a, err := keyShareAttempt(legacyToy, st, w)
	must.OK(t, err)
	wantSolved(t, legacyToy, st, a)
}

// TestCircuitsOfTheFirstRelease: networks go on with their keys until the ledger starts
// others. States that carry a rhythm open there, too, and those without one here.
func TestCircuitsOfTheFirstRelease(t *testing.T) {
	first := legacyToy.in(1)
	st, w := newSampler(first, 5).someAnswer(t, 2, 0xffff)
	a, err := answerAttempt(first, st, w)
	must.OK(t, err)
	wantSolved(t, first, st, a)
	wantAnswer(t, st, w)

	s := wantEpoch(t, first, State{}, knownEpoch())
	next := fits(s, s.Epoch+1, 0, repeat(20, Beat{RR: 800})...)
	next.Observed = 300
	s = wantEpoch(t, legacyToy, s, next)
	if s.Analysable != 1 {
		t.Errorf("%d analysable epochs after the change of circuits, want 1", s.Analysable)
	}
	if _, err := answerAttempt(first, AnswerStatement{Pseudonyms: st.Pseudonyms, Start: st.Start, End: st.End, From: 1, To: 2, Sel: 1 | selRhythm}, w); !errors.Is(err, ErrStatement) {
		t.Errorf("rhythm asked of the first circuits: %v", err)
	}
}
