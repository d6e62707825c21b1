package issuer

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
	"statnet/wire"
)

func TestTokensThatAreNotMade(t *testing.T) {
	o := startOffice(t)
	must.OK(t, os.Remove(filepath.Join(o.node.Config.Issuer.Dir, "querier.key")))
	for _, tt := range []struct {
		role, id string
		life     time.Duration
		want     string // "" for a token
	}{
		{"gateway", "gw-9", time.Minute, ""},
		{"gateway", "gw-8", 24 * time.Hour, ""},
		{"server", "s1", time.Hour, ""}, // it is listed: its certificate has ended
		{"doctor", "dr-b", time.Hour, "--role doctor: must be one of"},
		{"gateway", "", time.Hour, "--id: required"},
		{"gateway", "GW 9", time.Hour, "--id GW 9: must be"},
		{"gateway", "gw-7", time.Minute - 1, "--ttl"},
		{"gateway", "gw-7", 24*time.Hour + 1, "--ttl"},
		{"server", "s2", time.Hour, "takes no further servers"},
		{"querier", "dr-b", time.Hour, "this issuer does not sign for it"},
	} {
		tok, err := NewToken(o.node, wire.JoinRequest{Node: tt.role + "/" + tt.id}, tt.life)
		if tt.want == "" {
			if err != nil || tok.Identity.Path() != tt.role+"/"+tt.id {
				t.Errorf("%s/%s for %v: %v", tt.role, tt.id, tt.life, err)
			}
			continue
		}
		if cli.CodeOf(err) != cli.Usage || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s/%s for %v: %v, want exit code 2 with %q", tt.role, tt.id, tt.life, err, tt.want)
		}
	}
}

// TestATokenThatCannotBeSpent checks that no certificate is issued for such a token.
func TestATokenThatCannotBeSpent(t *testing.T) {
	o := startOffice(t)
	tok := o.token(t, "gateway/gw-9")
	must.OK(t, os.MkdirAll(filepath.Join(string(tokensOf(o.node)), tok.Lookup()+usedSuffix), 0o700)) // in its way
	if err := o.ask(tok, nil); wire.Code(err) != wire.CodeNotAllowed {
		t.Errorf("Enrol = %v, want %s", err, wire.CodeNotAllowed)
	}
}

func TestOpenTokensAreBounded(t *testing.T) {
	dir, now := t.TempDir(), time.Now()
	made := func() *pki.Token { return wardtest.UnknownToken(t, gw9, "127.0.0.1:1", [32]byte{}) }
	for range maxTokens - 1 {
		tok := made()
		testkit.Write(t, filepath.Join(dir, tok.Lookup()), tok.Text())
	}
	if err := Tokens(dir).add(made(), now); err != nil {
		t.Errorf("the last token: %v", err)
	}
	if err := Tokens(dir).add(made(), now); err == nil || !strings.Contains(err.Error(), "1000 are unused") {
		t.Errorf("one more: %v", err)
	}
}

func TestATokenExpiresByTheIssuersClock(t *testing.T) {
	o := startOffice(t)
	tok := o.token(t, "gateway/gw-9")
	o.ahead.Store(int64(2 * time.Hour))
	must.Equal(t, wire.Code(o.ask(tok, nil)), wire.CodeNotAllowed)
}
