package zk

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"statnet/test/level"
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

func wantAnswer(t testing.TB, sh shape, st AnswerStatement, w AnswerWitness) {
	t.Helper()
	a, err := answerAttempt(sh, st, w)
	must.OK(t, err)
	wantSolved(t, sh, st, a)
}

func TestAnswersOfOneToSixteenPatients(t *testing.T) {
	level.SkipIfQuick(t)
	forShapes(t, toyShapes, testAnswersOfOneToSixteenPatients)
}

func testAnswersOfOneToSixteenPatients(t *testing.T, sh shape) {
	for p := 1; p <= MaxPatients; p++ {
		st, w := newSampler(sh, uint64(p)).someAnswer(t, p, allTotals(sh))
		if got, want := st.circuit() == Answer4, p <= 4; got != want {
			t.Errorf("%d patients use %s", p, st.circuit())
		}
		wantAnswer(t, sh, st, w)
	}
}

// TestEverySelectionBit checks that each selection bit reveals its own values and nothing else.
func TestEverySelectionBit(t *testing.T) {
	level.SkipIfQuick(t)
	forShapes(t, toyShapes, testEverySelectionBit)
}

func testEverySelectionBit(t *testing.T, sh shape) {
	bits := []int{0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 20, 21, 43}
	if !sh.isLegacy() {
		bits = append(bits, 18, 19)
	}
	for _, bit := range bits {
		sel := uint64(1 | 1<<bit)
		st, w := newSampler(sh, 77).someAnswer(t, 2, sel)
		wantAnswer(t, sh, st, w)
		revealed := false
		for i, v := range w.M {
			revealed = revealed || v != 0 && coefficientOf(bit, i)
			if v != 0 && !coefficientOf(bit, i) && !coefficientOf(0, i) {
				t.Errorf("selection %04x: coefficient %d is not zero", sel, i)
			}
		}
		if isEmptyCell := bit == 20 || bit == 43; revealed == isEmptyCell {
			t.Errorf("selection %04x: bit %d reveals something = %t", sel, bit, revealed)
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
	case 18:
		return i >= 77 && i < 101
	case 19:
		return i >= 108 && i < 128
	case 20, 21, 43:
		return i >= 77+7*(bit-20) && i < 77+7*(bit-20)+5
	}
	return i >= 1+4*bit && i < 5+4*bit
}

func TestWindowsWithoutBeats(t *testing.T) { forShapes(t, toyShapes, testWindowsWithoutBeats) }

func testWindowsWithoutBeats(t *testing.T, sh shape) {
	st, w := newSampler(sh, 5).someAnswer(t, 4, allTotals(sh))
	w.End[0] = w.Start[0] // nothing since
	clear(w.Start[1:3])   // never anything
	clear(w.End[1:3])
	restate(t, newSampler(sh, 6), &st, &w)
	if w.M[1] != 1 {
		t.Errorf("patients with beats = %d, want 1", w.M[1])
	}
	wantAnswer(t, sh, st, w)
}

// TestPartsAddUp splits patients over two parts in every way: sums stay.
func TestPartsAddUp(t *testing.T) {
	_, w := newSampler(toyShape, 8).someAnswer(t, 6, allTotals(toyShape))
	whole, err := Plaintext(allTotals(toyShape), w.Start, w.End)
	must.OK(t, err)
	for cut := 1; cut < 6; cut++ {
		first, err := Plaintext(allTotals(toyShape), w.Start[:cut], w.End[:cut])
		must.OK(t, err)
		second, err := Plaintext(allTotals(toyShape)&^selFirstPart, w.Start[cut:], w.End[cut:])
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
	for j := range numMoments {
		out = append(out, limbs(108+4*j, 4))
	}
	for k := range NumBins {
		out = append(out, limbs(128+2*k, 2))
	}
	return out
}

// TestExtremesOfAnAnswer takes all randomness and every limb at its bound.
func TestExtremesOfAnAnswer(t *testing.T) { forShapes(t, toyShapes, testExtremesOfAnAnswer) }

func testExtremesOfAnAnswer(t *testing.T, sh shape) {
	s := newSampler(sh, 10)
	for _, tt := range []struct {
		name string
		u, e int8
	}{{"largest", 1, maxError}, {"smallest", -1, -maxError}, {"zero", 0, 0}} {
		st, w := s.someAnswer(t, 1, allTotals(sh))
		w.U, w.E0, w.E1 = filled(sh, tt.u), filled(sh, tt.e), filled(sh, tt.e)
		reencrypt(t, s, &st, w)
		t.Run(tt.name, func(t *testing.T) { wantAnswer(t, sh, st, w) })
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

func TestLargestSums(t *testing.T) { forShapes(t, toyShapes, testLargestSums) }

func testLargestSums(t *testing.T, sh shape) {
	s := newSampler(sh, 11)
	st, w := s.someAnswer(t, 1, 0xffff)
	w.Start[0], w.End[0] = State{}, fullState()
	restate(t, s, &st, &w)
	wantAnswer(t, sh, st, w)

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
				_, err := answerAttempt(sh, st, w)
				if !errors.Is(err, tt.want) {
					t.Errorf("answerAttempt: error %v, want %v", err, tt.want)
				}
				return
			}
			reencrypt(t, s, &st, w)
			wantAnswer(t, sh, st, w)
		})
	}
}

