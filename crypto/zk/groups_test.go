package zk

import (
	"slices"
	"testing"

	"github.com/consensys/gnark/constraint/solver"
	"github.com/consensys/gnark/frontend"

	"statnet/test/must"
)

// compileWithout compiles a circuit that lacks one group of constraints.
func compileWithout(t testing.TB, c Circuit, sh shape, g group) *compiled {
	t.Helper()
	d := defined(t, c, sh)
	full := d.empty
	d.empty = func(sh shape) frontend.Circuit {
		switch c := full(sh).(type) {
		case *legacyAnswerCircuit:
			c.without = g
			return c
		case *keyShareCircuit:
			c.without = g
			return c
		case *legacyKeySwitchCircuit:
			c.without = g
			return c
		default:
			t.Fatalf("circuit %T has no groups", c)
			return nil
		}
	}
	comp, err := compile(d, sh)
	must.OK(t, err)
	return comp
}

// cheatShape is the shape in which the cheats of a circuit are made.
func cheatShape(c Circuit) shape {
	if c == KeySwitch {
		return tailShape
	}
	return legacyToy
}

// TestEveryGroupStopsItsCheat: every cheat is refused, and passes as soon as the
// one group that stops it is gone. So no group can be dropped unnoticed, and no
// cheat is refused for another reason than it claims.
func TestEveryGroupStopsItsCheat(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles a circuit for each group")
	}
	for _, ch := range slices.Concat(answerCheats, keyShareCheats, keySwitchCheats) {
		t.Run(string(ch.c)+"/"+ch.name, func(t *testing.T) {
			sh := cheatShape(ch.c)
			f := ch.make(t)
			var opts []solver.Option
			if f.bend != nil {
				opts = append(opts, f.bend.weights(someChallenges.gamma, nil))
			}
			whole, part := compiledOf(t, ch.c, sh), compileWithout(t, ch.c, sh, ch.stops)
			in := inputs(t, whole, sh, f.st, f.a, someChallenges)
			if _, err := solve(t, whole, in, someChallenges, opts...); err == nil {
				t.Error("accepted by the whole circuit")
			}
			if _, err := solve(t, part, in, someChallenges, opts...); err != nil {
				t.Errorf("refused without group %q: the cheat breaks something else too: %v", ch.stops, err)
			}
		})
	}
}

// TestEveryGroupHasACheat keeps the list complete.
func TestEveryGroupHasACheat(t *testing.T) {
	for c, groups := range map[Circuit][]group{
		Answer4: {groupIdentity, groupTernary, groupLast, groupError, groupQuotient, groupOpening, groupDifference,
			groupDivision, groupRemainder, groupValues, groupHistogram, groupNibble},
		KeyShare:  {groupIdentity, groupTernary, groupLast, groupError, groupQuotient},
		KeySwitch: {groupIdentity, groupTernary, groupLast, groupError, groupErrorB, groupQuotient, groupSigma, groupTop, groupShare},
	} {
		for _, g := range groups {
			if !slices.ContainsFunc(slices.Concat(answerCheats, keyShareCheats, keySwitchCheats), func(ch cheat) bool { return ch.c == c && ch.stops == g }) {
				t.Errorf("%s: no cheat for group %q", c, g)
			}
		}
	}
}
