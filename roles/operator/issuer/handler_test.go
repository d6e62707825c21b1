package issuer

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"

	"statnet/chain/fsm"
	"statnet/crypto/pki"
	"statnet/roles/operator/provision"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
	"statnet/wire"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// office is a cluster in which only the issuer runs.
type office struct {
	*provision.Written
	*Issuer
	log   testkit.Log
	ahead atomic.Int64 // of the issuer's clock, ns
}

func startOffice(t *testing.T) *office {
	t.Helper()
	w, nodes, public := wardtest.WithIssuer(t)
	o := &office{Written: w}
	var err error
	o.Issuer, err = OpenIssuer(wardtest.OpenWith(t, o.Written, "op-1", o.log.Logger()), nodes, public)
	must.OK(t, err)
	o.now = func() time.Time { return time.Now().Add(time.Duration(o.ahead.Load())) }
	t.Cleanup(func() { _ = o.Close() })
	testkit.Run(t, o.Run)
	return o
}

// token is one that the issuer has made for a node, "gateway/gw-9".
func (o *office) token(t *testing.T, path string) *pki.Token {
	t.Helper()
	tok, err := NewToken(o.node, wire.JoinRequest{Node: path}, time.Hour)
	must.OK(t, err)
	return tok
}

var gw9 = pki.Identity{Cluster: provision.DefaultName, Role: pki.RoleGateway, ID: "gw-9"}

// keep stores a token in a folder.
func keep(t *testing.T, in Tokens, tok *pki.Token) *pki.Token {
	t.Helper()
	must.OK(t, in.add(tok, time.Now()))
	return tok
}

// ask returns Enrol's verdict on a request that package wire would let through.
func (o *office) ask(tok *pki.Token, change func(*wire.EnrolRequest)) error {
	key, err := pki.NewTLSKey()
	if err != nil {
		return err
	}
	request, err := pki.Request(tok.Identity, key)
	if err != nil {
		return err
	}
	n := wire.EnrolRequest{Token: tok.Lookup(), Request: request, RecordKey: bytes.Repeat([]byte{7}, 32), Exporter: bytes.Repeat([]byte{8}, 32), LedgerProtocol: fsm.Version}
	n.Proof = tok.Proof(n.Request, n.RecordKey, n.Exporter)
	if change != nil {
		change(&n)
	}
	_, err = o.Enrol(context.Background(), n)
	return err
}

func TestHandlerRefuses(t *testing.T) {
	o := startOffice(t)
	tok, other := o.token(t, "gateway/gw-9"), o.token(t, "gateway/gw-8")
	sign := func(n *wire.EnrolRequest, id pki.Identity) {
		key, _ := pki.NewTLSKey()
		n.Request, _ = pki.Request(id, key)
		n.Proof = tok.Proof(n.Request, n.RecordKey, n.Exporter)
	}
	for _, tt := range []struct {
		name   string
		change func(*wire.EnrolRequest)
		want   string
	}{
		{"a proof for another connection", func(n *wire.EnrolRequest) { n.Exporter = bytes.Repeat([]byte{9}, 32) }, wire.CodeNotAllowed},
		{"another record key", func(n *wire.EnrolRequest) { n.RecordKey = bytes.Repeat([]byte{9}, 32) }, wire.CodeNotAllowed},
		{"a proof of another token", func(n *wire.EnrolRequest) { n.Proof = other.Proof(n.Request, n.RecordKey, n.Exporter) }, wire.CodeNotAllowed},
		{"another token's name", func(n *wire.EnrolRequest) { n.Token = other.Lookup() }, wire.CodeNotAllowed},
		{"a path for a token", func(n *wire.EnrolRequest) { n.Token = "../../../../../etc/passwd0000000" }, wire.CodeNotAllowed},
		{"a token that was never made", func(n *wire.EnrolRequest) { n.Token = strings.Repeat("0", 32) }, wire.CodeNotAllowed},
		{"a request for another name", func(n *wire.EnrolRequest) { sign(n, other.Identity) }, wire.CodeMalformed},
		{"a request for another role", func(n *wire.EnrolRequest) {
			sign(n, pki.Identity{Cluster: tok.Identity.Cluster, Role: pki.RoleServer, ID: "s1"})
		}, wire.CodeMalformed},
		{"a request that is none", func(n *wire.EnrolRequest) {
			n.Request = []byte("x")
			n.Proof = tok.Proof(n.Request, n.RecordKey, n.Exporter)
		}, wire.CodeMalformed},
	} {
		if err := o.ask(tok, tt.change); wire.Code(err) != tt.want {
			t.Errorf("%s: %v, want %s", tt.name, err, tt.want)
		}
	}
	// None of that has spent it.
	if err := o.ask(tok, nil); err != nil {
		t.Errorf("the good request: %v", err)
	}
	if err := o.ask(tok, nil); wire.Code(err) != wire.CodeNotAllowed {
		t.Errorf("the good request again: %v, want %s", err, wire.CodeNotAllowed)
	}
	// Roles whose key is kept elsewhere.
	must.OK(t, os.Remove(filepath.Join(o.node.Config.Issuer.Dir, "querier.key")))
	tq := keep(t, tokensOf(o.node), wardtest.UnknownToken(t, pki.Identity{Cluster: o.Cluster.Name, Role: pki.RoleQuerier, ID: "dr-b"}, "127.0.0.1:1", [32]byte{}))
	must.OK(t, o.loadIssuers())
	if err := o.ask(tq, nil); err == nil || !strings.Contains(err.Error(), "signs for gateway, server, verifier, operator, not for a querier") {
		t.Errorf("a role that is not issued here: %v", err)
	}
}

