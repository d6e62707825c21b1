package zk

import (
	"fmt"
	"math/big"
	"slices"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark/constraint/solver"
	"github.com/consensys/gnark/frontend"
)

// identity is the polynomial identity of an answer or a share. It shows that some runs of public
// coefficients equal those of Σ p·s modulo X^n+1, for public p and ternary s, plus terms that the
// circuit has bounded.
//
// A secret s is cut into blocks s_b. A run of p·s is then the middle of Σ G_b·s_b, where G_b is a
// [window] of p. Only the block - 1 coefficients on either side of the run are of no interest, and
// a free edge cancels them. The runs follow each other in one polynomial:
//
//	0 | run 0 | 0 | run 1 | 0  =  Σ G_b·s_b + (edge | terms 0 | edge | terms 1 | edge)
//
// The circuit checks it at the challenge gamma, where the verifier evaluates the left side and the
// windows ([runs]). Each coefficient has two lanes, x + T·y with T = 2^128. Both stay below 2^122,
// so equality modulo p implies equality of each lane over the integers.
type identity struct {
	value   frontend.Variable // of the left side at gamma
	factors []factor
	terms   [numRuns][]frontend.Variable
	edges   edges
}

const numRuns = 2

// factor is a secret with the values of its windows at gamma.
type factor struct {
	secret  ternary
	windows []frontend.Variable // one for each block, and one for the last coefficient
}

// ternary is a secret polynomial whose coefficients are -1, 0 or 1.
type ternary struct {
	Packed []frontend.Variable // see [digits]
	Last   frontend.Variable   // the one coefficient that is left over
}

func newTernary(sh shape) ternary { return ternary{Packed: blank(ternaryDigits.groups(sh.n - 1))} }

func (t *ternary) inputs() []frontend.Variable { return concat(t.Packed, vars(t.Last)) }

func (t *ternary) assign(s []int8) {
	assign(t.Packed, ternaryDigits.pack(s[:len(s)-1]))
	t.Last = int(s[len(s)-1])
}

// blocks returns the packed coefficients of each block.
func (f factor) blocks() [][]frontend.Variable {
	return slices.Collect(slices.Chunk(f.secret.Packed, len(f.secret.Packed)/(len(f.windows)-1)))
}

// edges are the free coefficients before, between and behind the runs.
type edges [numRuns + 1][]frontend.Variable

func newEdges(sh shape) (e edges) {
	for i := range e {
		e[i] = blank(sh.edge())
	}
	return e
}

// check commits to the circuit's list, and enforces its lookups and the identity. The list must
// hold mask0 and every secret input of the identity. A second commitment, to gamma, mask1 and the
// weights, yields the challenge x of all lookups.
func (id identity) check(c constrainer, list inputList, mask0, mask1 frontend.Variable) error {
	gamma, err := list.commit(c)
	if err != nil {
		return err
	}
	weights, err := id.weights(c, gamma)
	if err != nil {
		return err
	}
	x, err := commit(c, concat(vars(gamma, mask1), weights)...)
	if err != nil {
		return err
	}
	square(c, mask0, mask1)
	list.lookUp(c, x)
	rest := concat(id.edges[0], id.terms[0], id.edges[1], id.terms[1], id.edges[2])
	c.equal("identity", id.value, c.Add(id.products(c, gamma, x, weights), horner(c, rest, gamma)))
	return nil
}

// products returns Σ G_b(gamma)·s_b(gamma) over all factors, for one constraint per five
// coefficients. It is the weighted lookup of [digits], in which group j of block b has the weight
// G_b(gamma)·gamma^(5j).
//
// A group outside the table leaves a pole. Its residue is a polynomial that was fixed before gamma,
// so it must be the zero polynomial. The groups with that value then add nothing, like five zeros,
// which are a valid witness.
func (id identity) products(c constrainer, gamma, x frontend.Variable, weights []frontend.Variable) frontend.Variable {
	low := chain(c, gamma, ternaryDigits.group+1)
	strides := chain(c, low[ternaryDigits.group], len(id.factors[0].blocks()[0]))
	var queries, lasts []frontend.Variable
	for _, f := range id.factors {
		for b, packed := range f.blocks() {
			queries = append(queries, c.Mul(poles(c, x, strides, packed), f.windows[b]))
		}
		last := f.secret.Last
		c.product("last coefficient", c.Mul(last, last), last, last)
		lasts = append(lasts, c.Mul(last, f.windows[len(f.windows)-1]))
	}
	c.equal("ternary", sumOf(c, queries), poles(c, x, weights, upTo(len(weights))))
	return c.Add(ternaryDigits.evaluate(c, weights, low[:ternaryDigits.group]), sumOf(c, lasts))
}

// weights returns, for each entry of the table of five digits, the sum of the weights of the groups
// that equal it. The prover computes them.
func (id identity) weights(c constrainer, gamma frontend.Variable) ([]frontend.Variable, error) {
	builder, ok := c.Compiler().(hintByID)
	if !ok {
		return nil, fmt.Errorf("add the hint for weights: %T has no method NewHintForId", c.Compiler())
	}
	in := vars(gamma, len(id.factors[0].blocks()[0]))
	for _, f := range id.factors {
		for b, packed := range f.blocks() {
			in = append(append(in, f.windows[b]), packed...)
		}
	}
	return builder.NewHintForId(blockWeightsID, ternaryDigits.size(), in...)
}

// The compiled circuits refer to [computeBlockWeights] by this name and id, so both must stay.
const (
	blockWeightsName               = "block weights"
	blockWeightsID   solver.HintID = 0x7e3c76f3
)

// computeBlockWeights is the hint of [identity.weights]. It takes gamma, the number of groups in a
// block, and then each block's window and groups.
func computeBlockWeights(_ *big.Int, in, out []*big.Int) error {
	var step, weight fr.Element
	step.Exp(*step.SetBigInt(in[0]), big.NewInt(int64(ternaryDigits.group)))
	sums := make([]fr.Element, len(out))
	for block := range slices.Chunk(in[2:], 1+int(in[1].Int64())) {
		weight.SetBigInt(block[0])
		for _, packed := range block[1:] {
			if v := packed.Uint64(); packed.IsUint64() && v < uint64(len(sums)) {
				sums[v].Add(&sums[v], &weight)
			}
			weight.Mul(&weight, &step)
		}
	}
	for v := range sums {
		sums[v].BigInt(out[v])
	}
	return nil
}

func init() { solver.RegisterNamedHint(computeBlockWeights, blockWeightsID) }
