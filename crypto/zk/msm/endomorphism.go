package msm

import (
	"math/big"
	"math/bits"
	"sync"

	"github.com/consensys/gnark-crypto/ecc"
	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fp"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

// endomorphisms holds the constants of φ(x, y) = (ω·x, y) on both curves (Gallant, Lambert, Vanstone, CRYPTO 2001) and of
// the twisted Frobenius map ψ on G2 (Galbraith, Lin, Scott, ePrint 2008/194). Each acts as a multiplication by a known
// scalar, so a scalar can be split into short parts, one for each image of a point: P and φP in G1, and also ψP and φψP in G2.
type endomorphisms struct {
	omega      [2]fp.Element // for G1 and G2
	psiX, psiY bn254.E2
	lattice2   ecc.Lattice
	lattice4   ecc.Lattice4
}

var curveMaps = sync.OnceValue(func() *endomorphisms {
	const (
		seed   = 4965661367192848881 // of the curve
		omega  = "2203960485148121921418603742825762020974279258880205651966"
		lambda = "4407920970296243842393367215006156084916469457145843978461" // φP = λ·P
	)
	number := func(s string) *big.Int { n, _ := new(big.Int).SetString(s, 10); return n }
	e := new(endomorphisms)
	e.omega[0].SetBigInt(number(omega))
	e.omega[1].Square(&e.omega[0])
	ecc.PrecomputeLattice(fr.Modulus(), number(lambda), &e.lattice2)

	xi := bn254.E2{A0: fp.NewElement(9), A1: fp.One()} // defines the twist
	order := new(big.Int).Sub(fp.Modulus(), big.NewInt(1))
	e.psiX.Exp(xi, new(big.Int).Div(order, big.NewInt(3)))
	e.psiY.Exp(xi, new(big.Int).Div(order, big.NewInt(2)))
	for i, row := range [4][4][2]int64{ // a short basis of the splittings of zero; {a, b} is a·seed + b
		{{2, 0}, {1, 0}, {1, 1}, {-1, 0}}, {{-1, 0}, {1, 0}, {1, 0}, {2, 1}},
		{{-1, -1}, {1, 0}, {-1, 0}, {-2, 0}}, {{2, 1}, {1, 1}, {-1, 0}, {1, 0}},
	} {
		for j, ab := range row {
			v := &e.lattice4.V[i][j]
			v.Mul(big.NewInt(seed), big.NewInt(ab[0])).Add(v, big.NewInt(ab[1]))
		}
	}
	ecc.PrecomputeLattice4(&e.lattice4)
	return e
})

// split returns the parts of each scalar, one for each image, and the length of the longest in bits.
func (e *endomorphisms) split(scalars []fr.Element, images int) (parts []scalar, length int) {
	parts = make([]scalar, len(scalars)*images)
	var whole big.Int
	for j := range scalars {
		own := parts[j*images:][:images]
		if j > 0 && scalars[j] == scalars[j-1] {
			copy(own, parts[(j-1)*images:])
			continue
		}
		switch s := newScalar(&scalars[j]); {
		case s.bitLen() <= scalarBits/images:
			own[0] = s
		case images == 2:
			k := ecc.SplitScalar(scalars[j].BigInt(&whole), &e.lattice2)
			setParts(own, k[:])
		default:
			k := ecc.SplitScalarFour(scalars[j].BigInt(&whole), &e.lattice4)
			setParts(own, k[:])
		}
	}
	return parts, maxBitLen(parts)
}

func setParts(parts []scalar, k []big.Int) {
	for i := range parts {
		parts[i].negative = k[i].Sign() < 0
		for j, word := range k[i].Bits() {
			parts[i].magnitude[j*bits.UintSize/64] |= uint64(word) << (j * bits.UintSize % 64)
		}
	}
}

// setImages writes the other images of the point at position at to the positions that follow it at intervals of stride.
func (e *endomorphisms) setImages(l list, at, stride int) {
	if l.degree == 2 {
		p := decode[bn254.G2Affine](l.at(at))
		p.X.Conjugate(&p.X).Mul(&p.X, &e.psiX)
		p.Y.Conjugate(&p.Y).Mul(&p.Y, &e.psiY)
		encode(l.at(at+2*stride), &p)
	}
	for k := 0; k < 2*l.degree; k += 2 {
		image := l.at(at + (k+1)*stride)
		copy(image, l.at(at+k*stride))
		for i := range l.degree {
			image[i].Mul(&image[i], &e.omega[l.degree-1])
		}
	}
}
