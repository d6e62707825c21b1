package zk

import (
	"fmt"
	"math/rand/v2"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

// sampler generates true statements with their witnesses for the self-test in
// Load, which detects keys for the wrong constraints before the first query.
// Its randomness is fixed and protects nothing.
type sampler struct {
	sh shape
	r  *rand.Rand
}

func newSampler(sh shape, seed uint64) sampler {
	return sampler{sh, rand.New(rand.NewPCG(seed, uint64(sh.n)))}
}

// short returns n values of at most bound.
func (s sampler) short(bound int) []int8 {
	v := make([]int8, s.sh.n)
	for i := range v {
		v[i] = int8(s.r.IntN(2*bound+1) - bound)
	}
	return v
}

// uniform returns a random polynomial.
func (s sampler) uniform() Residues {
	r := Residues{make([]uint64, s.sh.n), make([]uint64, s.sh.n)}
	for i := range r.Q0 {
		r.Q0[i], r.Q1[i] = s.r.Uint64N(q0), s.r.Uint64N(q1)
	}
	return r
}

// mulAdd returns x·u + e modulo Q and X^n+1.
func mulAdd(x Residues, u []int8, e []int128) Residues {
	product, _ := make(spectrum, 2*len(u)).addMul(transformRaw(fold(x, Residues{}, true)), transformSmall(u)).reduce()
	out := Residues{make([]uint64, len(u)), make([]uint64, len(u))}
	for i := range product {
		if i < len(e) {
			v := fromInt128(e[i])
			product[i].Add(&product[i], &v)
		}
		c, _ := unfold(&product[i])
		out.Q0[i], out.Q1[i] = c.mod(q0), c.mod(q1)
	}
	return out
}

func widen(v []int8) []int128 {
	out := make([]int128, len(v))
	for i, x := range v {
		out[i] = small(int64(x))
	}
	return out
}

// add returns x + y.
func (r Residues) add(y Residues) Residues {
	out := Residues{make([]uint64, len(r.Q0)), make([]uint64, len(r.Q0))}
	for i := range r.Q0 {
		out.Q0[i], out.Q1[i] = (r.Q0[i]+y.Q0[i])%q0, (r.Q1[i]+y.Q1[i])%q1
	}
	return out
}

// subKey deals a sub-key for a.
func (s sampler) subKey(a Residues) (w KeyShareWitness, b Residues) {
	w = KeyShareWitness{S: s.short(1), E: s.short(maxError)}
	return w, mulAdd(a, negated(w.S), widen(w.E))
}

func (s sampler) keyShare() (KeyShareStatement, KeyShareWitness) {
	st := KeyShareStatement{Origin: "self-test", KeyGeneration: 1, Set: 3, A: s.uniform()}
	w, b := s.subKey(st.A)
	st.B = b
	return st, w
}

func keyShareSample(sh shape) (Statement, *attempt, error) {
	st, w := newSampler(sh, 1).keyShare()
	a, err := keyShareAttempt(sh, st, w)
	return st, a, err
}

// keySwitch makes a share of a server that owns the given number of sub-keys.
func (s sampler) keySwitch(owned int) (KeySwitchStatement, KeySwitchWitness) {
	n := s.sh.n
	none := Residues{make([]uint64, n), make([]uint64, n)}
	st := KeySwitchStatement{Origin: "self-test", Server: 1, A: s.uniform(), B: none, AQ: s.uniform(), BQ: s.uniform(), C1: s.uniform()}
	w := KeySwitchWitness{Sigma: make([]int8, n), V: s.short(1)}
	for range owned {
		key, b := s.subKey(st.A)
		st.B = st.B.add(b)
		for i, x := range key.S {
			w.Sigma[i] += x
		}
	}
	smudge := make([]int128, s.sh.k)
	for i := range smudge {
		smudge[i] = int128{s.r.Int64N(1<<9) - 1<<8, s.r.Uint64()} // [-2^72, 2^72)
	}
	st.share(w, s.short(maxError), smudge)
	return st, w
}

// share computes h0 and h1.
func (st *KeySwitchStatement) share(w KeySwitchWitness, e []int8, smudge []int128) {
	st.H1 = mulAdd(st.AQ, w.V, widen(e))
	st.H0 = mulAdd(st.BQ, w.V, smudge).add(mulAdd(st.C1, w.Sigma, nil)).head(len(smudge))
}

func keySwitchSample(sh shape) (Statement, *attempt, error) {
	st, w := newSampler(sh, 2).keySwitch(2)
	a, err := keySwitchAttempt(sh, st, w)
	return st, a, err
}

// answer encrypts the sums of a few patients. A profile has everything in its second cell.
func (s sampler) answer(patients int, sel uint64) (AnswerStatement, AnswerWitness, error) {
	st := AnswerStatement{Origin: "self-test", From: 100, To: 101, Sel: sel}
	var w AnswerWitness
	for i := range patients {
		start, end, err := s.window(100)
		if err != nil {
			return st, w, err
		}
		st.Pseudonyms = append(st.Pseudonyms, [16]byte{byte(i)})
		st.Start, st.End = append(st.Start, start.Commit()), append(st.End, end.Commit())
		w.Start, w.End = append(w.Start, start), append(w.End, end)
	}
	if sel>>selCells != 0 {
		w.Cells = make([]CellSums, 2)
		for i := range w.Start {
			w.Cells[1].add(&w.Start[i], &w.End[i])
		}
	}
	m, err := Plaintext(sel, w.Start, w.End, w.Cells...)
	if err != nil {
		return st, w, err
	}
	a, b := s.uniform(), s.uniform()
	if st.PublicKey, err = newPublicKey(s.sh, a, b); err != nil {
		return st, w, err
	}
	w.U, w.E0, w.E1, w.M = s.short(1), s.short(maxError), s.short(maxError), m
	st.encrypt(s.sh, a, b, w)
	return st, w, nil
}

// window returns two states with a few beats between them.
func (s sampler) window(epoch uint32) (start, end State, err error) {
	for i, to := range []*State{&start, &end} {
		in := EpochInput{Epoch: epoch - 1 + uint32(i), Observed: 150, Rejected: 1}
		if in.Rhythm = s.sh.countsRhythm(); in.Rhythm {
			in.Pauses = 1
		}
		if in.All = !s.sh.isLegacy(); in.All {
			in.Rejected, in.Added = 3, Moments{N: 2, S1: 500 + 1100, S2: 500*500 + 1100*1100, M: 1, D2: 600 * 600}
		}
		in.Rho[0] = byte(s.r.Uint32())
		for range 20 {
			in.Beats = append(in.Beats, Beat{RR: uint16(600 + s.r.IntN(300))})
		}
		in.Beats[0].Gap = epochMillis*uint64(in.Epoch) - start.LastTS
		if *to, err = start.Apply(in); err != nil {
			return start, end, fmt.Errorf("make sample states: %w", err)
		}
	}
	return start, end, nil
}

// encrypt computes c0 and c1.
func (st *AnswerStatement) encrypt(sh shape, a, b Residues, w AnswerWitness) {
	e := widen(w.E0)
	delta, _ := unfold(new(fr.Element).SetBigInt(deltaQ))
	for i, v := range w.M {
		e[i] = e[i].add(delta.mul(int64(v)))
	}
	st.C0, st.C1 = mulAdd(b, w.U, e), mulAdd(a, w.U, widen(w.E1))
	if !sh.isLegacy() {
		st.C0 = st.C0.head(Opened)
	}
}

// answerSample returns the sample of an answer circuit with so many slots.
func answerSample(patients int) func(shape) (Statement, *attempt, error) {
	return func(sh shape) (Statement, *attempt, error) {
		sel := uint64(0xffff)
		if sh.countsRhythm() {
			sel |= selRhythm
		}
		if !sh.isLegacy() {
			sel |= selAll
		}
		st, w, err := newSampler(sh, 3).answer(patients, sel)
		if err != nil {
			return nil, nil, err
		}
		a, err := answerAttempt(sh, st, w)
		return st, a, err
	}
}
