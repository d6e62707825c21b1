package zk

import (
	"math/big"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"statnet/test/level"
)

// TestEverySecretInputOfTheEpochMatters changes one secret input of an honest
// proof at a time, challenges fixed. None may go unnoticed. By default one in
// 97 is changed, in a long run each.
func TestEverySecretInputOfTheEpochMatters(t *testing.T) {
	if testing.Short() {
		t.Skip("solves the circuit for each input")
	}
	step := 97
	if level.Long {
		step = 1
	}
	comp := compiledOf(t, Epoch, legacyToy)
	old := applied(t, State{}, knownEpoch())
	r := rand.New(rand.NewPCG(3, 4))
	w := EpochWitness{old, randomEpoch(r, old, someEpoch+1, 40)}
	end := applied(t, old, w.Input)
	st := EpochStatement{ComOld: old.Commit(), ComNew: end.Commit(), EpochOld: old.Epoch, Epoch: w.Input.Epoch}
	honest := inputs(t, comp, legacyToy, st, epochAttempt(legacyToy, w), someChallenges)
	for i := comp.public + r.IntN(step); i < len(honest); i += step {
		v := append(fr.Vector{}, honest...)
		change := fr.NewElement(1 + r.Uint64N(3))
		v[i].Add(&v[i], &change)
		if _, err := solve(t, comp, v, someChallenges); err == nil {
			t.Errorf("input %s may be changed unnoticed", comp.r1cs.Secret[i-comp.public])
		}
	}
}

// TestOldStateIsAllThatIsNotInTheList is the structure of list 0: every secret
// input but the elements of the old state, which the commitment binds. Words that
// were chosen after the challenge could balance any lookup.
func TestOldStateIsAllThatIsNotInTheList(t *testing.T) {
	comp := compiledOf(t, Epoch, fullSize2)
	listed := map[int]bool{}
	for _, wire := range comp.lists[0].PrivateCommitted {
		listed[wire] = true
	}
	for i, name := range comp.r1cs.Secret {
		wire := comp.public + 1 + i
		if got, want := listed[wire], !strings.HasPrefix(name, "Old_"); got != want {
			t.Errorf("input %s is in the list = %v, want %v", name, got, want)
		}
	}
	if got, want := comp.r1cs.Public[1:], []string{"Ctx", "ComOld", "ComNew", "EpochOld", "Epoch"}; strings.Join(got, " ") != strings.Join(want, " ") {
		t.Errorf("public inputs = %v, want %v", got, want)
	}
	if got := comp.lists[0].GetPublicCommitted(); len(got) != 3 || got[0] != 1 || got[1] != 4 || got[2] != 5 {
		t.Errorf("public inputs in the list = %v, want Ctx, EpochOld, Epoch", got)
	}
}

// TestBoundsOfTheEpoch recomputes the largest values of a window of MaxWindow
// epochs against the slots they are packed into.
func TestBoundsOfTheEpoch(t *testing.T) {
	const window = MaxWindow
	s1 := int64(epochMillis + 2*maxDelta + MaxRR) // intervals of one epoch, generously
	for _, tt := range []struct {
		name  string
		value *big.Int
		slot  int
	}{
		{"N", mul(MaxBeats, window), countSlot}, {"REJ", mul(MaxRejected, window), countSlot}, {"OBS", mul(MaxObserved, window), countSlot},
		{"S1", mul(s1, window), s2At - s1At}, {"S2", mul(MaxRR, s1, window), d2At - s2At},
		{"D2", mul(MaxBeats, maxDiff, maxDiff, window), h1At - d2At},
		{"H1", mul(MaxBeats, 3000, window), h2At - h1At}, {"H2", mul(MaxBeats, 3000, 3000, window), 56},
		{"bin", mul(MaxBeats, maxHistogram), binSlot}, {"element 9", new(big.Int).Lsh(big.NewInt(1), h2At+55), 248},
	} {
		if tt.value.BitLen() > tt.slot {
			t.Errorf("%s has %d bits, its slot %d", tt.name, tt.value.BitLen(), tt.slot)
		}
	}
	if most := mul(MaxBeats, maxHistogram+1); most.BitLen() <= binSlot {
		t.Errorf("maxHistogram could be larger: %d·%d has %d bits", MaxBeats, maxHistogram+1, most.BitLen())
	}
}

func mul(f ...int64) *big.Int {
	out := big.NewInt(1)
	for _, v := range f {
		out.Mul(out, big.NewInt(v))
	}
	return out
}
