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

// TestForgerIsAProver is this file's positive control. With honest wires the forger's proof verifies,
// so the proofs below are rejected only because of their wires.
func TestForgerIsAProver(t *testing.T) {
	for _, c := range []Circuit{Answer4, KeyShare, KeySwitch} {
		f := newForger(t, c)
		st, wires := f.honest()
		b, err := encodeProof(f.prove(wires))
		must.OK(t, err)
		if err := f.keys.Verify(st, b); err != nil {
			t.Errorf("%s: honest proof of the forger: %v", c, err)
		}
	}
}

// TestAlteredWiresAreRefused proves wires that violate one or two constraints.
func TestAlteredWiresAreRefused(t *testing.T) {
	if testing.Short() {
		t.Skip("makes many proofs")
	}
	for _, c := range []Circuit{Answer4, KeyShare, KeySwitch} {
		f := newForger(t, c)
		st, honest := f.honest()
		comp := f.p.compiled
		last := len(honest) - 1
		for name, at := range map[string]int{"first secret input": comp.public + 1, "an error": comp.public + 100, "Mask1's neighbour": comp.public + comp.secret - 2, "an internal wire": last} {
			if !level.Long && at == comp.public+100 {
				continue
			}
			t.Run(fmt.Sprintf("%s/%s", c, name), func(t *testing.T) {
				wires := slices.Clone(honest)
				wires[at].Add(&wires[at], new(fr.Element).SetOne())
				f.t = t
				f.wantRefused(st, f.prove(wires))
			})
		}
	}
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

// largeQuotient makes an honest encryption whose r0 is 128: a key and a u that
// no dealer and no sampler would draw.
func largeQuotient(t testing.TB) forgery {
	s := newSampler(legacyToy, 25)
	st, w := s.someAnswer(t, 2, 0xffff)
	a := s.uniform()
	b, u := aligned(legacyToy.n, 1)
	w.U = u
	var err error
	st.PublicKey, err = newPublicKey(legacyToy, a, b)
	must.OK(t, err)
	st.encrypt(s.sh, a, b, w)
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

func chosenAttacks() []chosen {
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
		{named1(keyShareCheats, "s_0 = 2"), no},
		{named1(keyShareCheats, "e = 22"), func(f forgery, x fr.Element) {
			pole(&f.a.assigned.(*keyShareCircuit).ME[0], 2*maxError+1, x)
		}},
		{cheat{"sigma = 5", KeySwitch, groupSigma, sigmaBeyond}, no},
		{cheat{"E0 = 2^72", KeySwitch, groupQuotient, smudgedBeyond}, func(f forgery, x fr.Element) {
			pole(&f.a.assigned.(*legacyKeySwitchCircuit).MR[0], rangeRS, x)
		}},
	}
}

// TestChosenChallengesAreRefused runs every attack twice: with both challenges
// chosen, and with gamma as the verifier will derive it and only x chosen. Each
// time every constraint holds and the pairing equation holds for the chosen
// challenges, so the attack is real; Verify hashes, and refuses. Except in
// a long run, each attack runs once, the ways taking turns.
func TestChosenChallengesAreRefused(t *testing.T) {
	if testing.Short() {
		t.Skip("forges a proof for each attack")
	}
	for i, at := range chosenAttacks() {
		for _, derived := range []bool{false, true} {
			if !level.Long && derived != (i%2 == 0) {
				continue
			}
			t.Run(fmt.Sprintf("%s/%s/derived gamma %v", at.cheat.c, at.cheat.name, derived), func(t *testing.T) {
				f := newForger(t, at.cheat.c)
				forged, ch := at.cheat.make(t), someChallenges
				at.rig(forged, ch.x)
				if derived {
					ch.gamma = f.gamma(forged.st, forged.a)
				}
				var opts []solver.Option
				if forged.bend != nil {
					opts = append(opts, forged.bend.weights(ch.gamma, &ch.x))
				}
				in := inputs(t, f.p.compiled, legacyToy, forged.st, forged.a, ch)
				f.wantChosenRefused(forged.st, in, ch, opts...)
			})
		}
	}
}

// TestProofsDoNotMove takes one honest proof of each circuit and changes the
// statement: one field, one residue, one place.
func TestProofsDoNotMove(t *testing.T) {
	f := newForger(t, Answer4)
	s := newSampler(legacyToy, 31)
	st, w := s.someAnswer(t, 3, 0x3fff)
	st.QueryID[0] = 1
	p, err := f.keys.ProveAnswer(t.Context(), st, w)
	must.OK(t, err)
	must.OK(t, f.keys.Verify(st, p))
	other, err := newPublicKey(legacyToy, s.uniform(), s.uniform())
	must.OK(t, err)
	for name, change := range map[string]func(st *AnswerStatement){
		"query 1's answer for query 2": func(st *AnswerStatement) { st.QueryID[0] = 2 },
		"other ledger":                 func(st *AnswerStatement) { st.Origin = "elsewhere" },
		"other gateway":                func(st *AnswerStatement) { st.Gateway = "g2" },
		"other key generation":         func(st *AnswerStatement) { st.PKID[31] ^= 1 },
		"part repeated as another":     func(st *AnswerStatement) { st.Part++ },
		"earlier window":               func(st *AnswerStatement) { st.From-- },
		"later window":                 func(st *AnswerStatement) { st.To++ },
		"other patient":                func(st *AnswerStatement) { st.Pseudonyms[2][15] ^= 1 },
		"patients exchanged": func(st *AnswerStatement) {
			st.Start[0], st.Start[1], st.End[0], st.End[1] = st.Start[1], st.Start[0], st.End[1], st.End[0]
		},
		"start and end exchanged":             func(st *AnswerStatement) { st.Start[0], st.End[0] = st.End[0], st.Start[0] },
		"one patient's history for another's": func(st *AnswerStatement) { st.Start[1], st.End[1] = st.Start[0], st.End[0] },
		"a patient left out": func(st *AnswerStatement) {
			st.Pseudonyms, st.Start, st.End = st.Pseudonyms[:2], st.Start[:2], st.End[:2]
		},
		"selection bit added":     func(st *AnswerStatement) { st.Sel |= selFirstPart },
		"selection bit removed":   func(st *AnswerStatement) { st.Sel &^= 1 << 13 },
		"other ciphertext digest": func(st *AnswerStatement) { st.Ciphertext[0] ^= 1 },
		"one residue of c0":       func(st *AnswerStatement) { st.C0.Q1[255] ^= 1 },
		"one residue of c1":       func(st *AnswerStatement) { st.C1.Q0[0] ^= 1 },
		"other public key":        func(st *AnswerStatement) { st.PublicKey = other },
	} {
		t.Run(name, func(t *testing.T) {
			st := st
			st.Pseudonyms, st.Start, st.End = slices.Clone(st.Pseudonyms), slices.Clone(st.Start), slices.Clone(st.End)
			st.C0, st.C1 = st.C0.clone(), st.C1.clone()
			change(&st)
			wantErr(t, f.keys.Verify(st, p), ErrProof)
		})
	}
}

func (r Residues) clone() Residues { return Residues{slices.Clone(r.Q0), slices.Clone(r.Q1)} }

func TestKeyProofsDoNotMove(t *testing.T) {
	k := toyKeys(t, KeyShare, KeySwitch)
	s := newSampler(legacyToy, 32)
	st, w := s.keyShare()
	p, err := k.ProveKeyShare(t.Context(), st, w)
	must.OK(t, err)
	for name, change := range map[string]func(st *KeyShareStatement){
		"other ledger":         func(st *KeyShareStatement) { st.Origin = "elsewhere" },
		"other parameters":     func(st *KeyShareStatement) { st.ParamsID[0] ^= 1 },
		"other key generation": func(st *KeyShareStatement) { st.KeyGeneration++ },
		"other set":            func(st *KeyShareStatement) { st.Set = 5 },
		"other crs":            func(st *KeyShareStatement) { st.CRS[0] ^= 1 },
		"one residue of a":     func(st *KeyShareStatement) { st.A.Q0[17] ^= 1 },
		"one residue of b":     func(st *KeyShareStatement) { st.B.Q1[17] ^= 1 },
	} {
		t.Run("sub-key/"+name, func(t *testing.T) {
			st := st
			st.A, st.B = st.A.clone(), st.B.clone()
			change(&st)
			wantErr(t, k.Verify(st, p), ErrProof)
		})
	}
	sh, ws := s.keySwitch(3)
	p, err = k.ProveKeySwitch(t.Context(), sh, ws)
	must.OK(t, err)
	for name, change := range map[string]func(st *KeySwitchStatement){
		"other ledger":                func(st *KeySwitchStatement) { st.Origin = "elsewhere" },
		"other opening":               func(st *KeySwitchStatement) { st.Octx[0] ^= 1 },
		"other server":                func(st *KeySwitchStatement) { st.Server++ },
		"other share digest":          func(st *KeySwitchStatement) { st.Share[0] ^= 1 },
		"one residue of a":            func(st *KeySwitchStatement) { st.A.Q0[1] ^= 1 },
		"one residue of the sub-keys": func(st *KeySwitchStatement) { st.B.Q0[1] ^= 1 },
		"one residue of querier's a":  func(st *KeySwitchStatement) { st.AQ.Q0[1] ^= 1 },
		"one residue of querier's b":  func(st *KeySwitchStatement) { st.BQ.Q0[1] ^= 1 },
		"one residue of c1":           func(st *KeySwitchStatement) { st.C1.Q0[1] ^= 1 },
		"one residue of h0":           func(st *KeySwitchStatement) { st.H0.Q1[255] ^= 1 },
		"one residue of h1":           func(st *KeySwitchStatement) { st.H1.Q0[1] ^= 1 },
	} {
		t.Run("share/"+name, func(t *testing.T) {
			st := sh
			for _, r := range []*Residues{&st.A, &st.B, &st.AQ, &st.BQ, &st.C1, &st.H0, &st.H1} {
				*r = r.clone()
			}
			change(&st)
			wantErr(t, k.Verify(st, p), ErrProof)
		})
	}
}
