package zk

import (
	"errors"
	"slices"
	"testing"

	"statnet/test/must"
)

func wantErr(t testing.TB, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Errorf("error %v, want %v", got, want)
	}
}

func TestAnswerRefusesBadWitnesses(t *testing.T) {
	s := newSampler(legacyToy, 41)
	st, w := s.someAnswer(t, 3, 0xffff)
	for name, tt := range map[string]struct {
		change func(st *AnswerStatement, w *AnswerWitness)
		want   error
	}{
		"nothing changed":               {func(*AnswerStatement, *AnswerWitness) {}, nil},
		"u not ternary":                 {func(_ *AnswerStatement, w *AnswerWitness) { w.U[4] = 2 }, ErrWitness},
		"another u":                     {func(_ *AnswerStatement, w *AnswerWitness) { w.U[4] = 1 - w.U[4]*w.U[4] }, ErrWitness},
		"another e0":                    {func(_ *AnswerStatement, w *AnswerWitness) { w.E0[4] /= 2; w.E0[4]++ }, ErrWitness},
		"another e1":                    {func(_ *AnswerStatement, w *AnswerWitness) { w.E1[4] /= 2; w.E1[4]++ }, ErrWitness},
		"e1 too large":                  {func(_ *AnswerStatement, w *AnswerWitness) { w.E1[4] = maxError + 1 }, ErrWitness},
		"short u":                       {func(_ *AnswerStatement, w *AnswerWitness) { w.U = w.U[1:] }, ErrWitness},
		"plaintext of others":           {func(_ *AnswerStatement, w *AnswerWitness) { w.M[limbAt(1)]++ }, ErrWitness},
		"short plaintext":               {func(_ *AnswerStatement, w *AnswerWitness) { w.M = w.M[:255] }, ErrWitness},
		"state left out":                {func(_ *AnswerStatement, w *AnswerWitness) { w.Start = w.Start[1:] }, ErrWitness},
		"states exchanged":              {func(_ *AnswerStatement, w *AnswerWitness) { w.Start[0], w.Start[1] = w.Start[1], w.Start[0] }, ErrWitness},
		"start opened with another rho": {func(_ *AnswerStatement, w *AnswerWitness) { w.Start[2].Rho[9] ^= 1 }, ErrWitness},
		"end opened with another rho": {func(_ *AnswerStatement, w *AnswerWitness) {
			w.End = slices.Clone(w.End)
			w.End[2].Rho[9] ^= 1
		}, ErrWitness},
		"key of another degree": {func(st *AnswerStatement, _ *AnswerWitness) {
			st.PublicKey = &PublicKey{b: lifted{st.PublicKey.b.v[1:], true}, a: st.PublicKey.a, spectrum: st.PublicKey.spectrum}
		}, ErrStatement},
		"ciphertext of another":         {func(st *AnswerStatement, _ *AnswerWitness) { st.C0 = plusOne(st.C0) }, ErrWitness},
		"residue not reduced":           {func(st *AnswerStatement, _ *AnswerWitness) { st.C1.Q1[0] = q1 }, ErrStatement},
		"no patients":                   {func(st *AnswerStatement, _ *AnswerWitness) { st.Pseudonyms, st.Start, st.End = nil, nil, nil }, ErrStatement},
		"commitment missing":            {func(st *AnswerStatement, _ *AnswerWitness) { st.End = st.End[1:] }, ErrStatement},
		"a patient in two places":       {func(st *AnswerStatement, _ *AnswerWitness) { st.Pseudonyms[1] = st.Pseudonyms[0] }, nil},
		"pseudonyms unsorted":           {func(st *AnswerStatement, _ *AnswerWitness) { st.Pseudonyms[0][0] = 9 }, ErrStatement},
		"empty window":                  {func(st *AnswerStatement, _ *AnswerWitness) { st.To = st.From }, ErrStatement},
		"longest window":                {func(st *AnswerStatement, _ *AnswerWitness) { st.To = st.From + MaxWindow }, nil},
		"window too long":               {func(st *AnswerStatement, _ *AnswerWitness) { st.To = st.From + MaxWindow + 1 }, ErrStatement},
		"window beyond time":            {func(st *AnswerStatement, _ *AnswerWitness) { st.From, st.To = maxEpoch+1, maxEpoch+2 }, ErrStatement},
		"c0 of another degree":          {func(st *AnswerStatement, _ *AnswerWitness) { st.C0 = st.C0.head(255) }, ErrStatement},
		"number of patients unselected": {func(st *AnswerStatement, _ *AnswerWitness) { st.Sel-- }, ErrStatement},
		"no key":                        {func(st *AnswerStatement, _ *AnswerWitness) { st.PublicKey = nil }, ErrStatement},
	} {
		t.Run(name, func(t *testing.T) {
			st, w := st, w
			st.Pseudonyms, st.Start, st.End = slices.Clone(st.Pseudonyms), slices.Clone(st.Start), slices.Clone(st.End)
			st.C0, st.C1 = st.C0.clone(), st.C1.clone()
			w.U, w.E0, w.E1, w.M, w.Start = slices.Clone(w.U), slices.Clone(w.E0), slices.Clone(w.E1), slices.Clone(w.M), slices.Clone(w.Start)
			tt.change(&st, &w)
			_, err := answerAttempt(legacyToy, st, w)
			wantErr(t, err, tt.want)
		})
	}
}

