package zk

import (
	"slices"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"statnet/test/must"
)

// largeQuotient assigns an encryption whose r0 is 128.
func largeQuotient(t testing.TB) forgery {
	st, w := alignedAnswer(t, legacyToy)
	r := st.legacyRemainders(w.U, w.M)
	if r.e0[0].r != rangeR/2 {
		t.Fatalf("quotient = %d, want %d", r.e0[0].r, rangeR/2)
	}
	c := newLegacyAnswerCircuit(legacyToy, 4)
	must.OK(t, c.assign(st.Sel, w, r))
	c.recount()
	return forgery{st: st, a: c.attempt()}
}

// smudgedBeyond has E0 = 2^72 as a limb of 512.
func smudgedBeyond(t testing.TB) forgery {
	return shareCheat(legacyToy, func(_ *KeySwitchWitness, _, _ []int8, s []int128) { s[0] = int128{hi: 1 << 8} }, func(_ *KeySwitchStatement, c *legacyKeySwitchCircuit) {
		c.Top[0], c.L[smudgeLimbs-1] = 1, 1<<smudgeLimbBits
		count(c.MR, c.RA, c.RB, c.RC, c.L)
	})(t)
}

// sigmaBeyond has sigma_0 = 5 in the toy shape.
var sigmaBeyond = shareCheat(legacyToy, func(w *KeySwitchWitness, _, _ []int8, _ []int128) { w.Sigma[0] = maxKeys + 1 }, nil)

func legacyAttacks() []chosen {
	no := func(forgery, fr.Element) {}
	return []chosen{
		{named1(answerCheats, "u_0 = 2"), no},
		{named1(answerCheats, "e0 = 22"), func(f forgery, x fr.Element) {
			c := f.a.assigned.(*legacyAnswerCircuit)
			bad := c.E[0].(fr.Element)
			poleAt(&c.ME[0], fr.Element{}, bad, x)
		}},
		{cheat{"r0 = 128", Answer4, groupQuotient, largeQuotient}, func(f forgery, x fr.Element) {
			pole(&f.a.assigned.(*legacyAnswerCircuit).MR[0], rangeR, x)
		}},
		{named1(answerCheats, "limb of 4096 and more"), func(f forgery, x fr.Element) {
			c := f.a.assigned.(*legacyAnswerCircuit)
			for _, v := range slices.Concat(c.VN, c.HN) {
				if n, ok := smallValue(v); ok && n > 15 {
					pole(&c.MN[0], n, x)
				}
			}
		}},
		{cheat{"sigma = 5", KeySwitch, groupSigma, sigmaBeyond}, no},
		{cheat{"E0 = 2^72", KeySwitch, groupQuotient, smudgedBeyond}, func(f forgery, x fr.Element) {
			pole(&f.a.assigned.(*legacyKeySwitchCircuit).MR[0], rangeRS, x)
		}},
	}
}

func TestChosenChallengesOfLegacyCircuitsAreRefused(t *testing.T) {
	wantAttacksRefused(t, legacyToy, legacyAttacks())
}
