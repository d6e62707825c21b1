package record

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"strings"
	"testing"

	"statnet/test/must"
)

const testOrigin = "ward.example/000102030405060708090a0b0c0d0e0f"

func testSigner(path string) keySigner {
	seed := sha256.Sum256([]byte("statnet test key " + path))
	return keySigner{path, ed25519.NewKeyFromSeed(seed[:])}
}

// keySigner is a Signer around a key in memory.
type keySigner struct {
	path string
	key  ed25519.PrivateKey
}

func (k keySigner) Path() string                    { return k.path }
func (k keySigner) Sign(msg []byte) ([]byte, error) { return ed25519.Sign(k.key, msg), nil }
func (k keySigner) KeyID() [8]byte                  { return KeyID(k.Public()) }
func (k keySigner) Public() ed25519.PublicKey       { return k.key.Public().(ed25519.PublicKey) }

// open decodes a leaf and checks its signature.
func open(origin string, leaf []byte, pub ed25519.PublicKey) (Envelope, error) {
	e, err := Decode(leaf)
	if err == nil {
		err = e.Verify(origin, pub)
	}
	return e, err
}

// sealed is the leaf of a payload.
func sealed(t testing.TB, s Signer, p Payload) []byte {
	t.Helper()
	leaf, err := Seal(testOrigin, s, p)
	if err != nil {
		t.Fatalf("%s: %v", p.Type(), err)
	}
	return leaf
}

func knownVerdict() *Verdict {
	v := &Verdict{Phase: PhaseAnswers, Version: "zk/1", Items: []VerdictRun{
		{First: 17, Count: 3, Code: CodeValid}, {First: 20, Count: 1, Code: CodeInvalid}}}
	copy(v.QueryID[:], bytes.Repeat([]byte{0xaa}, 32))
	return v
}

// The record format's published known answers.
func TestKnownAnswers(t *testing.T) {
	s := testSigner("verifier/v1")
	leaf := sealed(t, s, knownVerdict())
	e, err := open(testOrigin, leaf, s.Public())
	must.OK(t, err)
	payload, kid, lh, idem := e.PayloadBytes, s.KeyID(), LeafHash(leaf), e.IdemKey()
	claim, err := SignClaim(testOrigin, s, 41, 1795000000000)
	must.OK(t, err)
	for _, tt := range []struct{ name, got, want string }{
		{"payload", hex.EncodeToString(payload), "a4005820" + strings.Repeat("aa", 32) + "01010282831103018314010203647a6b2f31"},
		{"public key", hex.EncodeToString(s.Public()), "70e042973f32aeb398359c5420753cc2e0014a98c13556b3d552fd0ad6c4dc93"},
		{"key id", hex.EncodeToString(kid[:]), "1ec07bd3ca8f386e"},
		{"leaf start", hex.EncodeToString(leaf[:8]), "8601055836a40058"},
		{"leaf hash", hex.EncodeToString(lh[:]), "14d3488c53c8eebfa2b18e5ffe209426b940ce84f8abf58f4c71ac649a437088"},
		{"signature start", hex.EncodeToString(e.Sig[:8]), "d06ccb9c264989e2"},
		{"signature end", hex.EncodeToString(e.Sig[59:]), "23dbb2590b"},
		{"idem key", hex.EncodeToString(idem[:]), "641cef697e90443d29d76c75d062604a0002e6b89b1e9fd9869790b82a054dec"},
		{"claim signature start", hex.EncodeToString(claim.Sig[:4]), "cd411121"},
	} {
		if tt.got != tt.want {
			t.Errorf("%s = %s, want %s", tt.name, tt.got, tt.want)
		}
	}
	if len(payload) != 54 || len(leaf) != 146 {
		t.Errorf("payload %d B, leaf %d B; want 54 and 146", len(payload), len(leaf))
	}
}

// TestIdemKeys checks the sequence number that distinguishes records of one type, signer and query.
// A wrong one would allow equivocation, or turn a resend into a conflict.
func TestIdemKeys(t *testing.T) {
	seqs := []uint64{0, 1, 1, 0, 0, 1, 1, 1, 0, 0, 0, 4, 7, 1<<32 | 4<<16 | 3, 20775, 0, 0, 0} // beside samples
	payloads := append(samples(), &Verdict{Phase: PhaseSetup, Batch: 5, Version: "zk/1", Items: []VerdictRun{{First: 1, Count: 1, Code: CodeValid}}})
	for i, p := range payloads {
		leaf := sealed(t, testSigner("verifier/v1"), p)
		e, err := Decode(leaf)
		must.OK(t, err)
		seq := append(seqs, 5)[i]
		switch p.Type() { // the first 8 bytes of the payload's digest
		case TypeEvidence, TypeBatch, TypeTally, TypeEnd:
			h := sha256.Sum256(e.PayloadBytes)
			seq = binary.BigEndian.Uint64(h[:])
		}
		if e.IdemKey() != IdemKey(e.QueryID(), p.Type(), "verifier/v1", seq) {
			t.Errorf("%s: idem key is not the one of seq %d", p.Type(), seq)
		}
	}
}

// TestOrigin checks that a ledger's origin contains half the SHA-256 of its first leaf.
func TestOrigin(t *testing.T) {
	if got, want := Origin("ward.example", nil), "ward.example/e3b0c44298fc1c149afbf4c8996fb924"; got != want {
		t.Errorf("origin %s, want %s", got, want)
	}
}

// TestNames pins the names that appear in output and messages.
func TestNames(t *testing.T) {
	for _, tt := range []struct {
		got  fmt.Stringer
		want string
	}{
		{TypeQuery, "QUERY"}, {TypeAudit, "AUDIT"}, {TypeBatch, "BATCH"}, {TypeEnd, "END"}, {TypeEnd + 1, "type 18"},
		{ExcludedMissing, "no_answer"}, {ExcludedDeclined + Code(DeclinedBudget), "declined_budget"}, {ExcludedDeclined, "unknown"},
		{OutcomeComplete, "complete"}, {OutcomeTooClose, "too_close_to_earlier"}, {OutcomeCellTooSmall, "cell_too_small"}, {OutcomeCellTooSmall + 1, "unknown"},
	} {
		if got := tt.got.String(); got != tt.want {
			t.Errorf("%q, want %q", got, tt.want)
		}
	}
}
