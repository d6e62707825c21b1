package msm

import "github.com/consensys/gnark-crypto/ecc/bn254/fp"

// column holds one coordinate of many points. In G2 element j is c[0][j] + c[1][j]·i with i² = -1; in G1 c[1] is nil.
// All operands of a method have the same length.
type column [2]fp.Vector

func newColumn(degree, n int) (c column) {
	for i := range degree {
		c[i] = make(fp.Vector, n)
	}
	return c
}

// head returns the first n elements.
func (c column) head(n int) column {
	if c[1] == nil {
		return column{c[0][:n]}
	}
	return column{c[0][:n], c[1][:n]}
}

// add sets c to x + y. It may alias both.
func (c column) add(x, y column) {
	c[0].Add(x[0], y[0])
	c[1].Add(x[1], y[1])
}

// sub sets c to x - y. It may alias both.
func (c column) sub(x, y column) {
	c[0].Sub(x[0], y[0])
	c[1].Sub(x[1], y[1])
}

// workspace holds the temporary vectors of the operations below, each at least as long as their operands.
type workspace struct {
	s, t fp.Vector
	tree fp.Vector // see invert
}

func newWorkspace(n int) *workspace {
	const levels = 32 // each level of invert may round its two vectors up
	return &workspace{make(fp.Vector, n), make(fp.Vector, n), make(fp.Vector, 2*(n+levels))}
}

// mul sets c to x·y, in G2 by Karatsuba's method. It must not alias x or y.
func (c column) mul(x, y column, w *workspace) {
	c[0].Mul(x[0], y[0])
	if c[1] == nil {
		return
	}
	s, t := w.s[:len(c[1])], w.t[:len(c[1])]
	s.Add(x[0], x[1])
	t.Add(y[0], y[1])
	c[1].Mul(s, t)
	t.Mul(x[1], y[1])
	c[1].Sub(c[1], c[0])
	c[1].Sub(c[1], t)
	c[0].Sub(c[0], t)
}

// square sets c to x². It must not alias x.
func (c column) square(x column, w *workspace) {
	if c[1] == nil {
		c[0].Mul(x[0], x[0])
		return
	}
	s, t := w.s[:len(c[1])], w.t[:len(c[1])]
	s.Add(x[0], x[1])
	t.Sub(x[0], x[1])
	c[0].Mul(s, t)
	t.Mul(x[0], x[1])
	c[1].Add(t, t)
}

// inverse sets c to 1/x, in G2 as the conjugate divided by the norm. No element of x may be zero, and c must not alias x.
func (c column) inverse(x column, w *workspace) {
	if c[1] == nil {
		invert(c[0], x[0], w.tree)
		return
	}
	norm, t := w.s[:len(c[1])], w.t[:len(c[1])]
	norm.Mul(x[0], x[0])
	t.Mul(x[1], x[1])
	norm.Add(norm, t)
	invert(t, norm, w.tree)
	c[0].Mul(x[0], t)
	clear(norm)
	t.Sub(norm, t)
	c[1].Mul(x[1], t)
}

// invert sets dst to 1/v with one inversion and three multiplications per element. This is Montgomery's batch inversion
// arranged as a tree, so that it consists of vector operations: it inverts the products of the two halves of v.
func invert(dst, v, tree fp.Vector) {
	if len(v) == 1 {
		dst[0].Inverse(&v[0])
		return
	}
	half := len(v) / 2
	n := len(v) - half
	products, inverses := tree[:n], tree[n:2*n]
	pairs, low, high := products[:half], dst[:half], dst[half:2*half]
	pairs.Mul(v[:half], v[half:2*half])
	copy(products[half:], v[2*half:]) // the odd element, if any
	invert(inverses, products, tree[2*n:])
	low.Mul(inverses[:half], v[half:2*half])
	high.Mul(inverses[:half], v[:half])
	copy(dst[2*half:], inverses[half:])
}
