package zk

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/consensys/gnark-crypto/ecc"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark/frontend"
	"github.com/consensys/gnark/frontend/schema"

	"statnet/test/level"
	"statnet/test/must"
)

// inputNames lists the inputs of a circuit in the order of their wires.
func inputNames(t testing.TB, c Circuit, sh shape) (names []string) {
	t.Helper()
	for _, v := range []schema.Visibility{schema.Public, schema.Secret} {
		_, err := schema.Walk(ecc.BN254.ScalarField(), defined(t, c, sh).empty(sh), reflect.TypeFor[frontend.Variable](), func(leaf schema.LeafInfo, _ reflect.Value) error {
			if leaf.Visibility == v {
				names = append(names, leaf.FullName())
			}
			return nil
		})
		must.OK(t, err)
	}
	return names
}

// free are the inputs that nothing binds inside the constraints: the digest is
// bound by its place in a commitment, the masks must not be.
var free = []string{"Digest", "Mask0", "Mask1"}

// TestEveryInputIsConstrained changes one input of an honest witness at a time,
// with the challenges fixed, and requires that some constraint fails. By
// default it takes the first, the last and two other inputs of every list; in a
// long run it takes all of them (some minutes).
func TestEveryInputIsConstrained(t *testing.T) {
	if testing.Short() {
		t.Skip("solves a circuit for each input")
	}
	for _, tt := range []struct {
		c  Circuit
		sh shape
	}{{Answer4, legacyToy}, {KeyShare, legacyToy}, {KeySwitch, tailShape}} {
		t.Run(string(tt.c), func(t *testing.T) {
			st, a := sampleOf(t, tt.c, tt.sh)
			c := compiledOf(t, tt.c, tt.sh)
			honest := inputs(t, c, tt.sh, st, a, someChallenges)
			names := inputNames(t, tt.c, tt.sh)
			if len(names) != len(honest) {
				t.Fatalf("%d names for %d inputs", len(names), len(honest))
			}
			for i := range honest {
				if !level.Long && !representative(names, i) {
					continue
				}
				in := slices.Clone(honest)
				in[i].Add(&in[i], new(fr.Element).SetOne())
				_, err := solve(t, c, in, someChallenges)
				if got, want := err == nil, slices.Contains(free, names[i]); got != want {
					t.Errorf("%s changed: accepted = %v, want %v", names[i], got, want)
				}
			}
		})
	}
}

// representative picks a few inputs of each list.
func representative(names []string, i int) bool {
	if i == 0 || i == len(names)-1 || listOf(names[i]) != listOf(names[i-1]) || listOf(names[i]) != listOf(names[i+1]) {
		return true
	}
	return i%97 == 0
}

// listOf strips the indices off a name.
func listOf(name string) string { return strings.TrimRight(name, "_0123456789") }

// TestSecretInputsAreCommittedBeforeGamma checks that secret inputs are in list 0, since any other
// input could be chosen after gamma. States are bound by their commitments, and Mask1 hides list 1.
func TestSecretInputsAreCommittedBeforeGamma(t *testing.T) {
	for _, c := range Circuits()[1:] {
		comp := toyCompiled(t, c)
		for i, name := range inputNames(t, c, legacyToy) {
			if i < comp.public {
				continue
			}
			got := slices.Contains(comp.lists[0].PrivateCommitted, i+1)
			if want := !strings.HasPrefix(name, "St_") && name != "Mask1"; got != want {
				t.Errorf("%s: %s in list 0 = %v, want %v", c, name, got, want)
			}
		}
	}
}
