package msm

import (
	"fmt"
	"math/big"
	"math/rand/v2"
	"runtime"
	"slices"
	"sync"
	"testing"

	"github.com/consensys/gnark-crypto/ecc"
	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fp"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"statnet/test/level"
	"statnet/test/must"
)

var _, _, g1, g2 = bn254.Generators()

func randomScalar(r *rand.Rand) (e fr.Element) {
	var b [40]byte
	for i := range b {
		b[i] = byte(r.Uint32())
	}
	return *e.SetBytes(b[:])
}

// edgeScalars returns ±(2^k + d) for every k and small d, and the values around half the modulus, where the sign changes.
func edgeScalars() (all []fr.Element) {
	centres := []*big.Int{new(big.Int).Rsh(fr.Modulus(), 1)}
	for k := range uint(fr.Bits) {
		centres = append(centres, new(big.Int).Lsh(big.NewInt(1), k))
	}
	for _, centre := range centres {
		for d := int64(-1); d <= 1; d++ {
			var e, negated fr.Element
			e.SetBigInt(new(big.Int).Add(centre, big.NewInt(d)))
			all = append(all, e, *negated.Neg(&e))
		}
	}
	return all
}

// A source draws the scalars of a test, or the discrete logarithms of its points.
type source struct {
	name string
	draw func(*rand.Rand) fr.Element
}

func sources() []source {
	edges := edgeScalars()
	return []source{
		{"random", randomScalar},
		{"edges", func(r *rand.Rand) fr.Element { return edges[r.IntN(len(edges))] }},
		// Sums of these points meet their doubles, their negatives and the point at infinity.
		{"tiny", func(r *rand.Rand) (e fr.Element) { return *e.SetInt64(r.Int64N(41) - 20) }},
		{"repeated", func(r *rand.Rand) fr.Element { return randomScalar(rand.New(rand.NewPCG(r.Uint64N(5), 0))) }},
		{"colliding", func(r *rand.Rand) fr.Element { return fr.Element{r.Uint64N(3), 1<<64 - 1, 1, 1} }},
		{"zero", func(*rand.Rand) (e fr.Element) { return e }},
	}
}

func (s source) take(r *rand.Rand, n int) []fr.Element {
	out := make([]fr.Element, n)
	for i := range out {
		out[i] = s.draw(r)
	}
	return out
}

// TestMultiExpMatchesTheScalarField chooses points with known logarithms, so that the result is one multiple of the generator.
func TestMultiExpMatchesTheScalarField(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, n := range []int{0, 1, 2, 3, 50, maxLanes + 77} {
		for _, points := range sources() {
			logs := points.take(r, n)
			one, two := NewBasis(Multiples(g1, logs)), NewBasis(Multiples(g2, logs))
			for _, scalars := range sources() {
				s := scalars.take(r, n)
				want := innerProduct(logs, s)
				if got := one.MultiExp(s); !got.Equal(new(bn254.G1Affine).ScalarMultiplication(&g1, want)) {
					t.Errorf("G1, %d %s points, %s scalars: wrong sum", n, points.name, scalars.name)
				}
				if got := two.MultiExp(s); !got.Equal(new(bn254.G2Affine).ScalarMultiplication(&g2, want)) {
					t.Errorf("G2, %d %s points, %s scalars: wrong sum", n, points.name, scalars.name)
				}
			}
		}
	}
}

func innerProduct(x, y []fr.Element) *big.Int {
	var sum, term fr.Element
	for i := range x {
		sum.Add(&sum, term.Mul(&x[i], &y[i]))
	}
	return sum.BigInt(new(big.Int))
}

func TestMultiExpOfProofSizeMatchesTheLibrary(t *testing.T) {
	level.SkipIfQuick(t)
	r := rand.New(rand.NewPCG(3, 4))
	random := sources()[0]
	points, scalars := Multiples(g1, random.take(r, 20000)), random.take(r, 20000)
	want, err := new(bn254.G1Affine).MultiExp(points, scalars, ecc.MultiExpConfig{})
	must.OK(t, err)
	if got := NewBasis(points).MultiExp(scalars); got != *want {
		t.Errorf("sum %s, want %s", &got, want)
	}
}

