package verifier

import (
	"bytes"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/crypto/he"
	"statnet/crypto/zk"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// show submits a SAMPLE to v1, after those that are pending.
func (b *verifierUnderTest) show(t testing.TB, gateway string, s *record.Sample) *candidate {
	t.Helper()
	if own := b.pool.candidates[gateway]; len(own) > 0 {
		s.Previous = own[len(own)-1].record.Epoch
	}
	if _, err := b.submitSample(b.l.Seal(gateway, s)); err != nil {
		t.Fatalf("SAMPLE of epoch %d by %s: %v", s.Epoch, gateway, err)
	}
	own := b.pool.candidates[gateway]
	return own[len(own)-1]
}

// sample shows a SAMPLE of gw-1 whose proofs are stored, the last one as made by edit.
func (b *verifierUnderTest) sample(t testing.TB, epoch uint64, edit func(proof []byte) []byte) *candidate {
	t.Helper()
	s := b.l.SampleRecord(gw1, epoch)
	for i := range s.Patients {
		proof := b.proof(record.EpochProofSize, byte(i), byte(epoch))
		if edit != nil && i == len(s.Patients)-1 {
			proof = edit(proof)
		}
		if s.Patients[i].Proof = (record.Hash{1}); proof != nil {
			s.Patients[i].Proof = b.put(t, proof)
		}
	}
	return b.show(t, gw1, s)
}

// round validates the due entries, a second after the previous round.
func (b *verifierUnderTest) round(t testing.TB) {
	t.Helper()
	b.clock = b.clock.Add(time.Second)
	must.OK(t, b.validatePending(t.Context()))
}

func TestSamplesAreJudged(t *testing.T) {
	for _, tt := range []struct {
		name string
		edit func(proof []byte) []byte
		want record.Code
	}{
		{"valid", nil, record.CodeValid},
		{"an invalid proof", func(p []byte) []byte { p[0] = 'x'; return p }, record.CodeInvalid},
		{"a proof of another size", func(p []byte) []byte { return p[:len(p)-1] }, record.CodeMalformed},
		{"a proof that nobody has", func([]byte) []byte { return nil }, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			b := newVerifierUnderTest(t)
			before, x := b.sample(t, b.l.LastEpoch()-1, nil), b.sample(t, b.l.LastEpoch(), tt.edit)
			b.round(t)
			if x.code != tt.want {
				t.Errorf("v1 says %s, want %s", x.code, tt.want)
			}
			if before.code != record.CodeValid {
				t.Errorf("v1 says %s about the SAMPLE before, want valid: one bad proof spoils nobody else's", before.code)
			}
		})
	}
}

// A proof must start from the patient's newest commitment that v1 knows, even if no BATCH has
// accepted it yet.
func TestEpochStatements(t *testing.T) {
	b := newVerifierUnderTest(t)
	epoch := b.l.LastEpoch()
	b.sample(t, epoch-3, nil)
	b.round(t)
	b.sample(t, epoch, nil)
	b.round(t)
	own := b.l.Own(gw1)
	if len(b.items) != 2*len(own) {
		t.Fatalf("%d proofs checked, want %d", len(b.items), 2*len(own))
	}
	for i, p := range own {
		first, second := b.items[i].Statement.(zk.EpochStatement), b.items[len(own)+i].Statement.(zk.EpochStatement)
		if first.ComOld != zk.GenesisCommitment() || first.EpochOld != 0 || first.Epoch != uint32(epoch-3) {
			t.Errorf("first statement starts at epoch %d, ends at %d", first.EpochOld, first.Epoch)
		}
		if second.ComOld != [32]byte(fsmtest.Commitment(p, epoch-3)) || second.EpochOld != uint32(epoch-3) || second.ComNew != [32]byte(fsmtest.Commitment(p, epoch)) {
			t.Errorf("second statement: epochs %d to %d, want %d to %d", second.EpochOld, second.Epoch, epoch-3, epoch)
		}
		if second.Pseudonym != p || second.Gateway != gw1 || second.Origin != b.l.State.Origin() {
			t.Errorf("statement of %s at %s, another's", second.Gateway, second.Origin)
		}
	}
}

