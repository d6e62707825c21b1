package record

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	"statnet/test/must"
)

// edited is the sample of a payload's kind with something changed.
func edited[P Payload](edit func(P)) Payload {
	for _, p := range samples() {
		if p, ok := p.(P); ok {
			edit(p)
			return p
		}
	}
	panic("no sample of this kind")
}

// judged checks that a payload either encodes and decodes, or is rejected as malformed in both
// directions.
func judged(t *testing.T, name string, p Payload, good bool) {
	t.Helper()
	_, encoding := Encode(p)
	raw, _ := EncodeStrict(p)
	_, decoding := DecodePayload(p.Type(), raw)
	for way, err := range map[string]error{"encode": encoding, "decode": decoding} {
		if (err == nil) != good || err != nil && !errors.Is(err, ErrMalformed) {
			t.Errorf("%s: %s: %v, want it good: %t", name, way, err, good)
		}
	}
}

// TestAtTheLimits checks that values exactly at their limits are accepted.
func TestAtTheLimits(t *testing.T) {
	year10889 := uint64(1<<48) / 1000
	for _, tt := range []struct {
		name string
		p    Payload
	}{
		{"parameters", edited(func(q *Query) { q.Params = make([]byte, MaxParams) })},
		{"statistic", edited(func(q *Query) { q.Statistic = strings.Repeat("x", 64) })},
		{"cohort and purpose", edited(func(q *Query) { q.Cohort, q.Purpose = strings.Repeat("x", 63), strings.Repeat("x", 63) })},
		{"shortest timeout", edited(func(q *Query) { q.TimeoutMS = MinTimeoutMS })},
		{"longest timeout", edited(func(q *Query) { q.TimeoutMS = MaxTimeoutMS })},
		{"latest times", edited(func(q *Query) { q.To, q.NotAfter = 1<<40/300*300, 1<<53 })},
		{"two named patients", edited(func(q *Query) { q.Cohort, q.Pseudonyms = "", []Pseudonym{{1}, {2}} })},
		{"rows", edited(func(a *Answer) { a.LogRows = 63 })},
		{"parts", edited(func(a *Answer) {
			a.Parts = nil
			for i := range byte(MaxParts) {
				a.Parts = append(a.Parts, Part{Ciphertext: Hash{i}, Patients: []Pseudonym{{i}}})
			}
		})},
		{"samples of one answer", edited(func(a *Answer) { a.Samples = []Run{{First: 1, Count: 4095}, {First: 1 << 62, Count: 1}} })},
		{"last reason to decline", &Answer{QueryID: Hash{1}, Outcome: DeclinedInternal, HomeServer: "server/s1"}},
		{"items of a verdict", edited(func(v *Verdict) {
			v.Items = []VerdictRun{{First: 1, Count: 4095, Code: CodeValid}, {First: 4096, Count: 1, Code: CodePolicy}}
		})},
		{"last item of a verdict", edited(func(v *Verdict) {
			v.Items, v.Phase = []VerdictRun{{First: 1 << 62, Count: 1, Code: CodeValid}}, PhaseShares
		})},
		{"version and notes", edited(func(v *Verdict) {
			v.Version, v.Notes = strings.Repeat("x", 32), []Note{{Leaf: 1, Code: CodeValid, Text: strings.Repeat("x", MaxText)}, {Leaf: 2, Code: CodePolicy}}
		})},
		{"opened coefficients", edited(func(a *Aggregate) { a.K = 4096 })},
		{"one coefficient, opened again", edited(func(a *Aggregate) { a.K, a.Attempt = 1, AttemptReissue })},
		{"partial sum", edited(func(a *Aggregate) { a.Attempt, a.Active = AttemptPartial, nil })},
		{"share", edited(func(k *KeySwitch) { k.ShareSize, k.ProofSize, k.Attempt = 64<<20, 64<<20, AttemptReissue })},
		{"smallest share", edited(func(k *KeySwitch) { k.ShareSize = 1 })},
		{"outcome", edited(func(c *Close) { c.Outcome = OutcomeTooClose })},
		{"clock of a verifier", edited(func(c *Cut) { c.Claims[0].UnixMS = 1 << 53 })},
		{"patients of a SAMPLE", edited(func(s *Sample) { s.Patients = sorted201().Patients[1:] })},
		{"commitment", edited(func(s *Sample) { s.Patients[0].Commitment = make([]byte, MaxCommitment) })},
		{"key generation", &KeyGen{Epoch: 1<<32 - 1, Round: RoundComplaint, Set: 1}},
		{"first round", &KeyGen{Epoch: 1, Round: RoundCommit}},
		{"name, time and mode", edited(func(g *Genesis) { g.Name, g.UnixMS, g.Mode = strings.Repeat("x", 253), 1<<53, ModeCrashOnly })},
		{"bad verifiers", edited(func(g *Genesis) {
			g.N, g.F, g.Q, g.Verifiers = 2, 1, 2, append(g.Verifiers, GenesisVerifier{ID: "v2"})
		})},
		{"rules", edited(func(r *Roster) { r.Body.Kind, r.Body.Rules = RosterProtocol, 2 })},
		{"reason and size", edited(func(r *Roster) {
			far := uint64(1 << 62)
			r.Body.Kind, r.Body.Reason, r.Body.Effective = RosterMembers, strings.Repeat("x", MaxReason), &far
		})},
		{"document and times", edited(func(p *Policy) {
			p.Body.Document, p.Body.From, p.Body.To = make([]byte, MaxDocument), year10889, year10889
		})},
		{"first kind of evidence", edited(func(e *Evidence) { e.Kind = EvidenceTwoRoots })},
		{"last kind of evidence", edited(func(e *Evidence) { e.Kind = EvidenceSum })},
		{"SAMPLEs of a BATCH", edited(func(b *Batch) { b.Body.Count = MaxBatch })},
		{"key shares alone", edited(func(b *Batch) {
			b.Body = BatchBody{Keys: []KeyDecision{{Leaf: 5, Code: CodeValid}, {Leaf: 6, Code: CodeInvalid}}}
		})},
		{"synthetic patients", edited(func(a *Answer) { a.Synthetic, a.Anew = 2, a.Parts[0].Patients })},
	} {
		judged(t, tt.name, tt.p, true)
	}
}