func TestAnOlderBuildCannotEnrol(t *testing.T) {
	o, released := startOffice(t), func(n *wire.EnrolRequest) { n.LedgerProtocol = 0 }
	tok := o.token(t, "gateway/gw-9")
	must.Contains(t, fmt.Sprint(o.ask(tok, released)), "install the newest statnet on it")
	must.OK(t, o.ask(tok, nil)) // the token is not spent
}

// Of concurrent enrolments with one token, exactly one succeeds.
func TestTokenIsSpentOnce(t *testing.T) {
	o := startOffice(t)
	tok := o.token(t, "gateway/gw-9")
	var wg sync.WaitGroup
	results := make(chan error, 16)
	for range cap(results) {
		wg.Go(func() { results <- o.ask(tok, nil) })
	}
	wg.Wait()
	good := 0
	for range cap(results) {
		if <-results == nil {
			good++
		}
	}
	if good != 1 {
		t.Errorf("%d of %d uses of one token succeeded, want 1", good, cap(results))
	}
}

func TestTokensAreForgotten(t *testing.T) {
	dir, now := filepath.Join(t.TempDir(), "tokens"), time.Now()
	tokens := Tokens(dir)
	used, open := keep(t, tokens, wardtest.UnknownToken(t, gw9, "127.0.0.1:1", [32]byte{})), keep(t, tokens, wardtest.UnknownToken(t, gw9, "127.0.0.1:1", [32]byte{}))
	must.OK(t, tokens.spend(used.Lookup()))
	if err := tokens.add(open, now); err == nil {
		t.Error("one token is kept twice")
	}
	for _, tt := range []struct {
		at          time.Duration
		open, files int
	}{{0, 1, 2}, {2 * time.Hour, 0, 2}, {24 * time.Hour, 0, 2}, {26 * time.Hour, 0, 0}} {
		got, err := tokens.removeExpired(now.Add(tt.at))
		entries, _ := os.ReadDir(dir)
		if err != nil || got != tt.open || len(entries) != tt.files {
			t.Errorf("after %v: %d open, %d files, %v, want %d, %d", tt.at, got, len(entries), err, tt.open, tt.files)
		}
	}
	if info, err := os.Stat(dir); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("folder of secrets: %v, %v, want mode 0700", info.Mode(), err)
	}
}

// TestRenew checks renewal by a running node over the real listeners, and the requests that are
// refused.
func TestRenew(t *testing.T) {
	o := startOffice(t)
	gw := wardtest.Open(t, o.Written, "gw-1")
	gw.Dialer.SetAddress("operator/op-1", gw.Config.Renew.Address)
	renew := func(id pki.Identity) ([]byte, error) {
		request, err := pki.Request(id, gw.Credentials.Key())
		must.OK(t, err)
		return gw.Dialer.Issuer("op-1").Renew(t.Context(), request)
	}
	chain, err := renew(gw.Credentials.Identity)
	must.OK(t, err)
	if err := gw.Credentials.Replace(chain); err != nil {
		t.Error(err)
	}
	for _, id := range []pki.Identity{
		{Cluster: o.Cluster.Name, Role: pki.RoleGateway, ID: "gw-2"}, {Cluster: o.Cluster.Name, Role: pki.RoleVerifier, ID: "v1"},
	} {
		if _, err := renew(id); wire.Code(err) != wire.CodeMalformed {
			t.Errorf("gateway/gw-1 renews %s: %v, want %s", id, err, wire.CodeMalformed)
		}
	}
	o.ahead.Store(int64(101 * 365 * 24 * time.Hour))
	if _, err := renew(gw.Credentials.Identity); wire.Code(err) != wire.CodeInternal {
		t.Errorf("renewed by an issuer that has ended: %v, want %s", err, wire.CodeInternal)
	}
}
