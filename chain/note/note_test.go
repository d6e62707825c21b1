package note_test

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"testing"

	sumdb "golang.org/x/mod/sumdb/note"

	"statnet/chain/merkle"
	"statnet/chain/note"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

const origin = "ward.example/000102030405060708090a0b0c0d0e0f"

func cosigner(id string) (note.Cosigner, ed25519.PrivateKey) {
	k := fsmtest.CosignKey("verifier/" + id)
	return note.NewCosigner(origin, id, k.Public().(ed25519.PublicKey)), k
}

func testTree() *fsmtest.Tree {
	var m fsmtest.Tree
	for i := range 7 {
		m.Append(merkle.LeafHash(fmt.Appendf(nil, "leaf-%d", i)))
	}
	return &m
}

func checkpoint() note.Checkpoint {
	return note.Checkpoint{Origin: origin, Size: 7, Root: testTree().Root()}
}

func signed(cp note.Checkpoint, ids ...string) []byte {
	var lines []note.Line
	for _, id := range ids {
		c, k := cosigner(id)
		lines = append(lines, note.Cosign(c, k, cp, 1795000000))
	}
	return note.Format(cp, lines)
}

func policy(q int, ids ...string) note.Policy {
	p := note.Policy{Origin: origin, Quorum: q}
	for _, id := range ids {
		c, _ := cosigner(id)
		p.Cosigners = append(p.Cosigners, c)
	}
	return p
}

func TestKnownAnswers(t *testing.T) {
	for id, want := range map[string]uint32{"v1": 0x57b68e97, "v2": 0x54c3fa51, "v3": 0x84e1aaa9} {
		if c, _ := cosigner(id); c.KeyID() != want {
			t.Errorf("key id of %s = %08x, want %08x", id, c.KeyID(), want)
		}
	}
	n := signed(checkpoint(), "v1", "v2", "v3")
	sum := sha256.Sum256(n)
	if got := hex.EncodeToString(sum[:16]); len(n) != 577 || got != "43d574c3cb9060497140e7475c52666f" {
		t.Errorf("cosigned checkpoint = %d B, %s, want 577 B, 43d574c3cb9060497140e7475c52666f", len(n), got)
	}
	hs, err := merkle.ProveInclusion(3, 7, testTree())
	must.OK(t, err)
	pol := policy(3, "v1", "v2", "v3", "v4")
	s, err := pol.Verify(n)
	must.OK(t, err)
	p := note.Proof{Index: 3, Signed: s, Policy: pol}
	for _, h := range hs {
		p.Hashes = append(p.Hashes, h)
	}
	proof, text, err := p.Marshal()
	must.OK(t, err)
	if back, err := note.ParsePolicy(text); err != nil || string(back.Text()) != string(pol.Text()) {
		t.Errorf("the policy beside the proof is read as\n%s\n%v", back.Text(), err)
	}
	// filippo.io/torchwood v0.10.0, which needs a newer Go, accepts these for "leaf-3".
	sum = sha256.Sum256(append(proof, text...))
	if got := hex.EncodeToString(sum[:16]); got != "b5b6162315755c971f1e8f64118baf12" {
		t.Errorf("tlog-proof and tlog-policy = %s, want another\n%s\n%s", got, proof, text)
	}
}

func TestQuorum(t *testing.T) {
	cp := checkpoint()
	other := cp
	other.Root[0] ^= 1
	all := signed(cp, "v1", "v2", "v3")
	twice := signed(cp, "v1", "v1", "v2")
	// v3's line is moved from a checkpoint with another root.
	moved := append(signed(cp, "v1", "v2"), lastLine(signed(other, "v3"))...)
	foreign := cp
	foreign.Origin = "ward.example/ffff"
	tests := []struct {
		name string
		pol  note.Policy
		note []byte
		want error
	}{
		{"three of four", policy(3, "v1", "v2", "v3", "v4"), all, nil},
		{"exactly the quorum", policy(2, "v1", "v2", "v3", "v4"), signed(cp, "v1", "v4"), nil},
		{"one short", policy(3, "v1", "v2", "v3", "v4"), signed(cp, "v1", "v4"), note.ErrQuorum},
		{"one signer counted twice", policy(3, "v1", "v2", "v3", "v4"), twice, note.ErrQuorum},
		{"outsiders", policy(3, "v1", "v2", "v4", "v5"), all, note.ErrQuorum},
		{"quorum of zero", policy(0, "v1"), all, note.ErrQuorum},
		{"line of another root", policy(2, "v1", "v2", "v3"), moved, note.ErrSignature},
		{"another ledger", policy(2, "v1", "v2"), signed(foreign, "v1", "v2"), note.ErrOrigin},
		{"empty", policy(1, "v1"), nil, note.ErrMalformed},
		{"too long", policy(1, "v1"), make([]byte, note.MaxNote+1), note.ErrMalformed},
	}
	for _, tt := range tests {
		if _, err := tt.pol.Verify(tt.note); !errors.Is(err, tt.want) {
			t.Errorf("%s: %v, want %v", tt.name, err, tt.want)
		}
	}
}