// TestMoreRefusals covers malformed ROSTER, POLICY and other records.
func TestMoreRefusals(t *testing.T) {
	far, late := uint64(1<<62+1), uint64(1<<48)/1000+1
	for _, tt := range []struct {
		name string
		p    Payload
	}{
		{"roster of kind 3", edited(func(r *Roster) { r.Body.Kind, r.Body.Rules = 3, 2 })},
		{"rules without a number", edited(func(r *Roster) { r.Body.Kind = RosterProtocol })},
		{"rules beside members", edited(func(r *Roster) { r.Body.Kind, r.Body.Rules = RosterMembers, 2 })},
		{"roster of no number", edited(func(r *Roster) { r.Body.Seq = 0 })},
		{"reason of 501 bytes", edited(func(r *Roster) { r.Body.Reason = strings.Repeat("x", MaxReason+1) })},
		{"roster that never counts", edited(func(r *Roster) { r.Body.Effective = &far })},
		{"new member of no role", edited(func(r *Roster) { r.Body.Added = []Member{{Path: "gw-1"}} })},
		{"new verifier of no id", edited(func(r *Roster) { r.Body.Verifiers = []GenesisVerifier{{ID: "V 1"}} })},
		{"policy of no number", edited(func(p *Policy) { p.Body.Seq = 0 })},
		{"policy that begins too late", edited(func(p *Policy) { p.Body.From = late })},
		{"policy that ends too late", edited(func(p *Policy) { p.Body.To = late })},
		{"all verifiers bad", edited(func(g *Genesis) { g.F = 1 })},
		{"name of 254 bytes", edited(func(g *Genesis) { g.Name = strings.Repeat("x", 254) })},
		{"version of 33 bytes", edited(func(v *Verdict) { v.Version = strings.Repeat("x", 33) })},
		{"note of code 0", edited(func(v *Verdict) { v.Notes = []Note{{Leaf: 1}} })},
		{"note of code 8", edited(func(v *Verdict) { v.Notes = []Note{{Leaf: 1, Code: CodePolicy + 1}} })},
		{"two notes of one leaf", edited(func(v *Verdict) { v.Notes = []Note{{Leaf: 1, Code: 1}, {Leaf: 1, Code: 2}} })},
		{"item out of range", edited(func(v *Verdict) { v.Items = []VerdictRun{{First: 1<<62 + 1, Count: 1, Code: 1}} })},
		{"answer out of range", edited(func(a *Aggregate) { a.Answers = []Run{{First: 1<<62 + 1, Count: 1}} })},
		{"partial sum with an active server", edited(func(a *Aggregate) { a.Attempt = AttemptPartial })},
		{"4,097 coefficients", edited(func(a *Aggregate) { a.K = 4097 })},
		{"share of no bytes", edited(func(k *KeySwitch) { k.ShareSize = 0 })},
		{"proof of 65 MiB", edited(func(k *KeySwitch) { k.ProofSize = 65 << 20 })},
		{"share of no query", edited(func(k *KeySwitch) { k.QueryID = Hash{} })},
		{"result of no query", edited(func(r *Result) { r.QueryID = Hash{} })},
		{"one gateway excluded twice", edited(func(r *Result) { r.Excluded = append(r.Excluded, r.Excluded[0]) })},
		{"close of no query", edited(func(c *Close) { c.QueryID = Hash{} })},
		{"declined with a proof system", &Answer{QueryID: Hash{1}, Outcome: 1, HomeServer: "server/s1", ProofSystem: ProofNone}},
		{"declined with samples", &Answer{QueryID: Hash{1}, Outcome: 1, HomeServer: "server/s1", Samples: []Run{{First: 1, Count: 1}}}},
		{"proof of a confirmation", &KeyGen{Epoch: 1, Round: RoundConfirm, Set: 1, Proof: Hash{1}}},
		{"evidence of kind 0", edited(func(e *Evidence) { e.Kind = 0 })},
		{"batch of nothing", edited(func(b *Batch) { b.Body = BatchBody{List: Hash{2}} })},
		{"batch of 2,001 SAMPLEs", edited(func(b *Batch) { b.Body.Count = MaxBatch + 1 })},
		{"one key share twice", edited(func(b *Batch) { b.Body.Keys = append(b.Body.Keys, b.Body.Keys[0]) })},
		{"key shares not ascending", edited(func(b *Batch) { b.Body.Keys = append(b.Body.Keys, KeyDecision{Leaf: 4, Code: CodeValid}) })},
		{"key share that nobody could judge", edited(func(b *Batch) { b.Body.Keys[0].Code = CodeUnavailable })},
		{"one SAMPLE refused twice", edited(func(b *Batch) { b.Body.Refused = append(b.Body.Refused, b.Body.Refused[0]) })},
		{"SAMPLE of a server refused", edited(func(b *Batch) { b.Body.Refused[0].Gateway = "server/s1" })},
		{"SAMPLE refused as valid", edited(func(b *Batch) { b.Body.Refused[0].Code = CodeValid })},
		{"three of two patients synthetic", edited(func(a *Answer) { a.Synthetic = 3 })},
		{"who is not in the answer began anew", edited(func(a *Answer) { a.Anew = []Pseudonym{{9}} })},
		{"who has no commitment begins anew", edited(func(s *Sample) { s.Anew = []Pseudonym{{9}} })},
	} {
		judged(t, tt.name, tt.p, false)
	}
}

