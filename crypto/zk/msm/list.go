package msm

import (
	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fp"
)

// Point is an affine point of either group. Its zero value is the point at infinity.
type Point interface {
	bn254.G1Affine | bn254.G2Affine
}

// list holds points of one group, each as x and then y. A coordinate is one field element in G1 and two in G2, so a point
// of G1 fills one cache line. A new list holds the point at infinity, (0, 0), everywhere.
type list struct {
	degree   int // field elements per coordinate
	elements []fp.Element
}

func newList(degree, n int) list { return list{degree, make([]fp.Element, 2*degree*n)} }

// listOf copies points to a new list.
func listOf[P Point](points []P) list {
	degree := 2
	if _, ok := any(points).([]bn254.G1Affine); ok {
		degree = 1
	}
	l := newList(degree, len(points))
	for j := range points {
		encode(l.at(j), &points[j])
	}
	return l
}

func (l list) len() int { return len(l.elements) / (2 * l.degree) }

// at returns the elements of point j.
func (l list) at(j int) []fp.Element { return l.elements[2*l.degree*j:][:2*l.degree] }

// from returns the elements of all points from j on.
func (l list) from(j int) []fp.Element { return l.elements[2*l.degree*j:] }

// isInfinity relies on both curves having odd order: no finite point has y = 0.
func (l list) isInfinity(j int) bool {
	p := l.at(j)
	return p[len(p)-1].IsZero() && p[l.degree].IsZero()
}

func decode[P Point](e []fp.Element) (p P) {
	switch p := any(&p).(type) {
	case *bn254.G1Affine:
		p.X, p.Y = e[0], e[1]
	case *bn254.G2Affine:
		p.X, p.Y = bn254.E2{A0: e[0], A1: e[1]}, bn254.E2{A0: e[2], A1: e[3]}
	}
	return p
}

func encode[P Point](e []fp.Element, p *P) {
	switch p := any(p).(type) {
	case *bn254.G1Affine:
		e[0], e[1] = p.X, p.Y
	case *bn254.G2Affine:
		e[0], e[1], e[2], e[3] = p.X.A0, p.X.A1, p.Y.A0, p.Y.A1
	}
}

// addOne sets sum to p + q by gnark-crypto's addition, which is right for all points but needs an inversion of its own.
func addOne(sum, p, q []fp.Element) {
	if len(sum) == 2 {
		a, b := decode[bn254.G1Affine](p), decode[bn254.G1Affine](q)
		encode(sum, a.Add(&a, &b))
		return
	}
	a, b := decode[bn254.G2Affine](p), decode[bn254.G2Affine](q)
	encode(sum, a.Add(&a, &b))
}

// horner returns the sum of 2^j times point j.
func horner[P Point](l list) (sum P) {
	switch sum := any(&sum).(type) {
	case *bn254.G1Affine:
		var acc bn254.G1Jac
		for j := l.len() - 1; j >= 0; j-- {
			p := decode[bn254.G1Affine](l.at(j))
			acc.DoubleAssign().AddMixed(&p)
		}
		sum.FromJacobian(&acc)
	case *bn254.G2Affine:
		var acc bn254.G2Jac
		for j := l.len() - 1; j >= 0; j-- {
			p := decode[bn254.G2Affine](l.at(j))
			acc.DoubleAssign().AddMixed(&p)
		}
		sum.FromJacobian(&acc)
	}
	return sum
}
