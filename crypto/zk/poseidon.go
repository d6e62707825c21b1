package zk

import (
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	native "github.com/consensys/gnark-crypto/ecc/bn254/fr/poseidon2"
	"github.com/consensys/gnark/frontend"
	"github.com/consensys/gnark/std/permutation/poseidon2"
)

// Poseidon2 (ePrint 2023/323) with one permutation of 12 elements: 11 of the state
// and the capacity element. gnark-crypto's default width is 2.
const (
	poseidonWidth   = 12
	poseidonFull    = 8
	poseidonPartial = 57
	stateElements   = poseidonWidth - 1
)

// poseidon is read-only after start and safe for concurrent use.
var poseidon = native.NewPermutation(poseidonWidth, poseidonFull, poseidonPartial)

// commitElements returns the commitment to eleven field elements: element 0 of the
// permutation of (elements, 1). The 1 is the capacity element: it keeps the inputs of
// the permutation from covering all of its domain, so it cannot be inverted.
func commitElements(elements [stateElements]fr.Element) fr.Element {
	in := make([]fr.Element, poseidonWidth)
	copy(in, elements[:])
	in[stateElements].SetOne()
	if err := poseidon.Permutation(in); err != nil {
		panic("zk: poseidon2: " + err.Error()) // only a wrong width fails
	}
	return in[0]
}

// commitGadget is commitElements inside a circuit: 459 constraints.
func commitGadget(api frontend.API, elements []frontend.Variable) (frontend.Variable, error) {
	p, err := poseidon2.NewPoseidon2FromParameters(api, poseidonWidth, poseidonFull, poseidonPartial)
	if err != nil {
		return nil, err
	}
	in := make([]frontend.Variable, poseidonWidth)
	copy(in, elements)
	in[stateElements] = 1
	if err := p.Permutation(in); err != nil {
		return nil, err
	}
	return in[0], nil
}
