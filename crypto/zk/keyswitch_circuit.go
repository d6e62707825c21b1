package zk

import (
	"math/big"

	"github.com/consensys/gnark/frontend"
)

// keySwitchCircuit proves a [KeySwitchStatement]: modulo Q and X^n+1,
//
//	h1 = a_q·v + e'                in all n coefficients
//	h0 = c1·sigma + b_q·v + E0     in the first k
//	B  = -a·sigma + e              in the first k
//
// with v ternary, |sigma| ≤ maxKeys, |e'| ≤ maxError, -2^72 ≤ E0 < 2^72 and -256 ≤ e < 256. The
// first run of its [identity] is h1, folded. The second has h0 in the low lane and B in the high.
//
// For a uniform a, those k coefficients of B admit only one short sigma; DESIGN.md has the argument.
// No coefficient of h1 may be left out, because each of its errors reaches the result.
type keySwitchCircuit struct {
	Digest       frontend.Variable   `gnark:",public"`
	Runs         frontend.Variable   `gnark:",public"` // h1, h0 and B at gamma
	VWindows     []frontend.Variable `gnark:",public"` // a_q and b_q at gamma
	SigmaWindows []frontend.Variable `gnark:",public"` // c1 and -a at gamma

	V      ternary
	Sigma  [2]ternary // sigma = Sigma_0 + 3·Sigma_1
	Noise  noise
	Opened []openedTerm
	Edges  edges

	LimbCounts   [limbValues]frontend.Variable
	TopCounts    [2 * topValues]frontend.Variable
	Mask0, Mask1 frontend.Variable

	omit func(group) bool `gnark:"-"` // tests only
}

// openedTerm holds E0 - Q·r + T·(e - Q·r') for one coefficient of h0 and B. All its inputs but Top
// are limbs of 9 bits.
//
// The querier chooses b_q freely, so r must have room for the worst case, ±10,241. Otherwise a
// share that cannot be proven would tell her something about sigma.
type openedTerm struct {
	Smudging    [smudgeLimbs]frontend.Variable // E0 + 2^72 but for its top bit
	Quotient    frontend.Variable              // the low limb of r + 2^14
	Top         frontend.Variable              // 2^72·(that top bit) - Q·2^9·(the other 6 bits of r + 2^14)
	KeyError    frontend.Variable              // e + 256
	KeyQuotient frontend.Variable              // r' + 256
}

const (
	limbValues  = 1 << smudgeLimbBits
	topValues   = 64
	rangeOpened = topValues * limbValues // the quotients of h0 lie in [-2^14, 2^14)
)

// topStep is what one unit of the high part of r adds to Top.
var topStep = new(big.Int).Lsh(negQ, smudgeLimbBits)

func newKeySwitchCircuit(sh shape) *keySwitchCircuit {
	return &keySwitchCircuit{
		VWindows: blank(sh.windows()), SigmaWindows: blank(sh.windows()),
		V: newTernary(sh), Sigma: [2]ternary{newTernary(sh), newTernary(sh)},
		Noise: newNoise(sh.n), Opened: make([]openedTerm, sh.k), Edges: newEdges(sh),
	}
}

// Define implements frontend.Circuit.
func (s *keySwitchCircuit) Define(api frontend.API) error {
	c := newConstrainer(api, s.omit)
	tripled := blank(len(s.SigmaWindows))
	for b, w := range s.SigmaWindows {
		tripled[b] = c.Mul(3, w)
	}
	opened := blank(len(s.Opened))
	for i := range opened {
		opened[i] = s.Opened[i].value(c)
	}
	id := identity{
		value:   s.Runs,
		factors: []factor{{s.V, s.VWindows}, {s.Sigma[0], s.SigmaWindows}, {s.Sigma[1], tripled}},
		terms:   [numRuns][]frontend.Variable{s.Noise.terms(c), opened},
		edges:   s.Edges,
	}
	return id.check(c, s.inputs(), s.Mask0, s.Mask1)
}

func (s *keySwitchCircuit) inputs() inputList {
	var limbs, tops []frontend.Variable
	for _, t := range s.Opened {
		limbs = append(append(limbs, t.Smudging[:]...), t.Quotient, t.KeyError, t.KeyQuotient)
		tops = append(tops, t.Top)
	}
	return inputList{
		checks: append(s.Noise.checks(),
			rangeCheck{group: "limbs", table: upTo(limbValues), counts: s.LimbCounts[:], queries: limbs},
			rangeCheck{group: "top parts", table: grid(2, pow2(smudgeBits), topValues, topStep), counts: s.TopCounts[:], queries: tops}),
		others: concat(vars(s.Digest), s.V.inputs(), s.Sigma[0].inputs(), s.Sigma[1].inputs(), concat(s.Edges[:]...), vars(s.Mask0)),
	}
}

func (t *openedTerm) value(a arithmetic) frontend.Variable {
	smudging := a.Sub(join(a, smudgeLimbBits, t.Smudging[:]...), pow2(smudgeBits))
	share := a.Add(smudging, t.Top, a.Mul(negQ, a.Sub(t.Quotient, rangeOpened/2)))
	key := a.Add(a.Sub(t.KeyError, limbValues/2), a.Mul(negQ, a.Sub(t.KeyQuotient, limbValues/2)))
	return a.Add(share, a.Mul(foldT, key))
}
