package zk

import (
	"encoding/binary"
	"errors"
	"slices"
	"testing"
)

// draw reads small decisions from fuzzed bytes; zeros when they end.
type draw struct{ b []byte }

func (d *draw) byte() byte {
	if len(d.b) == 0 {
		return 0
	}
	v := d.b[0]
	d.b = d.b[1:]
	return v
}

func (d *draw) uint64() uint64 {
	var b [8]byte
	for i := range b {
		b[i] = d.byte()
	}
	return binary.LittleEndian.Uint64(b[:])
}

// spoil changes a polynomial a little: length, or one residue.
func (d *draw) spoil(r *Residues) {
	switch *r = r.clone(); d.byte() % 6 {
	case 1:
		r.Q0 = r.Q0[:len(r.Q0)-int(d.byte())%len(r.Q0)]
	case 2:
		r.Q1 = append(r.Q1, 0)
	case 3:
		r.Q0[int(d.byte())%len(r.Q0)] = d.uint64()
	case 4:
		r.Q1[int(d.byte())%len(r.Q1)] = d.uint64()
	case 5:
		*r = Residues{}
	}
}

func (d *draw) spoilSmall(v *[]int8) {
	switch *v = slices.Clone(*v); d.byte() % 4 {
	case 1:
		*v = (*v)[:len(*v)-int(d.byte())%len(*v)]
	case 2:
		(*v)[int(d.byte())%len(*v)] = int8(d.byte())
	case 3:
		*v = nil
	}
}

// wantJudged requires that a spoilt statement or witness is refused by one of
// the package's errors, or gives public inputs.
func wantJudged(t *testing.T, sh shape, st Statement, a *attempt, err error) {
	t.Helper()
	if err != nil && !errors.Is(err, ErrStatement) && !errors.Is(err, ErrWitness) && !errors.Is(err, ErrTooLarge) && !errors.Is(err, ErrReencrypt) {
		t.Errorf("prepare proof: unknown error %v", err)
	}
	public, bindErr := st.bind(sh, [32]byte{1})
	if bindErr != nil && !errors.Is(bindErr, ErrStatement) {
		t.Errorf("bind: unknown error %v", bindErr)
	}
	if err == nil && (bindErr != nil || a == nil) {
		t.Errorf("a witness was accepted for a statement that is refused: %v", bindErr)
	}
	if bindErr == nil {
		public(nil)
		public(&someChallenges.gamma)
	}
}

// FuzzStatements: nothing that a peer or a damaged store can say makes a
// statement panic, prover's or verifier's side.
func FuzzStatements(f *testing.F) {
	judge3, judge2 := statementJudge(f, toyShape), statementJudge(f, legacyToy)
	for i := range byte(24) {
		f.Add([]byte{i, i + 1, 3, 1, 255, i, 9, 2})
	}
	// This seed keeps an answer's window and commitments, so that it reaches the witness.
	f.Add(append(make([]byte, 19), 3))
	f.Fuzz(func(t *testing.T, b []byte) {
		judge3(t, b)
		judge2(t, b)
	})
}

// statementJudge returns a function that spoils a true statement of the shape as its bytes say.
func statementJudge(f *testing.F, sh shape) func(t *testing.T, b []byte) {
	s := newSampler(sh, 51)
	answer, wa := s.someAnswer(f, 3, allTotals(sh))
	share, ws := s.keyShare()
	sw, wsw := s.keySwitch(2)
	return func(t *testing.T, b []byte) {
		d := &draw{b}
		switch d.byte() % 3 {
		case 0:
			st, w := answer, wa
			st.From, st.To, st.Sel = st.From^d.uint64()&0xff, st.To^d.uint64(), st.Sel^uint64(d.byte())<<(8*(d.byte()%6))
			st.Start = st.Start[:int(d.byte())%4]
			st.End = append(slices.Clone(st.End), [32]byte{d.byte()})[int(d.byte())%2:][:3]
			w.End = slices.Clone(w.End)
			w.End[0].S1 ^= d.uint64()
			w.End[0].All.S1 ^= d.uint64()
			for _, r := range []*Residues{&st.C0, &st.C1} {
				d.spoil(r)
			}
			for _, v := range []*[]int8{&w.U, &w.E0, &w.E1} {
				d.spoilSmall(v)
			}
			a, err := answerAttempt(sh, st, w)
			wantJudged(t, sh, st, a, err)
		case 1:
			st, w := share, ws
			d.spoil(&st.A)
			d.spoil(&st.B)
			d.spoilSmall(&w.S)
			d.spoilSmall(&w.E)
			a, err := keyShareAttempt(sh, st, w)
			wantJudged(t, sh, st, a, err)
		case 2:
			st, w := sw, wsw
			for _, r := range []*Residues{&st.A, &st.B, &st.AQ, &st.BQ, &st.C1, &st.H0, &st.H1} {
				d.spoil(r)
			}
			d.spoilSmall(&w.Sigma)
			d.spoilSmall(&w.V)
			a, err := keySwitchAttempt(sh, st, w)
			wantJudged(t, sh, st, a, err)
		}
	}
}
