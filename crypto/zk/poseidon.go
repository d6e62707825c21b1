package zk

import (
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	native "github.com/consensys/gnark-crypto/ecc/bn254/fr/poseidon2"
	"github.com/consensys/gnark/frontend"
	"github.com/consensys/gnark/std/permutation/poseidon2"
)

// Poseidon2 (ePrint 2023/323) with one permutation of 12 elements; see [commitElements].
// gnark-crypto's default width is 2.
const (
	poseidonWidth   = 12
	poseidonFull    = 8
	poseidonPartial = 57
	stateElements   = poseidonWidth - 1
)

// poseidon is read-only after start and safe for concurrent use.
var poseidon = native.NewPermutation(poseidonWidth, poseidonFull, poseidonPartial)

// commitElements returns the commitment to the eleven elements of a state and a twelfth, x:
//
//	Poseidon2(elements, 1 + x)[0] + x
//
// With x = 0, as in every state before System3, the 1 is the capacity element of a sponge. With a
// free x the inputs cover the permutation's whole domain. The final addition is then what keeps a
// forger from inverting it, as in the construction of Davies and Meyer.
func commitElements(elements [stateElements]fr.Element, x fr.Element) fr.Element {
	in, one := make([]fr.Element, poseidonWidth), fr.One()
	copy(in, elements[:])
	in[stateElements].Add(&one, &x)
	if err := poseidon.Permutation(in); err != nil {
		panic("zk: poseidon2: " + err.Error()) // only a wrong width fails
	}
	return *in[0].Add(&in[0], &x)
}

// commitGadget is commitElements inside a circuit: 459 constraints.
func commitGadget(api frontend.API, elements []frontend.Variable, x frontend.Variable) (frontend.Variable, error) {
	p, err := poseidon2.NewPoseidon2FromParameters(api, poseidonWidth, poseidonFull, poseidonPartial)
	if err != nil {
		return nil, err
	}
	in := make([]frontend.Variable, poseidonWidth)
	copy(in, elements)
	in[stateElements] = api.Add(1, x)
	if err := p.Permutation(in); err != nil {
		return nil, err
	}
	return api.Add(in[0], x), nil
}

// packedState is a [State] inside a circuit.
type packedState struct {
	Elements [stateElements]frontend.Variable
	All      frontend.Variable // the twelfth element
}

func (s *State) packed() (p packedState) {
	elements := s.elements()
	assign(p.Elements[:], elements[:])
	p.All = s.All.element()
	return p
}

// open requires that com is the commitment to the state.
func (p *packedState) open(c constrainer, g group, com frontend.Variable) error {
	own, err := commitGadget(c.API, p.Elements[:], p.All)
	if err != nil {
		return err
	}
	c.equal(g, com, own)
	return nil
}
