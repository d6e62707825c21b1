package issuer

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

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

// statnet runs a command line with something on standard input.
func statnet(t *testing.T, in string, args ...string) (stdout, stderr string, err error) {
	all := Commands()
	cmd := all[slices.IndexFunc(all, func(c *cobra.Command) bool { return c.Name() == args[0] })]
	cmd.SetIn(strings.NewReader(in))
	return wardtest.Type(t.Context(), cmd, args[1:]...)
}

// TestTokenToNode checks that the output of `token create` is all that `enroll` needs.
func TestTokenToNode(t *testing.T) {
	o := startOffice(t)
	operator := wardtest.File(o.Written, "op-1")
	token, said, err := statnet(t, "", "token", "create", "--id", "gw-9", "--config", operator)
	if err != nil || strings.Count(token, "\n") != 1 || !strings.HasPrefix(said, "gateway/gw-9 may use it once, until ") {
		t.Fatalf("token create = %q, %q, %v", token, said, err)
	}
	dir := filepath.Join(t.TempDir(), "gw-9")
	out, _, err := statnet(t, token, "enroll", "-", "--dir", dir)
	must.OK(t, err)
	for _, want := range []string{"gateway/gw-9", "\n  sudo statnet roster approve gw-9 --fingerprint " + o.waits(t)[0].Fingerprint() + " --yes\n", "\nthen admit its patients"} {
		if !strings.Contains(out, want) {
			t.Errorf("enroll lacks %q:\n%s", want, out)
		}
	}

	// Again, for a node that is listed, from another machine's point of view.
	out, _, err = statnet(t, "", "token", "create", "--id", "gw-1", "--output", "json", "--config", operator)
	var got struct{ Schema, Token, Node, Issuer string }
	must.OK(t, errors.Join(err, json.Unmarshal([]byte(out), &got)))
	if got.Schema != "statnet.token.v1" || got.Node != "gateway/gw-1" || got.Issuer != o.node.Config.Issuer.EnrolListen {
		t.Errorf("token = %+v", got)
	}
	if _, _, err := statnet(t, "", "enroll", got.Token, "--again"); cli.CodeOf(err) != cli.Usage || !strings.Contains(err.Error(), "--config: required with --again") {
		t.Errorf("--again without --config: %v", err)
	}
	out, _, err = statnet(t, "", "enroll", got.Token, "--again", "--config", o.Of(config.RoleGateway)[0].File)
	if err != nil || !strings.Contains(out, "gateway/gw-1") || strings.Contains(out, "roster propose") {
		t.Errorf("enroll --again = %s, %v", out, err)
	}
}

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
		tok, err := newToken(o.node, wire.JoinRequest{Node: tt.role + "/" + tt.id}, tt.life)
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

// TestEnrollChecksItsFlags checks that invalid flags fail before the issuer is contacted.
func TestEnrollChecksItsFlags(t *testing.T) {
	token := func(role, id string) string {
		return unknown(t, pki.Identity{Cluster: "ward.example", Role: role, ID: id}, "127.0.0.1:1", [32]byte{}).Text()
	}
	secret := token("gateway", "gw-9")
	for _, tt := range []struct {
		args []string
		want string
	}{
		{[]string{"-"}, "TOKEN -: nothing on standard input"},
		{[]string{secret[:len(secret)-1]}, "TOKEN: "},
		{[]string{token("server", "s4"), "--raft-listen", "a:1"}, "a server at --listen"},
		{[]string{token("server", "s4"), "--listen", "a,id=s9:1"}, "the host must be a DNS name"},
		{[]string{token("verifier", "v9"), "--listen", "a:1", "--raft-listen", "a:2,id=v8"}, `--raft-listen "a:2,id=v8": port`},
		{[]string{token("verifier", "v9"), "--listen", "a:1"}, "one needs the other"},
		{[]string{secret, "--raft-listen", "a:1"}, "only a verifier listens"},
		{[]string{secret, "--again", "--config", "absent.yaml"}, "absent.yaml"},
		{[]string{secret, "--output", "xml"}, "--output xml"},
	} {
		_, _, err := statnet(t, "", append([]string{"enroll"}, tt.args...)...)
		if cli.CodeOf(err) != cli.Usage || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("enroll %v: %v, want exit code 2 with %q", tt.args[1:], err, tt.want)
		}
		if strings.Contains(err.Error(), secret[:len(secret)-1]) {
			t.Errorf("the error repeats the token: %v", err)
		}
	}
}

