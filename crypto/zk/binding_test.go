package zk

import (
	"slices"
	"testing"

	"statnet/test/level"
	"statnet/test/must"
)

// TestProofsDoNotMove takes one honest proof of each circuit and changes the
// statement: one field, one residue, one place.
func TestProofsDoNotMove(t *testing.T) { forShapes(t, toyShapes, testProofsDoNotMove) }

func testProofsDoNotMove(t *testing.T, sh shape) {
	k := toyKeysIn(t, sh, Answer4)
	s := newSampler(sh, 31)
	st, w := s.someAnswer(t, 3, 0x3fff)
	st.QueryID[0] = 1
	p, err := k.ProveAnswer(t.Context(), st, w)
	must.OK(t, err)
	must.OK(t, k.Verify(st, p))
	other, err := newPublicKey(sh, s.uniform(), s.uniform())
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
			wantErr(t, k.Verify(st, p), ErrProof)
		})
	}
	if !sh.isLegacy() {
		st.Sel |= selAll
		wantErr(t, k.Verify(st, p), ErrProof)
	}
}

func TestKeyProofsDoNotMove(t *testing.T) {
	k := toyKeys(t, KeyShare)
	s := newSampler(toyShape, 32)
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
		t.Run(name, func(t *testing.T) {
			st := st
			st.A, st.B = st.A.clone(), st.B.clone()
			change(&st)
			wantErr(t, k.Verify(st, p), ErrProof)
		})
	}
}

func TestShareProofsDoNotMove(t *testing.T) { forShapes(t, toyShapes, testShareProofsDoNotMove) }

func testShareProofsDoNotMove(t *testing.T, sh shape) {
	k := toyKeysIn(t, sh, KeySwitch)
	share, w := newSampler(sh, 32).keySwitch(3)
	p, err := k.ProveKeySwitch(t.Context(), share, w)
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
		t.Run(name, func(t *testing.T) {
			st := share
			for _, r := range []*Residues{&st.A, &st.B, &st.AQ, &st.BQ, &st.C1, &st.H0, &st.H1} {
				*r = r.clone()
			}
			change(&st)
			wantErr(t, k.Verify(st, p), ErrProof)
		})
	}
}

func TestProofsAreBoundToTheirStatement(t *testing.T) {
	forShapes(t, toyShapes, testProofsAreBoundToTheirStatement)
}

func testProofsAreBoundToTheirStatement(t *testing.T, sh shape) {
	k := toyKeysIn(t, sh, Epoch)
	it := provenSample(t, k, Epoch)
	for name, change := range map[string]func(*EpochStatement){
		"origin":    func(st *EpochStatement) { st.Origin += "x" },
		"gateway":   func(st *EpochStatement) { st.Gateway = "gateway/other" },
		"pseudonym": func(st *EpochStatement) { st.Pseudonym[15] ^= 1 },
		"epoch":     func(st *EpochStatement) { st.Epoch++ },
		"ComNew":    func(st *EpochStatement) { st.ComNew = GenesisCommitment() },
	} {
		st := it.Statement.(EpochStatement)
		change(&st)
		if err := k.Verify(st, it.Proof); err == nil {
			t.Errorf("%s altered: proof accepted", name)
		}
	}
	other := *k.circuits[Epoch]
	other.vkHash[0] ^= 1
	foreign := &Keys{shape: k.shape, circuits: map[Circuit]*circuitKeys{Epoch: &other}}
	if err := foreign.Verify(it.Statement.(EpochStatement), it.Proof); err == nil {
		t.Error("proof accepted under another verifying key")
	}
}

// TestKeysVerifyNoProofOfAnotherSystem uses statements that both systems admit. The toy keys of a
// circuit even have the same digest in both.
func TestKeysVerifyNoProofOfAnotherSystem(t *testing.T) {
	level.SkipIfQuick(t)
	for _, c := range []Circuit{Epoch, Answer4, KeySwitch} {
		for i, sh := range toyShapes {
			own, other := toyKeysIn(t, sh, c), toyKeysIn(t, toyShapes[1-i], c)
			st, a := sampleOf(t, c, sh)
			if c == Answer4 {
				answer, w := newSampler(sh, 33).someAnswer(t, 2, 0xffff)
				var err error
				a, err = answerAttempt(sh, answer, w)
				must.OK(t, err)
				st = answer
			}
			p, err := own.prove(t.Context(), st, a)
			must.OK(t, err)
			wantErr(t, other.Verify(st, p), ErrProof)
			wantBad(t, other, []Item{{st, p}}, 0)
		}
	}
}