// TestLargestLeaf checks that a leaf of 64 KiB can be sealed, read and carried by Raft.
func TestLargestLeaf(t *testing.T) {
	s := testSigner("verifier/v1")
	evidence := func(size int) *Evidence {
		return &Evidence{Kind: EvidenceTwoRecords, Accused: "gateway/gw-1", First: make([]byte, size), Second: []byte{1}}
	}
	leaf := sealed(t, s, evidence(60_000))
	room := MaxLeaf - len(leaf) + 60_000
	if leaf = sealed(t, s, evidence(room)); len(leaf) != MaxLeaf {
		t.Fatalf("leaf of %d bytes, want %d", len(leaf), MaxLeaf)
	}
	if _, err := Seal(testOrigin, s, evidence(room+1)); !errors.Is(err, ErrTooLarge) {
		t.Errorf("a byte more: %v, want ErrTooLarge", err)
	}
	cmd, err := Command(leaf)
	if err != nil || len(cmd) != MaxCommand {
		t.Fatalf("command of %d bytes, %v; want %d", len(cmd), err, MaxCommand)
	}
	e, err := Decode(leaf)
	must.OK(t, err)
	if key, got, err := SplitCommand(cmd); err != nil || !bytes.Equal(got, leaf) || key != e.IdemKey() {
		t.Errorf("the command does not hold its idem key and leaf: %v", err)
	}
	if key, got, err := SplitCommand(make([]byte, 33)); err != nil || len(got) != 1 || key != (Hash{}) {
		t.Errorf("a command with a leaf of one byte: %x, %v", got, err)
	}
}