// TestIssuerCommandNeedsAnIssuer checks the errors for a missing issuer section and for busy ports.
func TestIssuerCommandNeedsAnIssuer(t *testing.T) {
	taken := testkit.Listen(t).Addr().String()
	for _, tt := range []struct {
		command string
		issuer  bool
		want    string
	}{
		{"issuer", false, "issuer: missing"},
		{"token create --id gw-9", false, "issuer: missing"},
		{"issuer", true, "issuer.listen: listen tcp " + taken},
	} {
		w := wardtest.Small(t, provision.Spec{Issuer: tt.issuer, Adjust: func(_ *config.Cluster, all map[string]*config.Node) {
			if tt.issuer {
				all["operator/op-1"].Issuer.Listen = taken
			}
		}})
		if _, _, err := statnet(t, "", append(strings.Fields(tt.command), "--config", w.Of(config.RoleOperator)[0].File)...); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s with an issuer %t: %v, want %q", tt.command, tt.issuer, err, tt.want)
		}
	}
}

// TestFiguresOfTheIssuer checks the metric for the expiry of each issuing certificate.
func TestFiguresOfTheIssuer(t *testing.T) {
	o := startOffice(t)
	s, err := o.status(t.Context())
	if err != nil || s.Path != "operator/op-1" || s.Health != "ok" || s.LedgerSize != 1 || s.Detail["issuer"] != "signs for gateway, server, verifier, querier, operator" {
		t.Errorf("status = %+v, %v", s, err)
	}
	got := map[string]float64{}
	for _, m := range o.metrics() {
		got[m.Name+" "+m.Of] = m.Value
	}
	if ends := time.Unix(int64(got["issuer_expires_seconds gateway"]), 0); len(got) != 6 || got["ledger_size "] != 1 || !ends.After(time.Now()) {
		t.Errorf("figures = %v", got)
	}
}

// TestFailedStartClosesItsListeners checks that the ports are free for the next attempt.
func TestFailedStartClosesItsListeners(t *testing.T) {
	o := startOffice(t)
	n := wardtest.Open(t, o.Written, "op-1")
	fails := func(want string) {
		t.Helper()
		nodes, public := testkit.Listen(t), testkit.Listen(t)
		if _, err := OpenIssuer(n, nodes, public); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("OpenIssuer = %v, want %q", err, want)
		}
		for _, lis := range []net.Listener{nodes, public} {
			if err := lis.Close(); !errors.Is(err, net.ErrClosed) {
				t.Errorf("%s still listens: %v", lis.Addr(), err)
			}
		}
	}
	fails("in use by another process") // one of the same node runs
	n.Config.Issuer.Dir = t.TempDir()
	fails("no ROLE.key in it")
	n.Config.Issuer.Dir = o.node.Config.Issuer.Dir
	n.Config.Keys.Root = n.Config.File // not a certificate
	fails("root")
	n.Config.Keys.Root = filepath.Join(t.TempDir(), "root.pem")
	fails("root.pem: no such file")
}

// TestCloseReleasesTheLedger checks that the issuer can be restarted at once.
func TestCloseReleasesTheLedger(t *testing.T) {
	n := wardtest.Open(t, wardtest.Small(t, provision.Spec{Issuer: true}).Written, "op-1")
	for range 2 {
		nodes, public := testkit.Listen(t), testkit.Listen(t)
		i, err := OpenIssuer(n, nodes, public)
		must.OK(t, errors.Join(err, nodes.Close(), public.Close()))
		if err := i.Close(); err != nil {
			t.Errorf("Close = %v", err)
		}
	}
}

