package msm

import (
	"math/big"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fp"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr/fft"
	"github.com/consensys/gnark-crypto/utils"

	"statnet/test/level"
	"statnet/test/must"
)

func TestScaleMatchesTheScalarField(t *testing.T) {
	level.SkipIfQuick(t)
	r := rand.New(rand.NewPCG(9, 10))
	check := func(name string, logs, s fr.Vector) {
		one, two, want := Multiples(g1, logs), Multiples(g2, logs), make(fr.Vector, len(s))
		want.Mul(logs, s)
		if Scale(one, s); !slices.Equal(one, Multiples(g1, want)) {
			t.Errorf("G1, %s: wrong multiples", name)
		}
		if Scale(two, s); !slices.Equal(two, Multiples(g2, want)) {
			t.Errorf("G2, %s: wrong multiples", name)
		}
	}
	for _, points := range sources() {
		for _, scalars := range sources() {
			check(points.name+" points, "+scalars.name+" scalars", points.take(r, 9), scalars.take(r, 9))
		}
	}
	edges := edgeScalars() // several batches
	check("every edge", sources()[0].take(r, len(edges)), edges)
	check("no point", nil, nil)
}

func TestLagrangeMatchesTheScalarField(t *testing.T) {
	level.SkipIfQuick(t)
	r := rand.New(rand.NewPCG(11, 12))
	for _, n := range []int{1, 2, 4, 32} {
		for _, points := range sources() {
			logs, domain := points.take(r, n), fft.NewDomain(uint64(n))
			one, two := Lagrange(Multiples(g1, logs), domain.Generator), Lagrange(Multiples(g2, logs), domain.Generator)
			domain.FFTInverse(logs, fft.DIF)
			utils.BitReverse(logs)
			if !slices.Equal(one, Multiples(g1, logs)) || !slices.Equal(two, Multiples(g2, logs)) {
				t.Errorf("%d %s points: wrong transform", n, points.name)
			}
		}
	}
}

func TestRandomSumInG2MatchesItsWeights(t *testing.T) {
	level.SkipIfQuick(t)
	r := rand.New(rand.NewPCG(13, 14))
	for _, n := range []int{0, 1, 300} {
		for _, points := range sources() {
			logs := points.take(r, n)
			sum, weights, ok := RandomSumInG2(Multiples(g2, logs))
			must.Equal(t, ok, true)
			if !sum.Equal(new(bn254.G2Affine).ScalarMultiplication(&g2, innerProduct(logs, weights))) {
				t.Errorf("%d %s points: wrong sum", n, points.name)
			}
		}
	}
}

// TestWeightsUseAllTheirBits fails by chance with probability below 2^-290.
func TestWeightsUseAllTheirBits(t *testing.T) {
	_, ofSum, _ := RandomSumInG2(make([]bn254.G2Affine, 300))
	for bits, weights := range map[uint]fr.Vector{128: RandomWeights(300), 130: ofSum} {
		one := big.NewInt(1)
		union, want := new(big.Int), new(big.Int).Lsh(one, bits)
		for i := range weights {
			union.Or(union, weights[i].BigInt(new(big.Int)))
		}
		must.Equal(t, union.Text(2), want.Sub(want, one).Text(2))
	}
}

func cofactor() *big.Int {
	h := new(big.Int).Lsh(fp.Modulus(), 1)
	return h.Sub(h, fr.Modulus())
}

func TestInSubgroupFindsPointsOutsideG2(t *testing.T) {
	onTwist := bn254.MapToCurve2(&g2.X)
	// The library's multiplication is only right within G2, so double and add to get a point of the least order.
	var small bn254.G2Affine
	by := new(big.Int).Div(cofactor(), big.NewInt(10069))
	by.Mul(by, fr.Modulus())
	for i := by.BitLen() - 1; i >= 0; i-- {
		if small.Double(&small); by.Bit(i) == 1 {
			small.Add(&small, &onTwist)
		}
	}
	must.Equal(t, small.IsInfinity(), false)
	for name, change := range map[string]func(p []bn254.G2Affine){
		"off the twist":          func(p []bn254.G2Affine) { p[0].X = p[1].X },
		"anywhere on the twist":  func(p []bn254.G2Affine) { p[len(p)-1] = onTwist },
		"off by the least order": func(p []bn254.G2Affine) { p[3].Add(&p[3], &small) },
		"two errors that cancel": func(p []bn254.G2Affine) { p[3].Add(&p[3], &small); p[4].Sub(&p[4], &small) },
	} {
		points := Multiples(g2, sources()[0].take(rand.New(rand.NewPCG(15, 16)), 20))
		must.Equal(t, InSubgroup(points), true)
		if change(points); InSubgroup(points) {
			t.Errorf("%s: accepted", name)
		}
	}
}

// TestCofactorHasNoSmallFactor checks the premise of InSubgroup.
func TestCofactorHasNoSmallFactor(t *testing.T) {
	h := cofactor()
	for d := int64(2); d <= 1<<trialBits; d++ {
		if new(big.Int).Mod(h, big.NewInt(d)).Sign() == 0 {
			t.Fatalf("%d divides the cofactor", d)
		}
	}
}