func TestLargestSumsOfAllIntervals(t *testing.T) {
	s := newSampler(toyShape, 11)
	st, w := s.someAnswer(t, 1, 0xffff|selAll)
	w.Start[0], w.End[0] = State{}, fullState()
	const most = 1<<48 - 1
	w.End[0].All = Moments{most, most, most, most, most}
	restate(t, s, &st, &w)
	wantAnswer(t, toyShape, st, w)

	w.End[0].All.D2++
	_, err := Plaintext(st.Sel, w.Start, w.End)
	wantErr(t, err, ErrTooLarge)
	st.Sel &^= selAll
	restate(t, s, &st, &w)
	wantAnswer(t, toyShape, st, w)
}

func TestSharesOfEveryOwner(t *testing.T) {
	level.SkipIfQuick(t)
	forShapes(t, slices.Concat(toyShapes, tailShapes), func(t *testing.T, sh shape) {
		for owned := range maxKeys + 1 {
			st, w := newSampler(sh, uint64(owned)).keySwitch(owned)
			t.Run(fmt.Sprintf("%d sub-keys", owned), func(t *testing.T) { wantShare(t, sh, st, w) })
		}
	})
}

func wantShare(t testing.TB, sh shape, st KeySwitchStatement, w KeySwitchWitness) {
	t.Helper()
	a, err := keySwitchAttempt(sh, st, w)
	must.OK(t, err)
	wantSolved(t, sh, st, a)
}

func TestExtremesOfAShare(t *testing.T) {
	level.SkipIfQuick(t)
	forShapes(t, tailShapes, testExtremesOfAShare)
}

func testExtremesOfAShare(t *testing.T, sh shape) {
	s := newSampler(sh, 12)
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
			w.V = filled(sh, tt.v)
			st.share(w, filled(sh, tt.e), slices.Repeat([]int128{tt.smudge}, sh.k))
			wantShare(t, sh, st, w)
		})
	}
	t.Run("largest sub-keys and errors", func(t *testing.T) {
		st, w := s.keySwitch(0)
		setSigma(&st, &w, filled(sh, maxKeys), filled(sh, maxErrors))
		st.share(w, make([]int8, sh.n), make([]int128, sh.k))
		wantShare(t, sh, st, w)
	})
}

// setSigma replaces the sum of sub-keys and its public part.
func setSigma(st *KeySwitchStatement, w *KeySwitchWitness, sigma, e []int8) {
	w.Sigma, st.B = sigma, mulAdd(st.A, negated(sigma), widen(e))
}

func TestExtremesOfASubKey(t *testing.T) {
	st, w := newSampler(toyShape, 13).keyShare()
	w.S, w.E = filled(toyShape, 1), filled(toyShape, -maxError)
	st.B = mulAdd(st.A, negated(w.S), widen(w.E))
	a, err := keyShareAttempt(toyShape, st, w)
	must.OK(t, err)
	wantSolved(t, toyShape, st, a)
}
