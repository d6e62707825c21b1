package zk

import (
	"fmt"
	"slices"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark/constraint/solver"
	"github.com/consensys/gnark/frontend"

	"statnet/test/level"
	"statnet/test/must"
)

// forgedToys are the toy circuits with two commitments.
var forgedToys = slices.DeleteFunc(slices.Clone(provenToys), func(x sizedCircuit) bool { return x.c == Epoch })

// TestForgerIsAProver is the positive control of all forgeries. With honest wires the forger's proof
// verifies, so its other proofs are rejected only because of their wires.
func TestForgerIsAProver(t *testing.T) {
	level.SkipIfQuick(t)
	forCircuits(t, forgedToys, func(t *testing.T, c Circuit, sh shape) {
		f := newForger(t, c, sh)
		st, wires := f.honest()
		must.OK(t, f.keys.Verify(st, encoded(t, f.prove(wires))))
	})
}

// TestAlteredWiresAreRefused proves wires that violate one or two constraints.
func TestAlteredWiresAreRefused(t *testing.T) {
	if testing.Short() {
		t.Skip("makes many proofs")
	}
	forCircuits(t, forgedToys, func(t *testing.T, c Circuit, sh shape) {
		f := newForger(t, c, sh)
		st, honest := f.honest()
		comp := f.p.compiled
		last := len(honest) - 1
		for name, at := range map[string]int{"first secret input": comp.public + 1, "a later input": comp.public + 100, "Mask1's neighbour": comp.public + comp.secret - 2, "an internal wire": last} {
			if !level.Long && at == comp.public+100 {
				continue
			}
			t.Run(name, func(t *testing.T) {
				wires := slices.Clone(honest)
				wires[at].Add(&wires[at], new(fr.Element).SetOne())
				f.t = t
				f.wantRefused(st, f.prove(wires))
			})
		}
	})
}

// chosen is an attack by a prover that picks the challenges first. With gamma and x known, it can
// choose weights and multiplicities so that every constraint holds for a false statement. Only the
// commitments stop it, by fixing these values before the challenges.
type chosen struct {
	cheat cheat
	rig   func(f forgery, x fr.Element)
}

// pole makes up for a looked-up value outside its table, whose entry 0 is 0.
func pole(mult *frontend.Variable, bad uint64, x fr.Element) {
	b := fr.NewElement(bad)
	poleAt(mult, fr.Element{}, b, x)
}

// poleAt adds (x - entry)/(x - bad) to the multiplicity of an entry.
func poleAt(mult *frontend.Variable, entry, bad, x fr.Element) {
	var num, den fr.Element
	num.Sub(&x, &entry)
	den.Sub(&x, &bad)
	shift(mult, *num.Div(&num, &den))
}

func named1(list []cheat, name string) cheat {
	for _, c := range list {
		if c.name == name {
			return c
		}
	}
	panic("no cheat " + name)
}

// wantAttacksRefused runs every attack twice: with both challenges
// chosen, and with gamma as the verifier will derive it and only x chosen. Each
// time every constraint holds and the pairing equation holds for the chosen
// challenges, so the attack is real; Verify hashes, and refuses. Except in
// a long run, each attack runs once, the ways taking turns.
func wantAttacksRefused(t *testing.T, sh shape, attacks []chosen) {
	t.Helper()
	if testing.Short() {
		t.Skip("forges a proof for each attack")
	}
	for i, at := range attacks {
		for _, derived := range []bool{false, true} {
			if !level.Long && derived != (i%2 == 0) {
				continue
			}
			t.Run(fmt.Sprintf("%s/%s/derived gamma %v", at.cheat.c, at.cheat.name, derived), func(t *testing.T) {
				f := newForger(t, at.cheat.c, sh)
				forged, ch := at.cheat.make(t), someChallenges
				at.rig(forged, ch.x)
				if derived {
					ch.gamma = f.gamma(forged.st, forged.a)
				}
				var opts []solver.Option
				if forged.bend != nil {
					opts = append(opts, forged.bend.weights(ch.gamma, &ch.x))
				}
				in := inputs(t, f.p.compiled, sh, forged.st, forged.a, ch)
				f.wantChosenRefused(forged.st, in, ch, opts...)
			})
		}
	}
}

func TestChosenChallengesOfASubKeyAreRefused(t *testing.T) {
	wantAttacksRefused(t, toyShape, []chosen{
		{named1(keyShareCheats, "s_0 = 2"), func(forgery, fr.Element) {}},
		{named1(keyShareCheats, "e = 22"), func(f forgery, x fr.Element) {
			pole(&f.a.assigned.(*keyShareCircuit).ME[0], 2*maxError+1, x)
		}},
	})
}