// TestHistogramWindows: patients times epochs, at the bound and one above it.
func TestHistogramWindows(t *testing.T) {
	st, _ := newSampler(legacyToy, 42).someAnswer(t, 16, 0xffff)
	st.From = 1
	for _, tt := range []struct {
		epochs uint64
		sel    uint64
		want   error
	}{{104857, 0xffff, nil}, {104858, 0xffff, ErrStatement}, {104858, 0x7fff, nil}} {
		st.To, st.Sel = st.From+tt.epochs, tt.sel
		wantErr(t, st.check(legacyToy), tt.want)
	}
}

// TestQuotientOutOfRange covers a case that an honest encryption meets once in 5·10^12.
func TestQuotientOutOfRange(t *testing.T) {
	f := largeQuotient(t)
	s := newSampler(legacyToy, 25)
	_, w := s.someAnswer(t, 2, 0xffff)
	_, w.U = aligned(legacyToy.n, 1)
	_, err := answerAttempt(legacyToy, f.st.(AnswerStatement), w)
	wantErr(t, err, ErrReencrypt)
}

func TestSubKeyRefusesBadWitnesses(t *testing.T) {
	st, w := newSampler(legacyToy, 43).keyShare()
	for name, tt := range map[string]struct {
		change func(st *KeyShareStatement, w *KeyShareWitness)
		want   error
	}{
		"nothing changed":     {func(*KeyShareStatement, *KeyShareWitness) {}, nil},
		"not ternary":         {func(_ *KeyShareStatement, w *KeyShareWitness) { w.S[255] = -2 }, ErrWitness},
		"another sub-key":     {func(_ *KeyShareStatement, w *KeyShareWitness) { w.S[255] = 1 - w.S[255]*w.S[255] }, ErrWitness},
		"error too large":     {func(_ *KeyShareStatement, w *KeyShareWitness) { w.E[0] = -maxError - 1 }, ErrWitness},
		"short error":         {func(_ *KeyShareStatement, w *KeyShareWitness) { w.E = w.E[1:] }, ErrWitness},
		"residue not reduced": {func(st *KeyShareStatement, _ *KeyShareWitness) { st.B.Q0[0] = q0 }, ErrStatement},
		"no set":              {func(st *KeyShareStatement, _ *KeyShareWitness) { st.Set = 0 }, ErrStatement},
	} {
		t.Run(name, func(t *testing.T) {
			st, w := st, w
			st.B, w.S, w.E = st.B.clone(), slices.Clone(w.S), slices.Clone(w.E)
			tt.change(&st, &w)
			_, err := keyShareAttempt(legacyToy, st, w)
			wantErr(t, err, tt.want)
		})
	}
}

func TestShareRefusesBadWitnesses(t *testing.T) {
	st, w := newSampler(tailShape, 44).keySwitch(2)
	for name, tt := range map[string]struct {
		change func(st *KeySwitchStatement, w *KeySwitchWitness)
		want   error
	}{
		"nothing changed":     {func(*KeySwitchStatement, *KeySwitchWitness) {}, nil},
		"sigma too large":     {func(_ *KeySwitchStatement, w *KeySwitchWitness) { w.Sigma[0] = maxKeys + 1 }, ErrWitness},
		"another sigma":       {func(_ *KeySwitchStatement, w *KeySwitchWitness) { w.Sigma[0] = 3 }, ErrWitness},
		"another v":           {func(_ *KeySwitchStatement, w *KeySwitchWitness) { w.V[9] = 1 - w.V[9]*w.V[9] }, ErrWitness},
		"short v":             {func(_ *KeySwitchStatement, w *KeySwitchWitness) { w.V = w.V[1:] }, ErrWitness},
		"tampered h0":         {func(st *KeySwitchStatement, _ *KeySwitchWitness) { st.H0.Q0[3] ^= 1 }, ErrWitness},
		"tampered h1":         {func(st *KeySwitchStatement, _ *KeySwitchWitness) { st.H1 = plusOne(plusOne(st.H1)); st.H1.Q0[3] ^= 1 }, ErrWitness},
		"residue not reduced": {func(st *KeySwitchStatement, _ *KeySwitchWitness) { st.H0.Q1[0] = q1 }, ErrStatement},
		"h0 too long":         {func(st *KeySwitchStatement, _ *KeySwitchWitness) { st.H0 = st.H1 }, ErrStatement},
		"server 0":            {func(st *KeySwitchStatement, _ *KeySwitchWitness) { st.Server = 0 }, ErrStatement},
	} {
		t.Run(name, func(t *testing.T) {
			st, w := st, w
			st.H0, st.H1, w.Sigma, w.V = st.H0.clone(), st.H1.clone(), slices.Clone(w.Sigma), slices.Clone(w.V)
			tt.change(&st, &w)
			_, err := keySwitchAttempt(tailShape, st, w)
			wantErr(t, err, tt.want)
		})
	}
}