// TestHandover checks that the checkpoint at a roster change needs a quorum of
// both rosters. v2 has a new key in the new roster, and may sign with both
// keys.
func TestHandover(t *testing.T) {
	cp := checkpoint()
	renewed := fsmtest.CosignKey("v2's second key")
	v2 := note.NewCosigner(origin, "v2", renewed.Public().(ed25519.PublicKey))
	old, p := policy(2, "v1", "v2", "v3"), policy(2, "v3", "v4")
	p.Cosigners = append([]note.Cosigner{v2}, p.Cosigners...)
	p.Handover = &old
	second := note.Cosign(v2, renewed, cp, 1795000000).String()
	for _, tt := range []struct {
		name    string
		note    string
		signers string
		want    error
	}{
		{"quorums of both", string(signed(cp, "v1", "v2", "v4")) + second, "[v2 v4 v1 v2]", nil},
		{"v3 counts in both", string(signed(cp, "v1", "v3", "v4")), "[v3 v4 v1]", nil},
		{"one of the new list", string(signed(cp, "v1", "v2", "v4")), "[v4 v1 v2]", note.ErrQuorum},
		{"one of the old list", string(signed(cp, "v3", "v4")) + second, "[v2 v3 v4]", note.ErrQuorum},
	} {
		s, err := p.Verify([]byte(tt.note))
		if !errors.Is(err, tt.want) || fmt.Sprint(s.Signers) != tt.signers {
			t.Errorf("%s: signers %v, %v; want %s, %v", tt.name, s.Signers, err, tt.signers, tt.want)
		}
	}
}

// TestExcludedIsNamed checks that a quorum error names the excluded verifiers,
// and says whether the others can still form a quorum.
func TestExcludedIsNamed(t *testing.T) {
	const excluded, stuck = "v4 signed two ledgers and does not count", "nothing on this ledger can be co-signed any more"
	for _, tt := range []struct {
		p               note.Policy
		excluded, stuck bool
	}{
		{policy(3, "v1", "v2", "v3", "v4"), false, false},
		{note.Policy{Origin: origin, Quorum: 3, Cosigners: policy(3, "v1", "v2", "v3").Cosigners, Excluded: []string{"v4"}}, true, false},
		{note.Policy{Origin: origin, Quorum: 3, Cosigners: policy(3, "v1", "v2").Cosigners, Excluded: []string{"v4"}}, true, true},
	} {
		_, err := tt.p.Verify(signed(checkpoint(), "v1", "v2"))
		if !errors.Is(err, note.ErrQuorum) || strings.Contains(err.Error(), excluded) != tt.excluded || strings.Contains(err.Error(), stuck) != tt.stuck {
			t.Errorf("%d cosigners, excluded %v: %v", len(tt.p.Cosigners), tt.p.Excluded, err)
		}
	}
}

func lastLine(n []byte) []byte {
	s := strings.TrimSuffix(string(n), "\n")
	return []byte(s[strings.LastIndex(s, "\n")+1:] + "\n")
}

// TestMedianTime checks that the median lies between honest clocks if fewer than half are wrong.
func TestMedianTime(t *testing.T) {
	p := policy(1, "v1", "v2", "v3", "v4")
	for _, tt := range []struct {
		times []uint64
		want  uint64
	}{{nil, 0}, {[]uint64{7}, 7}, {[]uint64{9, 1, 5}, 5}, {[]uint64{9, 1 << 40, 5}, 9}, {[]uint64{4, 3, 2, 1}, 3}} {
		byKey := map[note.LineKey]note.Line{}
		for i, at := range tt.times {
			c, k := cosigner(fmt.Sprintf("v%d", i+1))
			l := note.Cosign(c, k, checkpoint(), at)
			byKey[l.Key()] = l
		}
		if got := p.Join(checkpoint(), byKey).MedianTime(); got != tt.want {
			t.Errorf("median of %v = %d, want %d", tt.times, got, tt.want)
		}
	}
}

