package ceremony

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fp"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark-crypto/ecc/bn254/mpcsetup"

	"statnet/crypto/zk/msm"
)

type (
	g1 = bn254.G1Affine
	g2 = bn254.G2Affine
)

var _, _, generator1, generator2 = bn254.Generators()

// content lists what a file holds, in order: proofs of knowledge, vectors of G1 and vectors of G2. A point is its coordinates
// as big-endian integers, x before y and the real part first; the point at infinity is all zeros. The circuit fixes every
// length, so a file holds none.
type content struct {
	proofs []mpcsetup.UpdateProof
	ones   [][]g1
	twos   [][]g2
}

func (c content) size() int {
	n := len(c.proofs) * sizeUpdate
	for _, v := range c.ones {
		n += len(v) * bn254.SizeOfG1AffineUncompressed
	}
	for _, v := range c.twos {
		n += len(v) * bn254.SizeOfG2AffineUncompressed
	}
	return n
}

func (c content) encode() []byte {
	buf := bytes.NewBuffer(make([]byte, 0, c.size()))
	for i := range c.proofs {
		_, _ = c.proofs[i].WriteTo(buf) // a buffer takes every write
	}
	c.eachCoordinate(func(e *fp.Element) {
		b := e.Bytes()
		buf.Write(b[:])
	})
	return buf.Bytes()
}

// decode fills the vectors of c from their only encoding. It checks that all points lie on their curves, which puts those of
// the first curve in G1. The caller must test the others for membership in G2.
func (c content) decode(b []byte) (err error) {
	if len(b) != c.size() {
		return fmt.Errorf("the file has %d bytes, want %d", len(b), c.size())
	}
	for i := range c.proofs {
		if readExactly(&c.proofs[i], b[:sizeUpdate]) != nil {
			return errors.New("a proof of knowledge is malformed")
		}
		b = b[sizeUpdate:]
	}
	c.eachCoordinate(func(e *fp.Element) {
		if err == nil {
			*e, err = fp.BigEndian.Element((*[fp.Bytes]byte)(b))
			b = b[fp.Bytes:]
		}
	})
	if err != nil {
		return errors.New("a coordinate exceeds the modulus")
	}
	if !all(c.ones, (*g1).IsOnCurve) || !all(c.twos, (*g2).IsOnCurve) {
		return errors.New("a point is not on its curve")
	}
	return nil
}

func (c content) eachCoordinate(visit func(*fp.Element)) {
	for _, v := range c.ones {
		for i := range v {
			visit(&v[i].X)
			visit(&v[i].Y)
		}
	}
	for _, v := range c.twos {
		for i := range v {
			visit(&v[i].X.A0)
			visit(&v[i].X.A1)
			visit(&v[i].Y.A0)
			visit(&v[i].Y.A1)
		}
	}
}

// all reports whether every point of the vectors passes the test.
func all[P msm.Point](vectors [][]P, test func(*P) bool) bool {
	for _, v := range vectors {
		for i := range v {
			if !test(&v[i]) {
				return false
			}
		}
	}
	return true
}

var errSubgroup = errors.New("a point is not in G2")

// combine returns the sum of the points under the first len(points) weights.
func combine(points []g1, weights fr.Vector) g1 {
	return msm.NewBasis(points).MultiExp(weights[:len(points)])
}

// sameRatio reports whether b is the same multiple of a as d is of c.
func sameRatio(a, b g1, c, d g2) bool {
	ok, err := bn254.PairingCheck([]g1{a, *b.Neg(&b)}, []g2{d, c})
	return ok && err == nil
}

// pick returns the points with these indices.
func pick[P msm.Point](points []P, indices []int) []P {
	out := make([]P, len(indices))
	for i, at := range indices {
		out[i] = points[at]
	}
	return out
}
