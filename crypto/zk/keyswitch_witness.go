package zk

import "github.com/consensys/gnark/frontend"

// runs returns the public side of the share's identity, whose secrets are v and sigma.
func (st KeySwitchStatement) runs(sh shape) runs {
	ofV := newWindow(sh, sh.k, st.BQ, Residues{}, 0)
	ofSigma := newWindow(sh, sh.k, st.C1, st.A.negated(), 0)
	return runs{
		foldedRun(st.H1, foldedWindow(sh, st.AQ, sh.n), nil),
		{low: st.H0, high: st.B.head(sh.k), windows: []*window{ofV, ofSigma}},
	}
}

// shareRemainders holds the errors and quotients of h1, h0 and all of B.
type shareRemainders struct{ h1, h0, b []remainder }

func (st KeySwitchStatement) remainders(w KeySwitchWitness) (r shareRemainders) {
	size, none := 2*len(w.V), Residues{}
	v, sigma := transformSmall(w.V), transformSmall(w.Sigma)
	h1, _ := make(spectrum, size).addMul(transformRaw(fold(st.AQ, none, true)), v).reduce()
	r.h1, _ = remaindersOf(st.H1, none, h1)

	opened := make(spectrum, size).addMul(transformRaw(fold(st.BQ, none, true)), v)
	product, _ := opened.addMul(transformRaw(fold(st.C1, st.A.negated(), true)), sigma).reduce()
	r.h0, r.b = remaindersOf(st.H0, st.B, product)
	r.h0 = r.h0[:len(st.H0.Q0)]
	return r
}

// assign sets the inputs that state a share, without checking their ranges.
func (s *keySwitchCircuit) assign(sh shape, st KeySwitchStatement, w KeySwitchWitness, r shareRemainders) {
	low, high := make([]int8, sh.n), make([]int8, sh.n)
	for i, x := range w.Sigma {
		low[i], high[i] = (x+maxKeys)%3-1, (x+maxKeys)/3-1
	}
	s.V.assign(w.V)
	s.Sigma[0].assign(low)
	s.Sigma[1].assign(high)
	s.Noise.assign(r.h1)
	for i := range s.Opened {
		s.Opened[i].assign(r.h0[i], r.b[i])
	}
	st.runs(sh).assignEdges(s.Edges, w.V, w.Sigma)
}

// complete derives the multiplicities from the inputs of assign.
func (s *keySwitchCircuit) complete() *attempt {
	s.inputs().count()
	return &attempt{assigned: s, masks: []*frontend.Variable{&s.Mask0, &s.Mask1}}
}

func (t *openedTerm) assign(h0, b remainder) {
	smudging := h0.e.add(int128{hi: 1 << (smudgeBits - 64)})
	for i := range t.Smudging {
		t.Smudging[i] = smudging.lo % limbValues
		smudging = smudging.shiftRight(smudgeLimbBits)
	}
	var a assigner
	r := h0.r + rangeOpened/2
	t.Quotient = r & (limbValues - 1)
	t.Top = a.Add(a.Mul(fromInt128(smudging), powersOfTwo[smudgeBits]), a.Mul(r>>smudgeLimbBits, topStep))
	t.KeyError, t.KeyQuotient = fromInt128(b.e.add(small(limbValues/2))), b.r+limbValues/2
}
