package zk

import (
	"errors"
	"slices"
	"testing"

	"statnet/test/level"
	"statnet/test/must"
)

func wantErr(t testing.TB, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Errorf("error %v, want %v", got, want)
	}
}

func TestAnswerRefusesBadWitnesses(t *testing.T) {
	forShapes(t, toyShapes, testAnswerRefusesBadWitnesses)
}

func testAnswerRefusesBadWitnesses(t *testing.T, sh shape) {
	s := newSampler(sh, 41)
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
			key := *st.PublicKey
			key.b.v = key.b.v[1:]
			st.PublicKey = &key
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
			_, err := answerAttempt(sh, st, w)
			wantErr(t, err, tt.want)
		})
	}
}

// TestHistogramWindows: patients times epochs, at the bound and one above it.
func TestHistogramWindows(t *testing.T) { forShapes(t, toyShapes, testHistogramWindows) }

func testHistogramWindows(t *testing.T, sh shape) {
	st, _ := newSampler(sh, 42).someAnswer(t, 16, 0xffff)
	st.From = 1
	for _, tt := range []struct {
		epochs uint64
		sel    uint64
		want   error
	}{{104857, 0xffff, nil}, {104858, 0xffff, ErrStatement}, {104858, 0x7fff, nil}} {
		st.To, st.Sel = st.From+tt.epochs, tt.sel
		wantErr(t, st.check(sh), tt.want)
	}
}

// TestWindowsOfAllIntervals takes patients times epochs at the bound and above it.
func TestWindowsOfAllIntervals(t *testing.T) {
	st, _ := newSampler(toyShape, 42).someAnswer(t, MaxPatients, 1)
	const most = maxAllPatientEpochs / MaxPatients
	for _, tt := range []struct {
		epochs, sel uint64
		want        error
	}{{most, 1 | selAll, nil}, {most + 1, 1 | selAll, ErrStatement}, {most + 1, 1, nil}} {
		st.To, st.Sel = st.From+tt.epochs, tt.sel
		wantErr(t, st.check(toyShape), tt.want)
	}
}

func TestSelectionsThatASystemRefuses(t *testing.T) {
	st, _ := newSampler(toyShape, 42).someAnswer(t, 2, 1)
	for _, tt := range []struct {
		name  string
		sel   uint64
		since int // the first version that admits it; 0 if none does
	}{
		{"the first sums", 0xffff, 1},
		{"the rhythm", 1 | selRhythm, 2},
		{"a profile", someProfile, 2},
		{"all intervals", 0xffff | selRhythm | selAll, 3},
		{"the patients' figures", 1 | selFirstPart | selFigures, 3},
		{"figures beside a pooled sum", 1 | 1<<valueN | selFigures, 0},
		{"figures beside all intervals", 1 | selAll | selFigures, 0},
		{"figures beside cells", someProfile | selFigures, 0},
		{"all intervals beside cells", someProfile | selAll, 0},
		{"a histogram beside cells", someProfile | selHistogram, 0},
		{"an unknown bit", 1 | 1<<selBits, 0},
	} {
		st.Sel = tt.sel
		for version := 1; version <= len(systems); version++ {
			want := ErrStatement
			if tt.since != 0 && version >= tt.since {
				want = nil
			}
			if err := st.check(toyShape.in(version)); !errors.Is(err, want) {
				t.Errorf("%s in system %d: error %v, want %v", tt.name, version, err, want)
			}
		}
	}
	st.Sel, st.Pseudonyms[1] = 1|selFigures, st.Pseudonyms[0]
	wantErr(t, st.check(toyShape), ErrStatement) // the patient would count twice
}

// alignedAnswer returns an honest encryption whose first quotient is 128. No dealer and no sampler
// would draw its key and its u.
func alignedAnswer(t testing.TB, sh shape) (AnswerStatement, AnswerWitness) {
	t.Helper()
	s := newSampler(sh, 25)
	st, w := s.someAnswer(t, 2, 0xffff)
	a := s.uniform()
	b, u := aligned(sh.n, 1)
	w.U = u
	var err error
	st.PublicKey, err = newPublicKey(sh, a, b)
	must.OK(t, err)
	st.encrypt(sh, a, b, w)
	return st, w
}

