package ceremony

import (
	"errors"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr/fft"
	"github.com/consensys/gnark-crypto/utils"
	"github.com/consensys/gnark/constraint"

	"statnet/crypto/zk/msm"
)

// wireCheck verifies wires that another node evaluated, without an FFT of points. A random combination of wires is the value
// at τ of the same combination of their polynomials, whose coefficients need only an FFT of scalars. All circuits and vectors
// share one equation, which wrong points satisfy with probability at most 2^-127.
type wireCheck struct {
	powers           *powers   // the verified result of phase 1
	sums             []g1      // one random combination of each vector
	factors          fr.Vector // a random factor for each sum
	tau, alpha, beta fr.Vector // the multiples of the powers that must give the same total
}

func newWireCheck(p *powers) *wireCheck {
	n := len(p.alpha)
	return &wireCheck{powers: p, tau: make(fr.Vector, n), alpha: make(fr.Vector, n), beta: make(fr.Vector, n)}
}

// add checks the points of a circuit that are not in the shared equation, and adds the others to it.
func (e *wireCheck) add(c circuit, w *wires) error {
	if w.alpha[0] != e.powers.alpha[0] || w.beta[0] != e.powers.beta[0] || w.beta2[0] != e.powers.beta2[0] {
		return errors.New("α or β is not that of phase 1")
	}
	b2, weights, ok := msm.RandomSumInG2(w.b2)
	if !ok {
		return errSubgroup
	}
	b := combine(w.b, weights)
	if !sameRatio(generator1, b, generator2, b2) {
		return errors.New("the wires differ between G1 and G2")
	}

	n := len(w.lagrange)
	sides := [3]fr.Vector{make(fr.Vector, n), make(fr.Vector, n), make(fr.Vector, n)}
	c.eachTerm(func(side, row int, t constraint.Term) {
		var product fr.Element
		sides[side][row].Add(&sides[side][row], product.Mul(&weights[t.VID], &c.ccs.Coefficients[t.CID]))
	})
	rows, f := msm.RandomWeights(n), msm.RandomWeights(4)
	e.sums = append(e.sums, combine(w.a, weights), b, combine(w.k, weights), combine(w.lagrange, rows))
	e.factors = append(e.factors, f...)

	domain := fft.NewDomain(uint64(n))
	for i, values := range []fr.Vector{sides[0], sides[1], sides[2], rows} {
		domain.FFTInverse(values, fft.DIF)
		utils.BitReverse(values)
		addMultiple(e.tau, values, f[i])
	}
	addMultiple(e.beta, sides[0], f[2])
	addMultiple(e.alpha, sides[1], f[2])
	return nil
}

// holds reports whether the shared equation holds.
func (e *wireCheck) holds() bool {
	p := e.powers
	want, alpha, beta := combine(p.tau[:len(e.tau)], e.tau), combine(p.alpha, e.alpha), combine(p.beta, e.beta)
	want.Add(&want, &alpha).Add(&want, &beta)
	return combine(e.sums, e.factors) == want
}

// addMultiple adds a multiple of v to the start of sum.
func addMultiple(sum, v fr.Vector, by fr.Element) {
	sum, scaled := sum[:len(v)], make(fr.Vector, len(v))
	scaled.ScalarMul(v, &by)
	sum.Add(sum, scaled)
}