func TestMultiplesMatchTheLibrary(t *testing.T) {
	level.SkipIfQuick(t)
	r := rand.New(rand.NewPCG(5, 6))
	for _, n := range []int{1, 7, 300} {
		for _, scalars := range sources() {
			s := scalars.take(r, n)
			if !slices.Equal(Multiples(g1, s), bn254.BatchScalarMultiplicationG1(&g1, s)) {
				t.Errorf("G1, %d %s scalars: multiples differ", n, scalars.name)
			}
			if !slices.Equal(Multiples(g2, s), bn254.BatchScalarMultiplicationG2(&g2, s)) {
				t.Errorf("G2, %d %s scalars: multiples differ", n, scalars.name)
			}
		}
	}
}

func TestTheSecretsOfASetupReachNoIdleAdder(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // Get misses an adder that another processor holds
	idleAdders = [len(idleAdders)]sync.Pool{}
	secrets := fr.Vector{randomScalar(rand.New(rand.NewPCG(7, 8)))}
	Scale(Multiples(g1, secrets), secrets)
	Scale(Multiples(g2, secrets), secrets)
	for degree := range idleAdders {
		if idleAdders[degree].Get() != nil {
			t.Errorf("an adder of degree %d is idle, with the digits of a secret", degree)
		}
	}
}

func TestDigitsAddUpToTheScalar(t *testing.T) {
	for c := 2; c <= 16; c++ {
		for _, want := range edgeScalars() {
			s, sum := newScalar(&want), new(big.Int)
			for w := (scalarBits - 1) / c; w >= 0; w-- {
				d, negative := s.digit(c, w)
				if d < 0 || d > 1<<(c-1) {
					t.Fatalf("digit %d of %s in %d bits has magnitude %d", w, &want, c, d)
				}
				sum.Lsh(sum, uint(c)).Add(sum, big.NewInt(int64(d*(1-2*negative))))
			}
			if got := new(fr.Element).SetBigInt(sum); *got != want {
				t.Fatalf("digits of %d bits add up to %s, want %s", c, got, &want)
			}
		}
	}
}

func TestInvertHandlesEveryNumberOfLanes(t *testing.T) {
	v, w := make(fp.Vector, maxLanes), newWorkspace(maxLanes)
	for i := range v {
		v[i].SetUint64(uint64(3*i + 2))
	}
	want := fp.BatchInvert(v)
	for n := 1; n <= maxLanes; n++ {
		got := make(fp.Vector, n)
		if invert(got, v[:n], w.tree); !slices.Equal(got, want[:n]) {
			t.Fatalf("%d elements: wrong inverses", n)
		}
	}
}

// BenchmarkMultiExp compares dense multi-scalar multiplications, in which nothing can be merged, with gnark-crypto's. Run it with -cpu 1.
func BenchmarkMultiExp(b *testing.B) {
	r, random := rand.New(rand.NewPCG(7, 8)), sources()[0]
	for _, n := range []int{1 << 10, 1 << 12, 1 << 15} {
		logs, scalars := random.take(r, n), random.take(r, n)
		ones, twos := Multiples(g1, logs), Multiples(g2, logs)
		one, two := NewBasis(ones), NewBasis(twos)
		for _, run := range []struct {
			name string
			f    func()
		}{
			{"G1/statnet", func() { one.MultiExp(scalars) }},
			{"G1/gnark", func() { _, _ = new(bn254.G1Affine).MultiExp(ones, scalars, ecc.MultiExpConfig{}) }},
			{"G2/statnet", func() { two.MultiExp(scalars) }},
			{"G2/gnark", func() { _, _ = new(bn254.G2Affine).MultiExp(twos, scalars, ecc.MultiExpConfig{}) }},
		} {
			b.Run(fmt.Sprintf("%d/%s", n, run.name), func(b *testing.B) {
				for b.Loop() {
					run.f()
				}
			})
		}
	}
}