// TestQuotientOutOfRange covers a case that an honest encryption meets once in 5·10^12.
func TestQuotientOutOfRange(t *testing.T) {
	forShapes(t, toyShapes, func(t *testing.T, sh shape) {
		st, w := alignedAnswer(t, sh)
		_, err := answerAttempt(sh, st, w)
		wantErr(t, err, ErrReencrypt)
	})
}

func TestSubKeyRefusesBadWitnesses(t *testing.T) {
	st, w := newSampler(toyShape, 43).keyShare()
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
			_, err := keyShareAttempt(toyShape, st, w)
			wantErr(t, err, tt.want)
		})
	}
}

func TestShareRefusesBadWitnesses(t *testing.T) {
	forShapes(t, tailShapes, testShareRefusesBadWitnesses)
}

func testShareRefusesBadWitnesses(t *testing.T, sh shape) {
	st, w := newSampler(sh, 44).keySwitch(2)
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
			_, err := keySwitchAttempt(sh, st, w)
			wantErr(t, err, tt.want)
		})
	}
}

func TestStatementsRefuseWhatIsNoFieldElement(t *testing.T) {
	forShapes(t, toyShapes, testStatementsRefuseWhatIsNoFieldElement)
}

func testStatementsRefuseWhatIsNoFieldElement(t *testing.T, sh shape) {
	st, _ := newSampler(sh, 45).someAnswer(t, 1, 1)
	_, err := st.bind(sh, [32]byte{})
	wantErr(t, err, nil)
	for i := range st.End[0] {
		st.End[0][i] = 0xff
	}
	_, err = st.bind(sh, [32]byte{})
	wantErr(t, err, ErrStatement)
}

func TestSeventeenPatientsAreTooMany(t *testing.T) {
	forShapes(t, toyShapes, testSeventeenPatientsAreTooMany)
}

func testSeventeenPatientsAreTooMany(t *testing.T, sh shape) {
	st, _ := newSampler(sh, 46).someAnswer(t, MaxPatients, 1)
	wantErr(t, st.check(sh), nil)
	st.Pseudonyms = append(st.Pseudonyms, [16]byte{0xff})
	st.Start, st.End = append(st.Start, st.Start[0]), append(st.End, st.End[0])
	wantErr(t, st.check(sh), ErrStatement)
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
}

func TestQuotientsOfSharesOutOfRange(t *testing.T) {
	forShapes(t, toyShapes, testQuotientsOfSharesOutOfRange)
}

func testQuotientsOfSharesOutOfRange(t *testing.T, sh shape) {
	sw, wsw := newSampler(sh, 48).keySwitch(0)
	a, sigma := aligned(sh.n, maxKeys)
	sw.A = a
	setSigma(&sw, &wsw, sigma, make([]int8, sh.n))
	sw.share(wsw, make([]int8, sh.n), make([]int128, sh.k))
	_, err := keySwitchAttempt(sh, sw, wsw)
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
	level.SkipIfQuick(t)
	forShapes(t, toyShapes, testAPatientInTwoPlaces)
}

func testAPatientInTwoPlaces(t *testing.T, sh shape) {
	k := toyKeysIn(t, sh, Answer4)
	s := newSampler(sh, 9)
	st, w := s.someAnswer(t, 3, allTotals(sh))
	var states []State // of epochs 99 to 103
	var x State
	for e := uint32(99); e < 104; e++ {
		in := EpochInput{Epoch: e, Observed: 150, Rhythm: true, All: !sh.isLegacy()}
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

// TestProveEpochRefusesAnInputOfAnotherSystem needs no keys: an input that fits gets as far as the
// missing prover.
func TestProveEpochRefusesAnInputOfAnotherSystem(t *testing.T) {
	for _, tt := range []struct {
		rhythm, all bool
		fits        int // the version
	}{{false, false, 1}, {true, false, 2}, {true, true, 3}, {false, true, 0}} {
		w := EpochWitness{Input: knownEpoch()}
		w.Input.Rhythm, w.Input.All = tt.rhythm, tt.all
		st := EpochStatement{ComOld: w.Old.Commit(), ComNew: applied(t, w.Old, w.Input).Commit(), Epoch: w.Input.Epoch}
		for version := 1; version <= len(systems); version++ {
			want := ErrWitness
			if version == tt.fits {
				want = ErrNoProver
			}
			if _, err := toyKeysIn(t, toyShape.in(version)).ProveEpoch(t.Context(), st, w); !errors.Is(err, want) {
				t.Errorf("%+v in system %d: error %v, want %v", tt, version, err, want)
			}
		}
	}
}
