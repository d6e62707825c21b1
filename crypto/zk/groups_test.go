package zk

import (
	"slices"
	"testing"

	"github.com/consensys/gnark/constraint/solver"
	"github.com/consensys/gnark/frontend"

	"statnet/test/must"
)

// compileWithout compiles the keyshare circuit, or a legacy one, without one group of constraints.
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

// wantStopped requires that every cheat is refused, and passes as soon as the one group that stops
// it is gone. So no group can be dropped unnoticed, and no cheat is refused for another reason than
// it claims.
func wantStopped(t *testing.T, sh shape, cheats []cheat) {
	t.Helper()
	if testing.Short() {
		t.Skip("compiles a circuit for each group")
	}
	for _, ch := range cheats {
		t.Run(string(ch.c)+"/"+ch.name, func(t *testing.T) {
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

// wantCheatsFor keeps a list of cheats complete.
func wantCheatsFor(t *testing.T, cheats []cheat, groups ...group) {
	t.Helper()
	for _, g := range groups {
		if !slices.ContainsFunc(cheats, func(ch cheat) bool { return ch.stops == g }) {
			t.Errorf("%s: no cheat for group %q", cheats[0].c, g)
		}
	}
}

func TestEveryGroupOfASubKeyStopsItsCheat(t *testing.T) { wantStopped(t, toyShape, keyShareCheats) }

func TestEveryGroupOfASubKeyHasACheat(t *testing.T) {
	wantCheatsFor(t, keyShareCheats, groupIdentity, groupTernary, groupLast, groupError, groupQuotient)
}