// TestOpenEdits checks that no byte of a note can be changed unnoticed: the
// result is refused or has fewer signatures.
func TestOpenEdits(t *testing.T) {
	p, n := policy(3, "v1", "v2", "v3"), signed(checkpoint(), "v1", "v2", "v3")
	for i := range n {
		for _, bit := range []byte{1, 0x20, 0x80} {
			bad := append([]byte(nil), n...)
			bad[i] ^= bit
			if s, err := p.Verify(bad); err == nil {
				t.Fatalf("byte %d ^ %#x: accepted as size %d", i, bit, s.Size)
			}
		}
	}
}

func TestParseCheckpoint(t *testing.T) {
	good := string(checkpoint().Text())
	root := strings.Split(good, "\n")[2]
	tests := []struct{ name, text string }{
		{"size zero", origin + "\n0\n" + root + "\n"},
		{"leading zero", origin + "\n07\n" + root + "\n"},
		{"negative", origin + "\n-7\n" + root + "\n"},
		{"size 2^63", origin + "\n9223372036854775808\n" + root + "\n"},
		{"extension line", good + "extra\n"},
		{"no final newline", strings.TrimSuffix(good, "\n")},
		{"no origin", "\n7\n" + root + "\n"},
		{"origin after a space", " a\n7\n" + root + "\n"},
		{"origin with a space", "a b\n7\n" + root + "\n"},
		{"origin with a plus", "a+b\n7\n" + root + "\n"},
		{"origin with a control character", "a\x01b\n7\n" + root + "\n"},
		{"origin that is no UTF-8", "a\xff\n7\n" + root + "\n"},
		{"origin of 256 bytes", strings.Repeat("o", 256) + "\n7\n" + root + "\n"},
		{"short root", origin + "\n7\nAAAA\n"},
		{"loose base64", origin + "\n7\n" + root[:42] + "B=\n"},
		{"carriage return", strings.ReplaceAll(good, "\n", "\r\n")},
	}
	for _, tt := range tests {
		if _, err := note.ParseCheckpoint([]byte(tt.text)); !errors.Is(err, note.ErrMalformed) {
			t.Errorf("%s: %v, want ErrMalformed", tt.name, err)
		}
	}
	if got, err := note.ParseCheckpoint([]byte(good)); err != nil || got != checkpoint() {
		t.Errorf("good checkpoint = %v, %v", got, err)
	}
	long := strings.Repeat("o", 255)
	if got, err := note.ParseCheckpoint([]byte(long + "\n9223372036854775807\n" + root + "\n")); err != nil || got.Origin != long || got.Size != 1<<63-1 {
		t.Errorf("longest origin and largest size = %v, %v", got, err)
	}
}

// TestUnsigned checks that a note's checkpoint is parsed regardless of its
// signers.
func TestUnsigned(t *testing.T) {
	if got, err := note.ParseUnverified(signed(checkpoint(), "v1")); err != nil || got != checkpoint() {
		t.Errorf("checkpoint %v, %v", got, err)
	}
	if _, err := note.ParseUnverified(checkpoint().Text()); !errors.Is(err, note.ErrMalformed) {
		t.Errorf("a checkpoint that is no note: %v, want ErrMalformed", err)
	}
	whole := signed(checkpoint(), "v1")
	if _, err := note.ParseUnverified(whole[:len(whole)-1]); !errors.Is(err, note.ErrMalformed) {
		t.Errorf("a note without its last newline: %v, want ErrMalformed", err)
	}
	p := policy(2, "v1", "v2")
	for id, want := range map[string]bool{"v1": true, "v2": true, "v3": false} {
		if c, _ := cosigner(id); p.Counts(c) != want {
			t.Errorf("lines of %s count: %v, want %v", id, !want, want)
		}
	}
	if c, _ := cosigner("v1"); p.Counts(note.Cosigner{Name: c.Name, Key: fsmtest.CosignKey("another").Public().(ed25519.PublicKey)}) {
		t.Error("lines of another key of v1 count")
	}
}

