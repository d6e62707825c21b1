package zk

import (
	"reflect"
	"regexp"
	"slices"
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
// default it takes the first, the last and a few other inputs of every list; in a
// long run it takes all of them (some minutes).
func TestEveryInputIsConstrained(t *testing.T) {
	if testing.Short() {
		t.Skip("solves a circuit for each input")
	}
	circuits := []sizedCircuit{
		{Epoch, toyShape}, {Answer4, toyShape}, {Answer16, toyShape}, {KeyShare, toyShape}, {KeySwitch, tailShape},
		{Answer4, legacyToy}, {KeySwitch, legacyTail},
	}
	forCircuits(t, circuits, func(t *testing.T, name Circuit, sh shape) {
		st, a := busySample(t, name, sh)
		c := compiledOf(t, name, sh)
		honest := inputs(t, c, sh, st, a, someChallenges)
		names := inputNames(t, name, sh)
		must.Equal(t, len(names), len(honest))
		for _, i := range inputsToChange(names) {
			in := slices.Clone(honest)
			in[i].Add(&in[i], new(fr.Element).SetOne())
			_, err := solve(t, c, in, someChallenges)
			if got, want := err == nil, slices.Contains(free, names[i]); got != want {
				t.Errorf("%s changed: accepted = %v, want %v", names[i], got, want)
			}
		}
	})
}

// busySample returns a true statement in which every input has an effect. The high part of an
// unpaired row has none, and neither has the window of a secret's last coefficient if that is 0.
func busySample(t *testing.T, c Circuit, sh shape) (Statement, *attempt) {
	t.Helper()
	s := newSampler(sh, 3)
	switch c {
	case Epoch:
		old := State{Epoch: 1, N: 1, LastTS: 599_900, LastRR: 790}
		in := EpochInput{Epoch: 2, Observed: 200, Rhythm: true, All: true, Beats: repeat(sh.beats, Beat{RR: 800})}
		st := EpochStatement{ComOld: old.Commit(), ComNew: applied(t, old, in).Commit(), EpochOld: 1, Epoch: 2}
		return st, epochAttempt(sh, EpochWitness{old, in})
	case Answer4, Answer16:
		st, w := s.someAnswer(t, 4, allTotals(sh))
		if c == Answer16 {
			st, w = s.someAnswer(t, MaxPatients, 1|selFigures)
		}
		w.U[sh.n-1] = 1
		reencrypt(t, s, &st, w)
		a, err := answerAttempt(sh, st, w)
		must.OK(t, err)
		return st, a
	case KeySwitch:
		st, w := s.keySwitch(2)
		w.V[sh.n-1], w.Sigma[sh.n-1] = 1, 2
		setSigma(&st, &w, w.Sigma, s.short(maxError))
		st.share(w, s.short(maxError), make([]int128, sh.k))
		a, err := keySwitchAttempt(sh, st, w)
		must.OK(t, err)
		return st, a
	default:
		return sampleOf(t, c, sh)
	}
}

// inputsToChange picks the first and the last input of each list and every 97th, or all in a long run.
func inputsToChange(names []string) (picked []int) {
	first, last := map[string]int{}, map[string]int{}
	for i, name := range names {
		last[listOf(name)] = i
	}
	for i, name := range slices.Backward(names) {
		first[listOf(name)] = i
	}
	for i, name := range names {
		isEnd := i == first[listOf(name)] || i == last[listOf(name)]
		if level.Long || isEnd || i%97 == 0 {
			picked = append(picked, i)
		}
	}
	return picked
}

var indexInName = regexp.MustCompile(`_\d+`)

// listOf strips the indices off a name.
func listOf(name string) string { return indexInName.ReplaceAllString(name, "") }
