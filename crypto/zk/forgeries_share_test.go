package zk

import (
	"math/big"
	"testing"
)

// shareSecrets are all that a server chooses for a share.
type shareSecrets struct {
	KeySwitchWitness
	e, ePrime []int8
	smudging  []int128
}

// forgedShare assigns a share without any check.
func forgedShare(sh shape, st KeySwitchStatement, w KeySwitchWitness) (*keySwitchCircuit, *attempt) {
	c := newKeySwitchCircuit(sh)
	c.assign(sh, st, w, st.remainders(w))
	return c, c.complete()
}

// shareLie changes the secrets of a share before it is made, and its statement or inputs afterwards.
func shareLie(before func(*shareSecrets), after func(*KeySwitchStatement, *keySwitchCircuit)) func(testing.TB) forgedWitness {
	return func(testing.TB) forgedWitness {
		s := newSampler(toyShape, 24)
		st, w := s.keySwitch(2)
		secrets := shareSecrets{w, s.short(2 * maxError), s.short(maxError), make([]int128, toyShape.k)}
		if before != nil {
			before(&secrets)
		}
		st.B = mulAdd(st.A, negated(w.Sigma), widen(secrets.e))
		st.share(w, secrets.ePrime, secrets.smudging)
		c, _ := forgedShare(toyShape, st, w)
		if after != nil {
			after(&st, c)
		}
		f := forgedWitness{st: st}
		if w.V[0] == 2 {
			f.hints = digitOfTwo(&c.V, 0)
		}
		if w.Sigma[0] == maxKeys+1 {
			f.hints = digitOfTwo(&c.Sigma[1], 2)
		}
		f.a = c.complete()
		return f
	}
}

func shareAttacks() []attack {
	choosing := func(change func(*shareSecrets)) func(testing.TB) forgedWitness { return shareLie(change, nil) }
	stating := func(change func(*KeySwitchStatement, *keySwitchCircuit)) func(testing.TB) forgedWitness {
		return shareLie(nil, change)
	}
	limit := int128{hi: 1 << (smudgeBits - 64)}
	return []attack{
		{"tampered h1", "identity", stating(func(st *KeySwitchStatement, _ *keySwitchCircuit) { st.H1 = bumped(st.H1, 255, 1) })},
		{"tampered h0", "identity", stating(func(st *KeySwitchStatement, _ *keySwitchCircuit) { st.H0 = bumped(st.H0, 255, 1) })},
		{"other sub-keys", "identity", stating(func(st *KeySwitchStatement, _ *keySwitchCircuit) { st.B = bumped(st.B, 255, 1) })},
		{"tampered h1, hidden in a quotient", "quotients", stating(func(st *KeySwitchStatement, c *keySwitchCircuit) {
			st.H1 = bumped(st.H1, 0, 1)
			addOver(&c.Noise.High[0], new(big.Int).Lsh(negQ, nibbleBits))
		})},
		{"tampered h0, hidden in a quotient", "limbs", stating(func(st *KeySwitchStatement, c *keySwitchCircuit) {
			st.H0 = bumped(st.H0, 0, 1)
			addOver(&c.Opened[0].Quotient, negQ)
		})},
		{"tampered h0, hidden in the top", "top parts", stating(func(st *KeySwitchStatement, c *keySwitchCircuit) {
			st.H0 = bumped(st.H0, 0, 1)
			addOver(&c.Opened[0].Top, big.NewInt(1))
		})},
		{"other sub-keys, hidden in a quotient", "limbs", stating(func(st *KeySwitchStatement, c *keySwitchCircuit) {
			st.B = bumped(st.B, 0, 1)
			addOver(&c.Opened[0].KeyQuotient, negQ)
		})},
		{"e = 256", "limbs", shareLie(func(s *shareSecrets) { s.e[0] = 0 }, func(st *KeySwitchStatement, c *keySwitchCircuit) {
			st.B, c.Opened[0].KeyError = bumped(st.B, 0, limbValues/2), limbValues
		})},
		{"e' = 22", "errors", choosing(func(s *shareSecrets) { s.ePrime[0] = maxError + 1 })},
		{"E0 = 2^72", "top parts", choosing(func(s *shareSecrets) { s.smudging[0] = limit })},
		{"E0 = -2^72 - 1", "top parts", choosing(func(s *shareSecrets) { s.smudging[0] = limit.neg().sub(small(1)) })},
		{"E0 = 2^72, in a limb", "limbs", shareLie(func(s *shareSecrets) { s.smudging[0] = limit.sub(small(1)) },
			func(st *KeySwitchStatement, c *keySwitchCircuit) {
				st.H0, c.Opened[0].Smudging[0] = bumped(st.H0, 0, 1), limbValues
			})},
		{"v_0 = 2", "ternary", choosing(func(s *shareSecrets) { copy(s.V, []int8{2, 0, 0, 0, 0}) })},
		{"sigma_0 = 5", "ternary", choosing(func(s *shareSecrets) { copy(s.Sigma, []int8{maxKeys + 1, 0, 0, 0, 0}) })},
		{"v_last = 2", "last coefficient", choosing(func(s *shareSecrets) { s.V[len(s.V)-1] = 2 })},
		{"sigma_last = 5", "last coefficient", choosing(func(s *shareSecrets) { s.Sigma[len(s.Sigma)-1] = maxKeys + 1 })},
	}
}
