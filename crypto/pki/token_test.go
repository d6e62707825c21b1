package pki

import (
	"bytes"
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/fxamacker/cbor/v2"

	"statnet/test/must"
)

func testToken(t *testing.T, ca *CA, id Identity) *Token {
	t.Helper()
	tok, err := newToken(id, "127.0.0.1:7302", sha256.Sum256(ca.root.Raw), [16]byte{1, 2, 3}, now.Add(TokenValidity))
	must.OK(t, err)
	return tok
}

func TestTokenRoundTrip(t *testing.T) {
	tok := testToken(t, newTestCA(t, cluster), gw1)
	got, err := ParseToken(tok.Text())
	must.OK(t, err)
	must.Equal(t, got.Text(), tok.Text())
	must.Equal(t, got.Identity, gw1)
	must.Equal(t, got.Issuer, tok.Issuer)
	must.Equal(t, got.Root, tok.Root)
	must.Equal(t, got.Expires, tok.Expires)
	if got.Lookup() != tok.Lookup() || len(got.Lookup()) != 32 {
		t.Errorf("Lookup = %q, want %q, 32 digits", got.Lookup(), tok.Lookup())
	}
	for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%x", "%d"} {
		if s := fmt.Sprintf(verb, tok); s != redacted {
			t.Errorf("a token prints as %q with %s", s, verb)
		}
	}
	a, err := NewToken(gw1, "ca.example.org:1", tok.Root, now)
	b, err2 := NewToken(gw1, "ca.example.org:1", tok.Root, now)
	if err != nil || err2 != nil || a.Text() == b.Text() {
		t.Errorf("two tokens are equal, or %v, %v", err, err2)
	}
}

func TestTokensThatAreRefused(t *testing.T) {
	good := testToken(t, newTestCA(t, cluster), gw1)
	raw, _ := base64.RawURLEncoding.DecodeString(strings.TrimPrefix(good.Text(), tokenPrefix))
	wire := func(change func(*tokenWire)) string {
		var w tokenWire
		must.OK(t, tokenDecoder.Unmarshal(raw, &w))
		change(&w)
		b, err := tokenEncoder.Marshal(w)
		must.OK(t, err)
		return tokenPrefix + base64.RawURLEncoding.EncodeToString(b)
	}
	loose, err := cbor.Marshal([]any{1, cluster, RoleGateway, "gw-1", "a:1", make([]byte, 32), make([]byte, 16), cbor.RawMessage{0x1b, 0, 0, 0, 0, 0, 0, 0, 9}})
	must.OK(t, err)
	for _, tt := range []struct{ name, text, want string }{
		{"empty", "", "want statnet1-"},
		{"without its prefix", strings.TrimPrefix(good.Text(), tokenPrefix), "want statnet1-"},
		{"cut", good.Text()[:len(good.Text())-4], "cut or changed"},
		{"of 2,000 letters", tokenPrefix + strings.Repeat("A", 2000), "at most 1024"},
		{"with a letter that is none", good.Text()[:40] + "!" + good.Text()[41:], "cut or changed"},
		{"with bytes behind it", tokenPrefix + base64.RawURLEncoding.EncodeToString(append(bytes.Clone(raw), 0)), "cut or changed"},
		{"in another encoding", tokenPrefix + base64.RawURLEncoding.EncodeToString(loose), "non-canonical encoding"},
		{"of another version", wire(func(w *tokenWire) { w.Version = 2 }), "version 2"},
		{"with a short secret", wire(func(w *tokenWire) { w.Secret = w.Secret[:15] }), "wrong size"},
		{"with a short root", wire(func(w *tokenWire) { w.Root = nil }), "wrong size"},
		{"of an unknown role", wire(func(w *tokenWire) { w.Role = "issuer" }), `role "issuer"`},
		{"with a path for an id", wire(func(w *tokenWire) { w.ID = "../x" }), "id"},
		{"without a port", wire(func(w *tokenWire) { w.Issuer = "ca.example.org" }), "want host:port"},
		{"that ends after the end of time", wire(func(w *tokenWire) { w.Expires = 1 << 62 }), "wrong size"},
	} {
		if _, err := ParseToken(tt.text); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("a token %s: %v, want %q", tt.name, err, tt.want)
		} else if len(tt.text) > 60 && strings.Contains(err.Error(), tt.text[20:40]) {
			t.Errorf("a token %s is quoted by its error: %v", tt.name, err)
		}
	}
}

