package zk

import (
	"fmt"
	"math/big"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark/constraint/solver"
	"github.com/consensys/gnark/frontend"
)

// digits packs small signed integers, a few at a time, into table indices:
//
//	f_0 f_1 ... f_4 | f_5 ... f_9 | ...     each in [-(base-1)/2, (base-1)/2]
//	     U_0              U_1               U_j = sum base^k (f_{group·j+k} + (base-1)/2)
//
// A weighted lookup then proves that every U_j is in the table and at the same
// time evaluates f, for two constraints a group instead of two a coefficient:
//
//	sum_j gamma^(group·j) / (x - U_j) = sum_v MU_v / (x - v)
//
// says that MU_v is the sum of gamma^(group·j) over the groups with U_j = v, and
// f(gamma) = sum_k gamma^k sum_v digit_k(v)·MU_v. A U_j outside the table leaves
// a pole, whose residue is a polynomial in gamma fixed before gamma.
type digits struct{ base, group int }

var (
	ternaryDigits = digits{base: 3, group: 5} // u, v, one sub-key
	sigmaDigits   = digits{base: 9, group: 3} // sums of up to four sub-keys
)

// size is the number of table entries.
func (d digits) size() int {
	n := 1
	for range d.group {
		n *= d.base
	}
	return n
}

// groups is the number of packed values for n coefficients; missing places of
// the last one are zero.
func (d digits) groups(n int) int { return (n + d.group - 1) / d.group }

// fits reports whether every value is a digit.
func (d digits) fits(v []int8) bool {
	c := d.base / 2
	for _, x := range v {
		if int(x) < -c || int(x) > c {
			return false
		}
	}
	return true
}

// pack returns the table index of every group.
func (d digits) pack(v []int8) []uint64 {
	out := make([]uint64, d.groups(len(v)))
	for j := range out {
		for k := d.group - 1; k >= 0; k-- {
			x := int8(0)
			if i := d.group*j + k; i < len(v) {
				x = v[i]
			}
			out[j] = out[j]*uint64(d.base) + uint64(int(x)+d.base/2)
		}
	}
	return out
}

// weights returns MU, computed by the prover. The caller commits to it before x.
func (d digits) weights(api frontend.API, gamma frontend.Variable, packed []frontend.Variable) ([]frontend.Variable, error) {
	builder, ok := api.Compiler().(hintByID)
	if !ok {
		return nil, fmt.Errorf("add the hint for weights: %T has no method NewHintForId", api.Compiler())
	}
	in := append([]frontend.Variable{d.group, gamma}, packed...)
	return builder.NewHintForId(weightsID, d.size(), in...)
}

// hintByID is a method of gnark's builder that [frontend.Compiler] omits.
type hintByID interface {
	NewHintForId(id solver.HintID, outputs int, in ...frontend.Variable) ([]frontend.Variable, error)
}

// table constrains packed and mu as above. Strides are gamma^(group·j).
func (d digits) table(api frontend.API, x frontend.Variable, packed, mu, strides []frontend.Variable) {
	left := make([]frontend.Variable, len(packed))
	for j, u := range packed {
		left[j] = api.DivUnchecked(strides[j], api.Sub(x, u))
	}
	right := make([]frontend.Variable, len(mu))
	for v, m := range mu {
		right[v] = api.DivUnchecked(m, api.Sub(x, v))
	}
	api.AssertIsEqual(sumOf(api, left), sumOf(api, right))
}

// evaluate returns f(gamma) from the weights; low holds gamma^k for k < group.
func (d digits) evaluate(api frontend.API, mu, low []frontend.Variable) frontend.Variable {
	parts := make([]frontend.Variable, d.group)
	scale := 1
	for k := range parts {
		terms := make([]frontend.Variable, len(mu))
		for v, m := range mu {
			terms[v] = api.Mul(m, v/scale%d.base-d.base/2)
		}
		parts[k] = api.Mul(low[k], sumOf(api, terms))
		scale *= d.base
	}
	return sumOf(api, parts)
}

// The compiled circuits refer to [computeWeights] by this name and id, so both must stay. By default gnark
// derives them from the function's import path, and renaming the module would invalidate every key.
const (
	weightsName               = "statnet/crypto/zk.weightsHint"
	weightsID   solver.HintID = 0x7e3c76f2 // the 32-bit FNV-1a hash of weightsName
)

// computeWeights is the hint that returns MU_v = sum of gamma^(group·j) over j with U_j = v.
func computeWeights(_ *big.Int, in, out []*big.Int) error {
	var step, p, gamma fr.Element
	gamma.SetBigInt(in[1])
	step.Exp(gamma, in[0])
	p.SetOne()
	acc := make([]fr.Element, len(out))
	for _, u := range in[2:] {
		// An index outside the table has no weight: the table's constraint fails.
		if u.IsUint64() && u.Uint64() < uint64(len(acc)) {
			acc[u.Uint64()].Add(&acc[u.Uint64()], &p)
		}
		p.Mul(&p, &step)
	}
	for v := range acc {
		acc[v].BigInt(out[v])
	}
	return nil
}

func init() { solver.RegisterNamedHint(computeWeights, weightsID) }
