package issuer

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/roles/node/provision"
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
	nodes, public := testkit.Listen(t), testkit.Listen(t)
	o := &office{Written: wardtest.Small(t, provision.Spec{Issuer: true, Adjust: func(_ *config.Cluster, all map[string]*config.Node) {
		for _, n := range all {
			n.Renew.Address = nodes.Addr().String()
		}
		all["operator/op-1"].Issuer.Listen = nodes.Addr().String()
		all["operator/op-1"].Issuer.EnrolListen = public.Addr().String()
	}}).Written}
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
	return o.invite(t, wire.JoinRequest{Node: path})
}

func (o *office) invite(t *testing.T, j wire.JoinRequest) *pki.Token {
	t.Helper()
	tok, err := newToken(o.node, j, time.Hour)
	must.OK(t, err)
	return tok
}

// gateway is the node.yaml of gw-1.
func (o *office) gateway(t *testing.T) *config.Node {
	t.Helper()
	return wardtest.Open(t, o.Written, "gw-1").Config
}

var gw9 = pki.Identity{Cluster: provision.DefaultName, Role: pki.RoleGateway, ID: "gw-9"}

// unknown returns a valid one-hour token that no issuer has stored.
func unknown(t *testing.T, id pki.Identity, address string, root [32]byte) *pki.Token {
	t.Helper()
	tok, err := pki.NewToken(id, address, root, time.Now().Add(time.Hour))
	must.OK(t, err)
	return tok
}

// keep stores a token in a folder.
func keep(t *testing.T, in Tokens, tok *pki.Token) *pki.Token {
	t.Helper()
	must.OK(t, in.add(tok, time.Now()))
	return tok
}

// enrol enrols a node in a new folder, and checks that a failure leaves nothing behind.
func enrol(t *testing.T, r Request) (*Outcome, error) {
	t.Helper()
	r.Dir = filepath.Join(t.TempDir(), "new")
	out, err := Enroll(t.Context(), r)
	if _, left := os.Stat(r.Dir); err != nil && !errors.Is(left, os.ErrNotExist) {
		t.Errorf("a node that fails with %q leaves %s: %v", err, r.Dir, left)
	}
	return out, err
}

func TestEnroll(t *testing.T) {
	o := startOffice(t)
	tok := o.token(t, "gateway/gw-9")
	out, err := enrol(t, Request{Token: tok})
	must.OK(t, err)
	if want := "statnet roster propose --add gateway/gw-9=" + out.RecordKey + " --reason 'new gateway' --out gw-9.json"; out.Propose != want {
		t.Errorf("propose = %q, want %q", out.Propose, want)
	}
	if left := time.Until(out.Expires); left < 29*24*time.Hour || left > 30*24*time.Hour {
		t.Errorf("certificate ends %v, want in 30 days", out.Expires)
	}
	cfg, err := config.ReadNode(out.Config)
	must.OK(t, err)
	if cfg.Renew != (config.Renew{Issuer: "op-1", Address: o.node.Config.Issuer.Listen}) {
		t.Errorf("renew = %+v", cfg.Renew)
	}
	if info, err := os.Stat(out.Dir); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("directory: %v, %v, want mode 0700", info.Mode(), err)
	}
	// The node has a certificate but is not in the roster yet.
	creds, err := pki.LoadCredentials(cfg.Keys.Certificate, cfg.Keys.TLSKeyFile, cfg.Keys.Root)
	must.OK(t, err)
	d := wire.NewDialer(wire.DialerConfig{Credentials: creds, Addresses: map[string]string{"operator/op-1": cfg.Renew.Address}})
	defer d.Close()
	request, err := pki.Request(creds.Identity, creds.Key())
	must.OK(t, err)
	if _, err := d.Issuer("op-1").Renew(t.Context(), request); err == nil {
		t.Error("a new node that no ROSTER names renews")
	}
	if s := o.log.String(); strings.Contains(s, tok.Text()) || !strings.Contains(s, out.RecordKey) {
		t.Errorf("the issuer's log has the token, or lacks the record key:\n%s", s)
	}
	// A second use of the token is refused and logged.
	if _, err := enrol(t, Request{Token: tok}); cli.CodeOf(err) != cli.NotAuthorised {
		t.Errorf("second use of a token: %v, want exit %d", err, cli.NotAuthorised)
	}
	if !strings.Contains(o.log.String(), "used already") {
		t.Errorf("the log does not say why:\n%s", &o.log)
	}
}

