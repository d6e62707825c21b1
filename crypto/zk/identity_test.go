package zk

import (
	"math/big"
	"testing"

	"github.com/consensys/gnark/frontend"

	"statnet/test/level"
	"statnet/test/must"
)

// identityShapes returns the sizes in which the runs of an identity are tested. Only the full size
// has runs that are shorter than their polynomials.
func identityShapes() []shape {
	if level.Quick() {
		return []shape{toyShape}
	}
	return []shape{toyShape, fullShape.in(3)}
}

// TestEdgesReachNoRun changes the coefficient at each end of each lane, and makes up for it in the
// free coefficient beside it.
func TestEdgesReachNoRun(t *testing.T) {
	level.SkipIfQuick(t)
	for _, sh := range identityShapes() {
		s := newSampler(sh, 11)
		answer, aw := s.someAnswer(t, 1, 0xf)
		a, err := answerAttempt(sh, answer, aw)
		must.OK(t, err)
		share, sw := s.keySwitch(2)
		b, err := keySwitchAttempt(sh, share, sw)
		must.OK(t, err)
		must.Equal(t, accepts(t, sh, answer, a) && accepts(t, sh, share, b), true)

		for lane, unit := range []*big.Int{big.NewInt(1), foldT} {
			for end := range 2 {
				try := func(name string, st Statement, a *attempt, e edges, run int) {
					beside := &e[run+end][(1-end)*(sh.edge()-1)]
					honest := *beside
					for _, v := range []frontend.Variable{honest, assigner{}.Add(honest, unit)} {
						if *beside = v; accepts(t, sh, st, a) {
							t.Errorf("n = %d: %s may change at end %d of lane %d", sh.n, name, end, lane)
						}
					}
					*beside = honest
				}
				folded := func(r Residues) Residues { return bumped(r, lane*len(r.Q0)/2+end*(len(r.Q0)/2-1), 1) }
				c1, c0, h1, opened := answer, answer, share, share
				c1.C1, c0.C0, h1.H1 = folded(answer.C1), folded(answer.C0), folded(share.H1)
				inLane := []*Residues{&opened.H0, &opened.B}[lane]
				*inLane = bumped(*inLane, end*(sh.k-1), 1)
				try("c1", c1, a, a.assigned.(*answerCircuit).Edges, 0)
				try("c0", c0, a, a.assigned.(*answerCircuit).Edges, 1)
				try("h1", h1, b, b.assigned.(*keySwitchCircuit).Edges, 0)
				try("h0 or B", opened, b, b.assigned.(*keySwitchCircuit).Edges, 1)
			}
		}
	}
}

// TestASubKeyIsProvenInAllCoefficients changes b at both ends, and where the opened coefficients end.
func TestASubKeyIsProvenInAllCoefficients(t *testing.T) {
	for _, sh := range identityShapes() {
		st, w := newSampler(sh, 15).keyShare()
		a, err := keyShareAttempt(sh, st, w)
		must.OK(t, err)
		must.Equal(t, accepts(t, sh, st, a), true)
		for _, i := range []int{0, sh.k % sh.n, sh.n - 1} {
			other := st
			other.B = bumped(st.B, i, 1)
			if accepts(t, sh, other, a) {
				t.Errorf("n = %d: coefficient %d of b may change", sh.n, i)
			}
		}
	}
}

// TestAGroupOutsideTheTableIsNoWitness replaces five zeros of u by a value that is no entry. Its
// pole has a residue unless the key is zero.
func TestAGroupOutsideTheTableIsNoWitness(t *testing.T) {
	s := newSampler(toyShape, 12)
	st, w := s.someAnswer(t, 1, 0xf)
	clear(w.U[:ternaryDigits.group])
	reencrypt(t, s, &st, w)
	a, err := answerAttempt(toyShape, st, w)
	must.OK(t, err)
	must.Equal(t, accepts(t, toyShape, st, a), true)
	a.assigned.(*answerCircuit).U.Packed[0] = ternaryDigits.size()
	must.Equal(t, accepts(t, toyShape, st, a), false)
}

// TestAShareRestsOnAUniformA lets a server use another sigma from coefficient 256 on. Only the
// uniformity of a stops it, so a statement's A must be the expansion of the common random string.
func TestAShareRestsOnAUniformA(t *testing.T) {
	level.SkipIfQuick(t)
	sh := fullShape.in(3)
	for _, uniform := range []bool{true, false} {
		s := newSampler(sh, 14)
		st, w := s.keySwitch(1)
		if !uniform { // a constant
			clear(st.A.Q0[1:])
			clear(st.A.Q1[1:])
		}
		st.B = mulAdd(st.A, negated(w.Sigma), widen(s.short(maxError)))
		copy(w.Sigma[Opened:], s.short(maxKeys))
		st.share(w, s.short(maxError), make([]int128, Opened))
		_, a := forgedShare(sh, st, w)
		must.Equal(t, accepts(t, sh, st, a), !uniform)
		_, err := keySwitchAttempt(sh, st, w)
		must.Is(t, err, ErrWitness) // the honest prover checks all of B
	}
}

// TestAShareFitsTheWorstQuerier aligns c1 and b_q with the secrets, so that the quotient of h0 is
// as large as it can be. If it could leave its range, a missing share would tell about sigma.
func TestAShareFitsTheWorstQuerier(t *testing.T) {
	level.SkipIfQuick(t)
	sh := fullShape.in(3)
	for _, sign := range []int64{1, -1} {
		s := newSampler(sh, 15)
		st, w := s.keySwitch(1)
		for i := range sh.n {
			w.Sigma[i], w.V[i] = maxKeys, 1
			x := halfQ.mul(-sign) // X^n = -1 inverts all terms of coefficient 0 but the first
			if i == 0 {
				x = x.neg()
			}
			st.C1.Q0[i], st.C1.Q1[i] = x.mod(q0), x.mod(q1)
		}
		// Such secrets have larger quotients than any that are drawn, so a and a_q are zero here.
		zero := Residues{make([]uint64, sh.n), make([]uint64, sh.n)}
		st.BQ, st.A, st.B, st.AQ = st.C1, zero, zero, zero
		st.share(w, s.short(maxError), make([]int128, Opened))
		if r := sign * st.remainders(w).h0[0].r; r < 10_239 {
			t.Fatalf("the quotient is only %d", r)
		}
		a, err := keySwitchAttempt(sh, st, w)
		must.OK(t, err)
		wantSolved(t, sh, st, a)
	}
}

// TestAPublicKeyOwnsItsPolynomials changes the caller's slices before the key makes its windows.
func TestAPublicKeyOwnsItsPolynomials(t *testing.T) {
	s := newSampler(toyShape, 16)
	st, w := s.someAnswer(t, 1, 0xf)
	a, b := s.uniform(), s.uniform()
	var err error
	st.PublicKey, err = newPublicKey(toyShape, a, b)
	must.OK(t, err)
	st.encrypt(toyShape, a, b, w)
	clear(a.Q0)
	clear(b.Q0)
	attempt, err := answerAttempt(toyShape, st, w)
	must.OK(t, err)
	wantSolved(t, toyShape, st, attempt)
}