// failing is a key that cannot sign, as one in a broken token.
type failing struct{ keySigner }

var errToken = errors.New("token gone")

// Sign implements Signer.
func (failing) Sign([]byte) ([]byte, error) { return nil, errToken }

func TestSignerFails(t *testing.T) {
	s := failing{testSigner("verifier/v1")}
	_, seal := Seal(testOrigin, s, knownVerdict())
	_, claim := SignClaim(testOrigin, s, 1, 2)
	_, approve := Approve(testOrigin, s, TypePolicy, PolicyBody{Seq: 1})
	for what, err := range map[string]error{"seal": seal, "claim": claim, "approve": approve} {
		if !errors.Is(err, errToken) {
			t.Errorf("%s: %v, want the reason", what, err)
		}
	}
}

// TestPatients checks that pseudonyms are the first half of a digest, and that a cohort's digest
// does not depend on the order of its patients.
func TestPatients(t *testing.T) {
	h := sha256.Sum256([]byte("statnet/v1/pseudonym\x00ward.example\x00p-0001"))
	if got := PseudonymOf("ward.example", "p-0001"); !bytes.Equal(got[:], h[:16]) {
		t.Errorf("pseudonym %x, want %x", got, h[:16])
	}
	list := []Pseudonym{{3}, {1}, {3}, {2}}
	want := sha256.Sum256(slices.Concat([]byte("statnet/cohort/v1\x00"), append([]byte{1}, make([]byte, 15)...), append([]byte{2}, make([]byte, 15)...), append([]byte{3}, make([]byte, 15)...)))
	if got := CohortDigest(list); got != want || list[0] != (Pseudonym{3}) {
		t.Errorf("digest %x, want %x, and the list as it was", got, want)
	}
	a := &Answer{Parts: []Part{{Ciphertext: Hash{7}, Patients: []Pseudonym{{1}, {4}}}, {Ciphertext: Hash{8}, Patients: []Pseudonym{{2}}}}}
	if got := a.AllPatients(); !slices.Equal(got, []Pseudonym{{1}, {4}, {2}}) || a.Patients() != 3 {
		t.Errorf("patients %v, %d; want three in the order of the record", got, a.Patients())
	}
	if got := a.Ciphertexts(); !slices.Equal(got, []Hash{{7}, {8}}) {
		t.Errorf("ciphertexts %x", got)
	}
}

// TestCodes checks that the runs of a VERDICT expand to one code per leaf.
func TestCodes(t *testing.T) {
	codes := map[uint64]Code{9: CodeValid, 5: CodeValid, 6: CodeValid, 7: CodeInvalid, 8: CodeInvalid}
	v := &Verdict{Items: []VerdictRun{{First: 5, Count: 2, Code: CodeValid}, {First: 7, Count: 2, Code: CodeInvalid}, {First: 9, Count: 1, Code: CodeValid}}}
	back := map[uint64]Code{}
	for _, r := range v.Codes() {
		back[r.First] = r.Code
		if r.Count != 1 {
			t.Errorf("leaf %d has count %d", r.First, r.Count)
		}
	}
	if !maps.Equal(back, codes) {
		t.Errorf("codes %v, want %v", back, codes)
	}
}

// TestWhatCodesMean checks that only the sender's faults reject an item, and that only two outcomes
// release a result.
func TestWhatCodesMean(t *testing.T) {
	var rejects []Code
	for c := range ExcludedDeclined {
		if c.Rejects() {
			rejects = append(rejects, c)
		}
	}
	if want := []Code{CodeInvalid, CodeMalformed, CodeSignature, CodePolicy}; !slices.Equal(rejects, want) {
		t.Errorf("codes that reject: %v, want %v", rejects, want)
	}
	for o := range OutcomeTooClose + 2 {
		if got, want := o.Opened(), o <= OutcomePartial; got != want {
			t.Errorf("%s: opened %v, want %v", o, got, want)
		}
	}
	s := Summary{Query: 3, Outcome: OutcomePartial}
	raw, err := EncodeStrict(s)
	if err != nil || s.Digest() != sha256.Sum256(raw) {
		t.Errorf("the digest of a summary is not that of its encoding: %v", err)
	}
}