// The other roles that may join.
func TestEnrollVerifierAndQuerier(t *testing.T) {
	o := startOffice(t)
	out, err := enrol(t, Request{Token: o.token(t, "verifier/v9"), Listen: "127.0.0.1:7109", RaftListen: "127.0.0.1:7209"})
	must.OK(t, err)
	if !strings.Contains(out.Propose, "--add-verifier id=v9,address=127.0.0.1:7109,raft=127.0.0.1:7209,record_key="+out.RecordKey+",cosign_key=") {
		t.Errorf("propose = %q", out.Propose)
	}
	for _, name := range []string{"cosign.key", "data/instance-id"} {
		if _, err := os.Stat(filepath.Join(out.Dir, name)); err != nil {
			t.Error(err)
		}
	}
	if _, err := enrol(t, Request{Token: o.token(t, "querier/dr-b")}); err != nil {
		t.Error(err)
	}
}

// Invalid tokens are refused.
func TestTokensThatOpenNothing(t *testing.T) {
	o := startOffice(t)
	root, err := o.node.Credentials.RootDigest()
	must.OK(t, err)
	address := o.node.Config.Issuer.EnrolListen
	known := func(id pki.Identity, address string, root [32]byte) *pki.Token {
		return keep(t, tokensOf(o.node), unknown(t, id, address, root))
	}
	expired := unknown(t, gw9, address, root)
	expired.Expires = expired.Expires.Add(-time.Hour - time.Second)
	other := gw9
	other.Cluster = "other.example"
	for _, tt := range []struct {
		name  string
		token *pki.Token
		want  cli.Code
		says  string
	}{
		{"of another issuer", unknown(t, gw9, address, root), cli.NotAuthorised, "does not accept this token"},
		{"expired", keep(t, tokensOf(o.node), expired), cli.NotAuthorised, "does not accept this token"},
		{"under another root", known(gw9, address, [32]byte{1}), cli.VerificationFailed, "did not show the root"},
		{"of another cluster", known(other, address, root), cli.VerificationFailed, "of another cluster"},
		{"with a dead address", known(gw9, testkit.Address(t), root), cli.Unavailable, "refused"},
		{"with the address for nodes", known(gw9, o.node.Config.Issuer.Listen, root), cli.VerificationFailed, "did not show the root"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			_, err := enrol(t, Request{Token: tt.token})
			var e *cli.Error
			if cli.CodeOf(err) != tt.want || !errors.As(err, &e) || !strings.Contains(e.What+e.Cause, tt.says) {
				t.Errorf("exit %d, %v, want %d and %q", cli.CodeOf(err), err, tt.want, tt.says)
			}
		})
	}
	o.ahead.Store(int64(2 * time.Hour))
	if _, err := enrol(t, Request{Token: known(gw9, address, root)}); cli.CodeOf(err) != cli.NotAuthorised {
		t.Errorf("a token whose time is over by the issuer's clock: %v", err)
	}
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
	n := wire.EnrolRequest{Token: tok.Lookup(), Request: request, RecordKey: bytes.Repeat([]byte{7}, 32), Exporter: bytes.Repeat([]byte{8}, 32)}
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
	tq := keep(t, tokensOf(o.node), unknown(t, pki.Identity{Cluster: o.Cluster.Name, Role: pki.RoleQuerier, ID: "dr-b"}, "127.0.0.1:1", [32]byte{}))
	must.OK(t, o.loadIssuers())
	if err := o.ask(tq, nil); err == nil || !strings.Contains(err.Error(), "signs for gateway, server, verifier, operator, not for a querier") {
		t.Errorf("a role that is not issued here: %v", err)
	}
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
	used, open := keep(t, tokens, unknown(t, gw9, "127.0.0.1:1", [32]byte{})), keep(t, tokens, unknown(t, gw9, "127.0.0.1:1", [32]byte{}))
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
	o.ahead.Store(int64(100 * 365 * 24 * time.Hour))
	if _, err := renew(gw.Credentials.Identity); wire.Code(err) != wire.CodeInternal {
		t.Errorf("renewed by an issuer that has ended: %v, want %s", err, wire.CodeInternal)
	}
}

// A node was offline until its certificate expired.
func TestEnrollAgain(t *testing.T) {
	o := startOffice(t)
	cfg := o.gateway(t)
	before := testkit.Read(t, cfg.Keys.Certificate)
	out, err := Again(t.Context(), o.token(t, "gateway/gw-1"), cfg)
	must.OK(t, err)
	after, err := os.ReadFile(cfg.Keys.Certificate)
	if err != nil || !bytes.Equal(before, after) || out.Propose != "" {
		t.Errorf("the given certificate changed, or %v, or a proposal is wanted: %q", err, out.Propose)
	}
	if _, err := pki.LoadCredentials(filepath.Join(cfg.DataDir, node.RenewedFile), cfg.Keys.TLSKeyFile, cfg.Keys.Root); err != nil {
		t.Error(err)
	}
	if _, err := Again(t.Context(), o.token(t, "gateway/gw-9"), cfg); cli.CodeOf(err) != cli.Usage {
		t.Errorf("a token of another node: %v", err)
	}
}