// A proof counts for one request, one key, one connection and one token.
func TestProofsAndSealsAreBound(t *testing.T) {
	ca := newTestCA(t, cluster)
	tok, other := testToken(t, ca, gw1), testToken(t, ca, gw1)
	other.key = func() [16]byte { return [16]byte{9} }
	csr, key, conn := []byte("request"), bytes.Repeat([]byte{1}, 32), bytes.Repeat([]byte{2}, 32)
	flip := func(b []byte) []byte { c := bytes.Clone(b); c[0] ^= 1; return c }
	proof := tok.Proof(csr, key, conn)
	for _, tt := range []struct {
		name string
		got  bool
		want bool
	}{
		{"as made", tok.CheckProof(proof, csr, key, conn), true},
		{"other request", tok.CheckProof(proof, flip(csr), key, conn), false},
		{"other record key", tok.CheckProof(proof, csr, flip(key), conn), false},
		{"other connection", tok.CheckProof(proof, csr, key, flip(conn)), false},
		{"other token", other.CheckProof(proof, csr, key, conn), false},
		{"changed", tok.CheckProof(flip(proof), csr, key, conn), false},
		{"none", tok.CheckProof(nil, csr, key, conn), false},
		{"a boundary moved", tok.CheckProof(proof, append(bytes.Clone(csr), key[0]), key[1:], conn), false},
		{"as an answer", tok.CheckSeal(proof, conn, csr, key), false},
		{"seal as made", tok.CheckSeal(tok.Seal(conn, csr, key), conn, csr, key), true},
		{"seal with a boundary moved", tok.CheckSeal(tok.Seal(conn, csr, key), conn, append(bytes.Clone(csr), key[0]), key[1:]), false},
		{"seal of another connection", tok.CheckSeal(tok.Seal(conn, csr, key), flip(conn), csr, key), false},
		{"seal of another token", other.CheckSeal(tok.Seal(conn, csr, key), conn, csr, key), false},
	} {
		if tt.got != tt.want {
			t.Errorf("%s: %t, want %t", tt.name, tt.got, tt.want)
		}
	}
}

// The exporter ties both ends of one connection together, and no two others.
func TestExporter(t *testing.T) {
	ca := newTestCA(t, cluster)
	tok := testToken(t, ca, gw1)
	values := map[string]int{}
	for range 2 {
		var atServer, atClient []byte
		here, there := net.Pipe()
		server := tls.Server(here, enrolConfig(t, good(t, ca, op1), ca))
		client := tls.Client(there, EnrolClientConfig(tok, func() time.Time { return now }))
		var both errgroup.Group
		for conn, value := range map[*tls.Conn]*[]byte{server: &atServer, client: &atClient} {
			both.Go(func() (err error) {
				if err = conn.Handshake(); err == nil {
					*value, err = Exporter(conn.ConnectionState())
				}
				return err
			})
		}
		if err := both.Wait(); err != nil || !bytes.Equal(atServer, atClient) || len(atClient) != 32 {
			t.Errorf("exporters %x and %x, %v; want the same 32 bytes", atServer, atClient, err)
		}
		values[string(atClient)]++
	}
	if len(values) != 2 {
		t.Error("two connections have one exporter")
	}
}

func FuzzToken(f *testing.F) {
	id := Identity{cluster, RoleGateway, "gw-1"}
	tok, _ := newToken(id, "ca.example.org:7302", [32]byte{1}, [16]byte{2}, now)
	f.Add(tok.Text())
	f.Add("statnet1-")
	f.Add("statnet1-iAFs")
	f.Fuzz(func(t *testing.T, text string) {
		tok, err := ParseToken(text)
		if err == nil && tok.Text() != text {
			t.Errorf("accepted %q, writes %q", text, tok.Text())
		}
	})
}