// TestAgainNeedsTheKeysOfTheNode also checks that no token is spent without the keys.
func TestAgainNeedsTheKeysOfTheNode(t *testing.T) {
	o := startOffice(t)
	tok := o.token(t, "gateway/gw-1")
	for _, name := range []string{"node.key", "record.key"} {
		cfg := o.gateway(t)
		absent := filepath.Join(t.TempDir(), name)
		if name == "node.key" {
			cfg.Keys.TLSKeyFile = absent
		} else {
			cfg.Keys.RecordKeyFile = absent
		}
		if _, err := Again(t.Context(), tok, cfg); !errors.Is(err, os.ErrNotExist) || cli.CodeOf(err) == cli.VerificationFailed { // fails before contacting the issuer
			t.Errorf("without %s: %v, want %v", name, err, os.ErrNotExist)
		}
	}
	if _, err := tokensOf(o.node).readUnused(tok.Lookup()); err != nil {
		t.Errorf("the token is spent: %v", err)
	}
}

// liar alters the issuer's response and authenticates it, which it can because it knows the token.
type liar struct {
	*Issuer
	token  *pki.Token
	change func(*wire.Enrolled)
}

func (l *liar) Enrol(ctx context.Context, n wire.EnrolRequest) (wire.Enrolled, error) {
	e, err := l.Issuer.Enrol(ctx, n)
	l.change(&e)
	e.Seal = l.token.Seal(n.Exporter, e.Parts()...)
	return e, err
}

// TestAnswersThatDoNotFit checks that the new node stores nothing from an invalid response.
func TestAnswersThatDoNotFit(t *testing.T) {
	o := startOffice(t)
	root := testkit.Read(t, o.node.Config.Keys.Root)
	l := &liar{Issuer: o.Issuer}
	server, err := wire.NewEnrolServer(o.node.Credentials, root, o.node.Log, l)
	must.OK(t, err)
	lis := testkit.Listen(t)
	wardtest.Serve(t, server, lis)
	o.node.Config.Issuer.EnrolListen = lis.Addr().String()
	other := func(e *wire.Enrolled) { // a certificate for another name
		key, _ := pki.NewTLSKey()
		e.Certificate, _ = o.issuers[pki.RoleGateway].Issue(pki.Identity{Cluster: o.Cluster.Name, Role: pki.RoleGateway, ID: "gw-8"}, key.Public(), time.Now())
	}
	for name, change := range map[string]func(*wire.Enrolled){
		"another's certificate":  other,
		"no certificate":         func(e *wire.Enrolled) { e.Certificate = []byte("x") },
		"a cluster.yaml of junk": func(e *wire.Enrolled) { e.Cluster = []byte("x") },
		"another ledger":         func(e *wire.Enrolled) { e.Genesis = []byte("x") },
	} {
		l.token, l.change = o.token(t, "gateway/gw-9"), change
		if _, err := enrol(t, Request{Token: l.token}); cli.CodeOf(err) != cli.VerificationFailed {
			t.Errorf("%s: %v, want exit code 5", name, err)
		}
	}
	cfg := o.gateway(t)
	l.token, l.change = o.token(t, "gateway/gw-1"), other
	if _, err := Again(t.Context(), l.token, cfg); cli.CodeOf(err) != cli.VerificationFailed {
		t.Errorf("another's certificate for a node that was away: %v, want exit code 5", err)
	}
	if _, err := os.Stat(filepath.Join(cfg.DataDir, node.RenewedFile)); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("it is kept: %v", err)
	}
}

// TestDirectoryOfANewNode checks that existing keys are never overwritten.
func TestDirectoryOfANewNode(t *testing.T) {
	o := startOffice(t)
	tok, dir := o.token(t, "gateway/gw-9"), t.TempDir()
	file := filepath.Join(dir, "file")
	testkit.Write(t, file, "")
	for _, tt := range []struct{ dir, want string }{{dir, "the directory is not empty"}, {filepath.Join(file, "x"), "write " + file}} {
		if _, err := Enroll(t.Context(), Request{Token: tok, Dir: tt.dir}); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("--dir %s: %v, want %q", tt.dir, err, tt.want)
		}
	}
	if _, err := tokensOf(o.node).readUnused(tok.Lookup()); err != nil {
		t.Errorf("the token is spent: %v", err)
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
	made := func() *pki.Token { return unknown(t, gw9, "127.0.0.1:1", [32]byte{}) }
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