func TestPolicyText(t *testing.T) {
	p := policy(3, "v1", "v2", "v3", "v4")
	text := p.Text()
	back, err := note.ParsePolicy(text)
	if err != nil || string(back.Text()) != string(text) {
		t.Fatalf("policy does not survive a round trip: %v\n%s", err, text)
	}
	if !strings.Contains(string(text), "group vns 3 v1 v2 v3 v4\nquorum vns\n") {
		t.Errorf("policy text:\n%s", text)
	}
	_, other, err := note.Proof{Signed: note.Signed{Checkpoint: note.Checkpoint{Origin: "w.example/00"}}, Policy: p}.Marshal()
	must.OK(t, err)
	for name, bad := range map[string]string{
		"quorum over n":             strings.Replace(string(text), "vns 3", "vns 5", 1),
		"quorum zero":               strings.Replace(string(text), "vns 3", "vns 0", 1),
		"doubled":                   strings.Replace(string(text), "v1 v2 v3", "v1 v1 v3", 1),
		"other origin":              strings.Replace(string(text), "ward.example", "w.example", 1),
		"unknown line":              string(text) + "log x\n",
		"log of another origin":     string(other),
		"no witness":                "# statnet-origin x\ngroup vns 1 \nquorum vns\n",
		"nothing at all":            "",
		"quorum that is none":       strings.Replace(string(text), "vns 3", "vns x", 1),
		"key that is none":          strings.Replace(string(text), "+57b68e97+", "+57b68e97+%", 1),
		"key without its parts":     strings.Replace(string(text), "+57b68e97+", " ", 1),
		"key of another kind":       strings.Replace(string(text), "+57b68e97+B", "+57b68e97+A", 1),
		"key id of another key":     strings.Replace(string(text), "57b68e97", "57b68e98", 1),
		"witness under another id":  strings.Replace(string(text), "witness v1", "witness v9", 1),
		"longer than any policy is": string(text) + strings.Repeat("x", note.MaxNote),
	} {
		if _, err := note.ParsePolicy([]byte(bad)); !errors.Is(err, note.ErrMalformed) {
			t.Errorf("%s: %v, want ErrMalformed", name, err)
		}
	}
}

// TestPolicySize checks that a policy may have 64 cosigners but not 65.
func TestPolicySize(t *testing.T) {
	p := note.Policy{Origin: "w", Quorum: 64}
	for i := range 65 {
		_, k := cosigner("v1")
		p.Cosigners = append(p.Cosigners, note.NewCosigner(p.Origin, fmt.Sprint("v", i), k.Public().(ed25519.PublicKey)))
		_, err := note.ParsePolicy(p.Text())
		if want := len(p.Cosigners) == 64; (err == nil) != want {
			t.Errorf("%d cosigners, quorum 64: %v", len(p.Cosigners), err)
		}
	}
}

// oracle lets golang.org/x/mod/sumdb/note check our notes its own way.
type oracle struct{ c note.Cosigner }

func (o oracle) Name() string    { return o.c.Name }
func (o oracle) KeyHash() uint32 { return o.c.KeyID() }
func (o oracle) Verify(msg, sig []byte) bool {
	return ed25519.Verify(o.c.Key, note.Message(msg, binary.BigEndian.Uint64(sig)), sig[8:])
}

func TestAgainstSumdb(t *testing.T) {
	c1, _ := cosigner("v1")
	c3, _ := cosigner("v3")
	n, err := sumdb.Open(signed(checkpoint(), "v1", "v2", "v3"), sumdb.VerifierList(oracle{c1}, oracle{c3}))
	if err != nil || len(n.Sigs) != 2 || len(n.UnverifiedSigs) != 1 {
		t.Errorf("sumdb/note reads %v, %v, want 2 verified and 1 unverified line", n, err)
	}
}

func FuzzOpen(f *testing.F) {
	n := signed(checkpoint(), "v1", "v2", "v3")
	f.Add(n)
	f.Add(policy(3, "v1", "v2", "v3").Text())
	p := policy(1, "v1", "v2", "v3")
	f.Fuzz(func(t *testing.T, data []byte) {
		if s, err := p.Verify(data); err == nil && s.Checkpoint != checkpoint() {
			t.Errorf("a checkpoint nobody signed was accepted: %q", data)
		}
		if pol, err := note.ParsePolicy(data); err == nil && !bytes.HasPrefix(data, pol.Text()) {
			t.Errorf("policy accepted but encoded otherwise: %q", data)
		}
	})
}