func TestStatementsRefuseWhatIsNoFieldElement(t *testing.T) {
	st, _ := newSampler(legacyToy, 45).someAnswer(t, 1, 1)
	_, err := st.bind(legacyToy, [32]byte{})
	wantErr(t, err, nil)
	for i := range st.End[0] {
		st.End[0][i] = 0xff
	}
	_, err = st.bind(legacyToy, [32]byte{})
	wantErr(t, err, ErrStatement)
}

func TestSeventeenPatientsAreTooMany(t *testing.T) {
	st, _ := newSampler(legacyToy, 46).someAnswer(t, MaxPatients, 1)
	wantErr(t, st.check(legacyToy), nil)
	st.Pseudonyms = append(st.Pseudonyms, [16]byte{0xff})
	st.Start, st.End = append(st.Start, st.Start[0]), append(st.End, st.End[0])
	wantErr(t, st.check(legacyToy), ErrStatement)
}

// aligned returns a key of largest coefficients and the signs that add them all
// up in coefficient 0 of the product: the largest quotient there is.
func aligned(n int, size int8) (a Residues, s []int8) {
	a, s = Residues{make([]uint64, n), make([]uint64, n)}, make([]int8, n)
	for i := range s {
		a.Q0[i], a.Q1[i], s[i] = halfQ.mod(q0), halfQ.mod(q1), -size
	}
	s[0] = size
	return a, s
}

func TestQuotientsOfKeysOutOfRange(t *testing.T) {
	st, w := newSampler(fullShape, 47).keyShare()
	a, minus := aligned(fullShape.n, 1)
	st.A, w.S = a, negated(minus)
	st.B = mulAdd(st.A, minus, widen(w.E))
	_, err := keyShareAttempt(fullShape, st, w)
	wantErr(t, err, ErrReencrypt)

	sw, wsw := newSampler(legacyToy, 48).keySwitch(0)
	a, sigma := aligned(legacyToy.n, maxKeys)
	sw.A = a
	setSigma(&sw, &wsw, sigma, make([]int8, legacyToy.n))
	sw.share(wsw, make([]int8, legacyToy.n), make([]int128, legacyToy.k))
	_, err = keySwitchAttempt(legacyToy, sw, wsw)
	wantErr(t, err, ErrReencrypt)
}

// TestFailingProverSaysNothing: the library's solver names the values of wires
// in its errors. None of that may pass.
func TestFailingProverSaysNothing(t *testing.T) {
	k := toyKeys(t, KeyShare)
	f := named1(keyShareCheats, "e = 22").make(t)
	_, err := k.prove(t.Context(), f.st, f.a)
	wantErr(t, err, ErrWitness)
	if got, want := err.Error(), "prove keyshare: "+ErrWitness.Error(); got != want {
		t.Errorf("error = %q, want %q", got, want)
	}
}

// TestAPatientInTwoPlaces proves an answer that omits epochs 101 and 102 of a patient. The circuit
// does not know which patient is in a place, so the proof puts the patient's remaining epochs in two
// places, under the same keys.
func TestAPatientInTwoPlaces(t *testing.T) {
	k := toyKeys(t, Answer4)
	s := newSampler(legacyToy, 9)
	st, w := s.someAnswer(t, 3, 0xffff)
	var states []State // of epochs 99 to 103
	var x State
	for e := uint32(99); e < 104; e++ {
		in := EpochInput{Epoch: e, Observed: 150, Rhythm: true}
		for range 20 {
			in.Beats = append(in.Beats, Beat{RR: uint16(600 + s.r.IntN(300))})
		}
		in.Beats[0].Gap = epochMillis*uint64(e) - x.LastTS
		x = applied(t, x, in)
		states = append(states, x)
	}
	st.From, st.To = 100, 104
	st.Pseudonyms[2] = st.Pseudonyms[1]
	for place, at := range map[int][2]int{1: {0, 1}, 2: {3, 4}} {
		w.Start[place], w.End[place] = states[at[0]], states[at[1]]
	}
	restate(t, s, &st, &w)
	p, err := k.ProveAnswer(t.Context(), st, w)
	must.OK(t, err)
	if err := k.Verify(st, p); err != nil {
		t.Error(err)
	}
	st.Start[2] = st.Start[1]
	if err := k.Verify(st, p); err == nil {
		t.Error("the proof shows another stretch, too")
	}
}
