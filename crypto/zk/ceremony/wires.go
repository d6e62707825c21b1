package ceremony

import (
	"cmp"
	"slices"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr/fft"
	"github.com/consensys/gnark/constraint"

	"statnet/crypto/zk/msm"
)

// wires holds a circuit's points that follow from phase 1 and that phase 2 does not change. A wire has the polynomials u, v
// and w, which interpolate its coefficients on the three sides of the constraints (ePrint 2016/260, section 3.2).
type wires struct {
	alpha, beta []g1 // one point each
	beta2       []g2 // one point
	lagrange    []g1 // the Lagrange polynomials of the circuit's domain at τ
	a, b        []g1 // u(τ) and v(τ) of each wire
	b2          []g2 // v(τ)
	k           []g1 // β·u(τ) + α·v(τ) + w(τ)
}

func (c circuit) newWires() *wires {
	n := c.wireCount()
	return &wires{make([]g1, 1), make([]g1, 1), make([]g2, 1), make([]g1, c.domain()), make([]g1, n), make([]g1, n), make([]g2, n), make([]g1, n)}
}

func (w *wires) content() content {
	return content{nil, [][]g1{w.alpha, w.beta, w.lagrange, w.a, w.b, w.k}, [][]g2{w.beta2, w.b2}}
}

func (c circuit) wireCount() int {
	internal, secret, public := c.ccs.GetNbVariables()
	return internal + secret + public
}

// eachTerm visits the terms of the constraints. The sides 0, 1 and 2 belong to u, v and w.
func (c circuit) eachTerm(visit func(side, row int, t constraint.Term)) {
	rows := c.ccs.GetR1CIterator()
	for i, row := 0, rows.Next(); row != nil; i, row = i+1, rows.Next() {
		for side, terms := range [...]constraint.LinearExpression{row.L, row.R, row.O} {
			for _, t := range terms {
				visit(side, i, t)
			}
		}
	}
}

// inLagrangeBasis returns the first n powers of each vector, with the Lagrange polynomials of a domain of n points in place
// of the monomials. It is the most expensive step of a ceremony.
func (p *powers) inLagrangeBasis(n uint64) *powers {
	root := fft.NewDomain(n, fft.WithoutPrecompute()).Generator
	return &powers{tau: msm.Lagrange(p.tau[:n], root), alpha: msm.Lagrange(p.alpha[:n], root), beta: msm.Lagrange(p.beta[:n], root),
		tau2: msm.Lagrange(p.tau2[:n], root)}
}

// evaluate computes the wires from the result of phase 1, and from the same in the Lagrange basis of the circuit's domain.
func (c circuit) evaluate(p, l *powers) *wires {
	k := c.matrix(len(l.tau), 0, 1, 2)
	u, v := c.matrix(0, 0), c.matrix(0, 1)
	return &wires{
		alpha: p.alpha[:1], beta: p.beta[:1], beta2: p.beta2, lagrange: l.tau,
		a: multiply(u, l.tau), b: multiply(v, l.tau), b2: multiply(v, l.tau2), k: multiply(k, slices.Concat(l.beta, l.alpha, l.tau)),
	}
}

// matrix is a sparse matrix from points to wires, arranged to need few multiplications. The points that a wire takes with the
// same coefficient form a group, which is summed before it is multiplied.
type matrix struct {
	toGroups     []msm.Term
	coefficients fr.Vector  // of the first groups, the longest first; the other groups have the coefficient 1 or -1
	toWires      []msm.Term // one for each group
	wires        int
}

// matrix returns these sides of the constraints. The point of a term has the index side·stride + row.
func (c circuit) matrix(stride int, sides ...int) matrix {
	m := matrix{wires: c.wireCount()}
	var groups []constraint.Term
	position := map[constraint.Term]int32{}
	c.eachTerm(func(side, row int, t constraint.Term) {
		if !slices.Contains(sides, side) || c.ccs.Coefficients[t.CID].IsZero() {
			return
		}
		at, ok := position[t]
		if !ok {
			at = int32(len(groups))
			position[t], groups = at, append(groups, t)
		}
		m.toGroups = append(m.toGroups, msm.Term{Sum: at, Point: int32(side*stride + row)})
	})

	// A batch of multiplications takes as long as its longest coefficient, so groups of similar length go together.
	values, length := c.ccs.Coefficients, make([]int, len(c.ccs.Coefficients))
	for i := range values {
		plus, minus := fr.Element(values[i].Bits()), fr.Element(new(fr.Element).Neg(&values[i]).Bits())
		length[i] = min(plus.BitLen(), minus.BitLen())
	}
	slices.SortFunc(groups, func(a, b constraint.Term) int {
		return cmp.Or(length[b.CID]-length[a.CID], cmp.Compare(a.CID, b.CID))
	})
	moved := make([]int32, len(groups))
	for i, g := range groups {
		moved[position[g]] = int32(i)
		unit := length[g.CID] == 1
		if !unit {
			m.coefficients = append(m.coefficients, values[g.CID])
		}
		m.toWires = append(m.toWires, msm.Term{Sum: int32(g.VID), Point: int32(i), Negative: unit && !values[g.CID].IsOne()})
	}
	for i := range m.toGroups {
		m.toGroups[i].Sum = moved[m.toGroups[i].Sum]
	}
	return m
}

func multiply[P msm.Point](m matrix, points []P) []P {
	sums := msm.Sums(points, m.toGroups, len(m.toWires))
	msm.Scale(sums[:len(m.coefficients)], m.coefficients)
	return msm.Sums(sums, m.toWires, m.wires)
}