func TestKeySharesAreJudged(t *testing.T) {
	for name, tt := range level.Cases(t, map[string]struct {
		change func(key, proof []byte) (k, p []byte)
		want   record.Code
	}{
		"valid":                   {func(key, proof []byte) ([]byte, []byte) { return key, proof }, record.CodeValid},
		"an invalid proof":        {func(key, proof []byte) ([]byte, []byte) { proof[0] = 'x'; return key, proof }, record.CodeInvalid},
		"a proof of another size": {func(key, proof []byte) ([]byte, []byte) { return key, proof[1:] }, record.CodeMalformed},
		"a key of another size":   {func(key, proof []byte) ([]byte, []byte) { return key[1:], proof }, record.CodeMalformed},
		"a key that does not open its commitment": {func(key, proof []byte) ([]byte, []byte) { key[len(key)-9] ^= 1; return key, proof }, record.CodeInvalid},
		"a key that is none": {func(key, proof []byte) ([]byte, []byte) {
			copy(key[len(key)/2:], bytes.Repeat([]byte{0xff}, len(key)))
			return key, proof
		}, record.CodeInvalid},
	}, "valid", "an invalid proof") {
		t.Run(name, func(t *testing.T) {
			b := newVerifierUnderTest(t)
			first := he.Set(b.l.State.SubKeySets()[0])
			b.keygen(t, func(set he.Set, key, proof []byte) ([]byte, []byte) {
				if set == first {
					return tt.change(key, proof)
				}
				return key, proof
			})
			b.round(t)
			k, _ := b.l.State.LatestKey()
			for set, p := range k.KeyProofs {
				want := record.Code(record.CodeValid)
				if he.Set(set) == first {
					want = tt.want
				}
				if got := b.pool.keys[p.Leaf].code; got != want {
					t.Errorf("v1 says %s about set %v, want %s", got, he.Set(set), want)
				}
			}
		})
	}
}

// A missing proof is searched for until a verifier has it.
func TestLateProof(t *testing.T) {
	b := newVerifierUnderTest(t)
	var late []byte
	b.keygen(t, func(_ he.Set, key, proof []byte) ([]byte, []byte) { late = proof; return key, proof })
	leaf := b.l.State.Size() - 1
	must.OK(t, b.blobs.Delete(he.DigestOf(late)))
	for range 200 {
		b.round(t)
	}
	if l := b.pool.keyList(); b.pool.keys[leaf].code != 0 || len(l.keys) != len(b.key.Subs)-1 {
		t.Fatalf("v1 says %s without a proof, and judges %d shares", b.pool.keys[leaf].code, len(l.keys))
	}
	b.clock = b.clock.Add(maxProofRetry)
	b.round(t)
	if due := b.pool.dueEntries(b.clock.Add(maxProofRetry / 2)); len(due) != 0 {
		t.Errorf("after minutes without it %d proofs are looked for at once", len(due))
	}
	b.peer.has[he.DigestOf(late)] = late
	b.clock = b.clock.Add(maxProofRetry)
	b.round(t)
	if got := b.pool.keys[leaf].code; got != record.CodeValid {
		t.Errorf("v1 says %s once a peer has it, want valid", got)
	}
}

// If proofs cannot be verified, the verifier reaches no verdict.
func TestNothingIsSaidWithoutChecking(t *testing.T) {
	b := newVerifierUnderTest(t)
	b.keygen(t, nil)
	b.sample(t, b.l.LastEpoch(), nil)
	b.down = true
	if err := b.validatePending(t.Context()); err == nil {
		t.Error("no error")
	}
	if l, k := b.wholeList(), b.pool.keyList(); !l.empty() || !k.empty() {
		t.Errorf("%d SAMPLEs and %d key shares are judged, want none", len(l.leaves)+len(l.refused), len(k.keys))
	}
}

// A gateway that never uploads its proofs has at most a day's SAMPLEs pending, and delays no other
// gateway.
func TestWithheldProofsHoldUpNobody(t *testing.T) {
	b := newVerifierOf(t, fsmtest.Options{Proofs: true, MinCohort: 1, Patients: 1})
	last := b.l.LastEpoch()
	for e := last - maxPending; e < last; e++ {
		b.show(t, gw2, b.l.SampleRecord(gw2, e))
	}
	more := b.l.SampleRecord(gw2, last)
	more.Previous = last - 1
	if _, err := b.submitSample(b.l.Seal(gw2, more)); codeOf(err) != fsm.WrongPhase { // a gateway tries again then
		t.Errorf("one SAMPLE more: %v, want %s", err, fsm.WrongPhase)
	}
	for range 3 { // each was looked for at least once
		b.round(t)
	}
	b.clock = b.clock.Add(maxProofRetry) // and all are due again
	x := b.sample(t, last, nil)
	b.round(t)
	if x.code != record.CodeValid {
		t.Errorf("v1 says %s of an honest SAMPLE behind %d withheld ones, want valid", x.code, maxPending)
	}
}

// A late proof is found however many others are missing, because the searches take turns.
func TestMissingProofsTakeTurns(t *testing.T) {
	level.SkipIfQuick(t)
	b := newVerifierOf(t, fsmtest.Options{Proofs: true, MinCohort: 1, Patients: 1})
	last := b.l.LastEpoch()
	for e := last - poolRound; e < last; e++ {
		b.show(t, gw2, b.l.SampleRecord(gw2, e))
	}
	var late []byte
	x := b.sample(t, last, func(p []byte) []byte { late = p; return p })
	must.OK(t, b.blobs.Delete(he.DigestOf(late)))
	for range 2 {
		b.round(t)
	}
	b.put(t, late)
	for range 2 {
		b.clock = b.clock.Add(maxProofRetry)
		b.round(t)
	}
	if x.code != record.CodeValid {
		t.Errorf("v1 says %s of a proof that came late, want valid", x.code)
	}
}
