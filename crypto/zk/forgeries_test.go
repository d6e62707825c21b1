package zk

import (
	"maps"
	"math/big"
	"slices"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark/constraint/solver"
	"github.com/consensys/gnark/frontend"

	"statnet/test/level"
	"statnet/test/must"
)

// attack breaks one rule of a circuit of System3, and makes everything else fit.
type attack struct {
	name  string
	stops group // the only group of constraints that refuses it
	forge func(t testing.TB) forgedWitness
}

// forgedWitness is what an attack produces, in toyShape.
type forgedWitness struct {
	st    Statement
	a     *attempt
	hints []solver.Option
}

var attacks = map[Circuit][]attack{
	Epoch:     epochAttacks(),
	Answer4:   answerAttacks(),
	Answer16:  figureAttacks(),
	KeySwitch: shareAttacks(),
}

// satisfies reports whether the witness meets every constraint of c.
func (f forgedWitness) satisfies(t testing.TB, c *compiled, sh shape) bool {
	t.Helper()
	_, err := solve(t, c, inputs(t, c, sh, f.st, f.a, someChallenges), someChallenges, f.hints...)
	return err == nil
}

func accepts(t testing.TB, sh shape, st Statement, a *attempt) bool {
	t.Helper()
	return forgedWitness{st: st, a: a}.satisfies(t, compiledOf(t, st.circuit(), sh), sh)
}

// compileOmitting compiles a toy circuit without the groups for which omit is true.
func compileOmitting(t testing.TB, name Circuit, omit func(group) bool) *compiled {
	t.Helper()
	d := defined(t, name, toyShape)
	empty := d.empty(toyShape)
	switch c := empty.(type) {
	case *epochCircuit:
		c.omit = omit
	case *answerCircuit:
		c.omit = omit
	case *keySwitchCircuit:
		c.omit = omit
	}
	d.empty = func(shape) frontend.Circuit { return empty }
	comp, err := compile(d, toyShape)
	must.OK(t, err)
	return comp
}

// TestEachAttackNeedsItsGroupGone requires that each attack is refused, and that it succeeds once
// its group is gone. No group can thus be dropped unnoticed, and no attack fails for another reason
// than it claims. A quick run checks only the refusals.
func TestEachAttackNeedsItsGroupGone(t *testing.T) {
	for name, list := range attacks {
		without := map[group]*compiled{}
		if level.Quick() {
			list = list[:2]
		}
		for _, at := range list {
			t.Run(string(name)+"/"+at.name, func(t *testing.T) {
				f := at.forge(t)
				must.Equal(t, f.st.circuit(), name)
				if f.satisfies(t, compiledOf(t, name, toyShape), toyShape) {
					t.Error("the whole circuit accepts it")
				}
				if testing.Short() {
					return
				}
				if without[at.stops] == nil {
					without[at.stops] = compileOmitting(t, name, func(g group) bool { return g == at.stops })
				}
				if !f.satisfies(t, without[at.stops], toyShape) {
					t.Errorf("it is refused without the group %q, so it breaks another rule too", at.stops)
				}
			})
		}
	}
}

// TestEachGroupHasAnAttack takes the groups from the circuits themselves.
func TestEachGroupHasAnAttack(t *testing.T) {
	level.SkipIfQuick(t)
	for name, list := range attacks {
		if name == Answer16 { // it has the groups of answer4, too
			list = slices.Concat(list, attacks[Answer4])
		}
		groups, attacked := map[group]bool{}, map[group]bool{}
		compileOmitting(t, name, func(g group) bool { groups[g] = true; return false })
		for _, at := range list {
			attacked[at.stops] = true
		}
		must.Equal(t, slices.Sorted(maps.Keys(attacked)), slices.Sorted(maps.Keys(groups)))
	}
}

// TestChosenChallengesOfAnAttackAreRefused plays a prover that knows x before it commits. It can then
// balance any lookup with one multiplicity, so that every constraint and the pairing equation hold.
// Only the verifier's hash stops it.
func TestChosenChallengesOfAnAttackAreRefused(t *testing.T) {
	if testing.Short() {
		t.Skip("forges a proof for each attack")
	}
	for name, groups := range map[Circuit][]group{
		Epoch:     {"bytes", "last interval"}, // the other multiplicities enter the new state
		Answer4:   {"errors", "quotients", "bytes", "nibbles"},
		KeySwitch: {"errors", "quotients", "limbs", "top parts"},
	} {
		for _, g := range groups {
			t.Run(string(name)+"/"+string(g), func(t *testing.T) {
				forged := attacks[name][slices.IndexFunc(attacks[name], func(at attack) bool { return at.stops == g })].forge(t)
				f, ch := newForger(t, name, toyShape), someChallenges
				checks := listOfInputs(forged.a.assigned).checks
				checks[slices.IndexFunc(checks, func(r rangeCheck) bool { return r.group == g })].balance(ch.x)
				if name == Epoch {
					ch.gamma = ch.x // its only challenge
				} else {
					ch.gamma = f.gamma(forged.st, forged.a)
				}
				f.wantChosenRefused(forged.st, inputs(t, f.p.compiled, toyShape, forged.st, forged.a, ch), ch)
			})
		}
	}
}

