package zk

import (
	"math/big"

	"github.com/consensys/gnark/frontend"
)

// horner returns sum f_i·y^i for len(f)-1 constraints; 0 for no coefficients.
// The caller has committed to everything f depends on before y.
func horner(api frontend.API, f []frontend.Variable, y frontend.Variable) frontend.Variable {
	if len(f) == 0 {
		return 0
	}
	acc := f[len(f)-1]
	for i := len(f) - 2; i >= 0; i-- {
		acc = api.Add(api.Mul(acc, y), f[i])
	}
	return acc
}

// chain returns 1, y, y², ... of the given length, at least 2, for length-2
// constraints.
func chain(api frontend.API, y frontend.Variable, length int) []frontend.Variable {
	p := make([]frontend.Variable, length)
	p[0], p[1] = 1, y
	for i := 2; i < length; i++ {
		p[i] = api.Mul(p[i-1], y)
	}
	return p
}

// commit returns the challenge of a committed list.
func commit(api frontend.API, list ...frontend.Variable) (frontend.Variable, error) {
	return api.Compiler().(frontend.Committer).Commit(list...)
}

// square puts each mask into a constraint. A committed value that appears in
// none has the point at infinity as its base and hides nothing.
func square(api frontend.API, masks ...frontend.Variable) {
	for _, m := range masks {
		api.Mul(m, m)
	}
}

func pow2(bits int) *big.Int { return new(big.Int).Lsh(big.NewInt(1), uint(bits)) }
