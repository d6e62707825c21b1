package zk

import (
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"statnet/test/level"
	"statnet/test/must"
)

// TestChosenChallengeOfAnEpochIsRefused plays a prover that knows x before the list is fixed, and so
// can balance any value outside a table with one multiplicity. The sums follow the multiplicities, so
// even the new commitment opens. See wantAttacksRefused.
func TestChosenChallengeOfAnEpochIsRefused(t *testing.T) {
	level.SkipIfQuick(t)
	x := someChallenges.x
	negative := *new(fr.Element).SetInt64(-100)
	for _, tt := range []struct {
		name string
		in   EpochInput
		make func(c *legacyEpochCircuit)
		rig  func(c *legacyEpochCircuit)
	}{
		{"interval of 199 ms", beatsOf(800, 810), func(c *legacyEpochCircuit) { setLast(c, 199) }, func(c *legacyEpochCircuit) {
			poleAt(&c.MV[1], fr.NewElement(MinRR), fr.NewElement(199), x)
		}},
		{"interval of 3001 ms", beatsOf(800, 810), func(c *legacyEpochCircuit) { setLast(c, 3001) }, func(c *legacyEpochCircuit) {
			poleAt(&c.MV[1], fr.NewElement(MinRR), fr.NewElement(3001), x)
		}},
		{"difference of -100 ms", beatsOf(800, 900), func(c *legacyEpochCircuit) { c.A[1], c.Y[1], c.QH[1] = negative, 0, (800+1600)>>8 }, func(c *legacyEpochCircuit) {
			poleAt(&c.MS[0], fr.Element{}, negative, x)
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			f := newForger(t, Epoch, legacyToy)
			ef := newEpochForger(t, 1000, tt.in)
			tt.make(ef.c)
			ef.inputs(f.p.compiled) // honest multiplicities, as far as there are any
			tt.rig(ef.c)
			com := commitElements(ef.elements(), fr.Element{})
			st := EpochStatement{ComOld: genesisCommitment, ComNew: com.Bytes(), Epoch: 1}
			bind, err := st.bind(legacyToy, f.keys.circuits[Epoch].vkHash)
			must.OK(t, err)
			in, err := f.p.compiled.witness(ef.c, bind(nil))
			must.OK(t, err)
			f.wantChosenRefused(st, in, challenges{gamma: x})
		})
	}
}