func listOfInputs(c frontend.Circuit) inputList {
	if share, ok := c.(*keySwitchCircuit); ok {
		return share.inputs()
	}
	return c.(interface{ inputs(arithmetic) inputList }).inputs(assigner{})
}

// balance changes the first multiplicity, so that the check holds at x.
func (r rangeCheck) balance(x fr.Element) {
	var a assigner
	sum := func(weights, at []frontend.Variable) (s frontend.Variable) {
		s = 0
		for i := range at {
			pole := elementOf(a.Sub(x, at[i]))
			s = a.Add(s, a.Mul(weights[i], *pole.Inverse(&pole)))
		}
		return s
	}
	missing := a.Sub(sum(r.allWeights(), r.queries), sum(r.counts, r.table))
	r.counts[0] = a.Add(r.counts[0], a.Mul(missing, a.Sub(x, r.table[0])))
}

// falsifier assigns auxiliary inputs as the prover does, but falsifies the first gadget of one
// group. It also notes the sums that follow, so that an attack can encrypt them.
type falsifier struct {
	assigner
	target group
	by     int // what it adds to a result; for a comparison, 0 inverts the bit

	values, figures []frontend.Variable
}

// hits reports whether g is the target, but only once.
func (f *falsifier) hits(g group) bool {
	hit := g == f.target
	if hit {
		f.target = ""
	}
	return hit
}

func (f *falsifier) product(g group, x, y, z frontend.Variable) {
	switch g {
	case "values":
		f.values = append(f.values, f.Mul(x, y))
	case "patients' figures":
		f.figures = append(f.figures, z)
	}
}

// decompose changes the last part.
func (f *falsifier) decompose(g group, x frontend.Variable, parts ...number) {
	f.assigner.decompose(g, x, parts...)
	if last := parts[len(parts)-1]; f.hits(g) {
		last.set(f.Add(last.value(f), f.by))
	}
}

func (f *falsifier) greater(g group, c *comparison, x, y frontend.Variable) frontend.Variable {
	bit := f.assigner.greater(g, c, x, y)
	switch {
	case !f.hits(g):
	case f.by == 0:
		c.Bit = f.Sub(1, bit)
	default: // no bit, but the distance fits it
		d := f.Sub(x, y)
		c.Bit = f.Add(bit, f.by)
		c.Distance.set(f.Sub(f.Mul(c.Bit, f.Sub(f.Mul(2, d), 1)), d))
	}
	return c.Bit
}

func (f *falsifier) divide(g group, q quotient, x, y frontend.Variable) frontend.Variable {
	v := f.assigner.divide(g, q, x, y)
	if f.hits(g) {
		v = f.Add(v, f.by)
		f.round(q, v, f.Sub(x, f.Mul(y, v)), y)
	}
	return v
}

func (f *falsifier) root(g group, q quotient, x, y frontend.Variable) frontend.Variable {
	v := f.assigner.root(g, q, x, y)
	if f.hits(g) {
		v = f.Add(v, f.by)
		f.round(q, v, f.Sub(x, f.Mul(y, v, v)), f.Mul(y, f.Add(v, v, 1)))
	}
	return v
}

// round satisfies one of the two constraints of a false quotient.
func (f *falsifier) round(q quotient, value, remainder, limit frontend.Variable) {
	if isNegative(remainder) {
		remainder = 0
	}
	q.set(value, remainder, limit)
}

// overfill gives a number any value, by putting all of it into the first byte.
func overfill(n number, x frontend.Variable) {
	n.set(0)
	n.Bytes[0] = x
}

// overfiller assigns auxiliary inputs as the prover does, but overfills the number of one group.
type overfiller struct {
	assigner
	target group
}

func (o overfiller) decompose(g group, x frontend.Variable, parts ...number) {
	o.assigner.decompose(g, x, parts...)
	if g == o.target {
		overfill(parts[0], x)
	}
}

// digitOfTwo is for a secret that begins with 2, 0, 0, 0, 0. It packs 1, 0, 0, 0, 0, and returns the
// hint that counts this group twice, so that the identity holds. factor is the secret's place.
func digitOfTwo(secret *ternary, factor int) []solver.Option {
	entry := ternaryDigits.pack([]int8{1})[0]
	secret.Packed[0] = entry
	return []solver.Option{solver.OverrideHint(blockWeightsID, func(p *big.Int, in, out []*big.Int) error {
		err := computeBlockWeights(p, in, out)
		window := in[2+factor*(toyShape.windows()-1+len(secret.Packed))]
		out[entry].Add(out[entry], window).Mod(out[entry], p)
		return err
	})}
}

// bumped returns r with d added to coefficient i.
func bumped(r Residues, i int, d int64) Residues {
	out := r.clone()
	out.Q0[i], out.Q1[i] = (out.Q0[i]+small(d).mod(q0))%q0, (out.Q1[i]+small(d).mod(q1))%q1
	return out
}

// addOver adds 1/divisor modulo p to an input. Without its range, an input whose coefficient is the
// divisor can thus hide a difference of one.
func addOver(input *frontend.Variable, divisor *big.Int) {
	e := elementOf(divisor)
	*input = assigner{}.Add(*input, *e.Inverse(&e))
}
