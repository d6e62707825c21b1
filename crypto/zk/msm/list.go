package msm

import (
	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fp"
)

// Point is an affine point of either group. Its zero value is the point at infinity.
type Point interface {
	bn254.G1Affine | bn254.G2Affine
}

// list holds points of one group by coordinate. A new list holds the point at infinity, (0, 0), everywhere.
type list struct{ x, y column }

func newList(degree, n int) *list { return &list{newColumn(degree, n), newColumn(degree, n)} }

// listOf copies points to a new list.
func listOf[P Point](points []P) *list {
	l := newList(degreeOf[P](), len(points))
	for j := range points {
		put(l, j, &points[j])
	}
	return l
}

func degreeOf[P Point]() int {
	if _, ok := any((*P)(nil)).(*bn254.G1Affine); ok {
		return 1
	}
	return 2
}

func (l *list) len() int    { return len(l.x[0]) }
func (l *list) degree() int { return l.x.degree() }

// set copies point k of src to position j.
func (l *list) set(j int, src *list, k int) {
	l.x[0][j], l.y[0][j] = src.x[0][k], src.y[0][k]
	if l.x[1] != nil {
		l.x[1][j], l.y[1][j] = src.x[1][k], src.y[1][k]
	}
}

// isInfinity relies on both curves having odd order: no finite point has y = 0.
func (l *list) isInfinity(j int) bool {
	return l.y[0][j].IsZero() && (l.y[1] == nil || l.y[1][j].IsZero())
}

// withNegatives returns a list of twice the length: the points, then their negatives.
func (l *list) withNegatives() *list {
	n := l.len()
	out := newList(l.degree(), 2*n)
	for i := range l.degree() {
		copy(out.x[i], l.x[i])
		copy(out.x[i][n:], l.x[i])
		copy(out.y[i], l.y[i])
	}
	negated := out.y.slice(n, 2*n)
	negated.sub(negated, l.y)
	return out
}

func get[P Point](l *list, j int) (p P) {
	switch p := any(&p).(type) {
	case *bn254.G1Affine:
		p.X, p.Y = l.x[0][j], l.y[0][j]
	case *bn254.G2Affine:
		p.X, p.Y = bn254.E2{A0: l.x[0][j], A1: l.x[1][j]}, bn254.E2{A0: l.y[0][j], A1: l.y[1][j]}
	}
	return p
}

func put[P Point](l *list, j int, p *P) {
	switch p := any(p).(type) {
	case *bn254.G1Affine:
		l.x[0][j], l.y[0][j] = p.X, p.Y
	case *bn254.G2Affine:
		l.x[0][j], l.x[1][j], l.y[0][j], l.y[1][j] = p.X.A0, p.X.A1, p.Y.A0, p.Y.A1
	}
}

// addOne sets point j of l to the sum of points j of p and q by gnark-crypto's addition, which is right for all points.
func (l *list) addOne(j int, p, q *list) {
	if l.degree() == 1 {
		a, b := get[bn254.G1Affine](p, j), get[bn254.G1Affine](q, j)
		put(l, j, a.Add(&a, &b))
		return
	}
	a, b := get[bn254.G2Affine](p, j), get[bn254.G2Affine](q, j)
	put(l, j, a.Add(&a, &b))
}

// horner returns the sum of 2^j times point j.
func horner[P Point](l *list) (sum P) {
	switch sum := any(&sum).(type) {
	case *bn254.G1Affine:
		var acc bn254.G1Jac
		for j := l.len() - 1; j >= 0; j-- {
			p := get[bn254.G1Affine](l, j)
			acc.DoubleAssign().AddMixed(&p)
		}
		sum.FromJacobian(&acc)
	case *bn254.G2Affine:
		var acc bn254.G2Jac
		for j := l.len() - 1; j >= 0; j-- {
			p := get[bn254.G2Affine](l, j)
			acc.DoubleAssign().AddMixed(&p)
		}
		sum.FromJacobian(&acc)
	}
	return sum
}

// mayBeZero is true for zero and for one other field element in 2^64.
func mayBeZero(e *fp.Element) bool { return e[0] == 0 }
