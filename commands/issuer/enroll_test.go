package issuer

import (
	"bytes"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/roles/operator/issuer"
	"statnet/roles/operator/provision"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
	"statnet/wire"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// office is a cluster in which only the issuer runs.
type office struct {
	*provision.Written
	*issuer.Issuer
	node *node.Node // the issuer's
	log  testkit.Log
}

func startOffice(t *testing.T) *office {
	t.Helper()
	o, _ := openOffice(t)
	testkit.Run(t, o.Run)
	return o
}

// openOffice returns an office whose issuer does not run yet, and its listener for nodes.
func openOffice(t *testing.T) (*office, net.Listener) {
	t.Helper()
	w, nodes, public := wardtest.WithIssuer(t)
	o := &office{Written: w}
	o.node = wardtest.OpenWith(t, w, "op-1", o.log.Logger())
	var err error
	o.Issuer, err = issuer.OpenIssuer(o.node, nodes, public)
	must.OK(t, err)
	t.Cleanup(func() { _ = o.Close() })
	return o, nodes
}

// token is one that the issuer has made for a node, "gateway/gw-9".
func (o *office) token(t *testing.T, path string) *pki.Token {
	t.Helper()
	return o.invite(t, wire.JoinRequest{Node: path})
}

func (o *office) invite(t *testing.T, j wire.JoinRequest) *pki.Token {
	t.Helper()
	tok, err := issuer.NewToken(o.node, j, time.Hour)
	must.OK(t, err)
	return tok
}

// gateway is the node.yaml of gw-1.
func (o *office) gateway(t *testing.T) *config.Node {
	t.Helper()
	return wardtest.Open(t, o.Written, "gw-1").Config
}

var gw9 = pki.Identity{Cluster: provision.DefaultName, Role: pki.RoleGateway, ID: "gw-9"}

// fileOf returns the file in which the issuer has a token until it is spent.
func (o *office) fileOf(tok *pki.Token) string {
	return filepath.Join(o.node.Config.DataDir, "tokens", tok.Lookup())
}

// keep stores a token at the issuer, and voids no other.
func (o *office) keep(t *testing.T, tok *pki.Token) *pki.Token {
	t.Helper()
	must.OK(t, os.MkdirAll(filepath.Dir(o.fileOf(tok)), 0o700))
	testkit.Write(t, o.fileOf(tok), tok.Text())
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
	level.SkipIfQuick(t)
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
		return o.keep(t, wardtest.UnknownToken(t, id, address, root))
	}
	expired := wardtest.UnknownToken(t, gw9, address, root)
	expired.Expires = expired.Expires.Add(-time.Hour - time.Second)
	other := gw9
	other.Cluster = "other.example"
	for _, tt := range []struct {
		name  string
		token *pki.Token
		want  cli.Code
		says  string
	}{
		{"of another issuer", wardtest.UnknownToken(t, gw9, address, root), cli.NotAuthorised, "does not accept this token"},
		{"expired", o.keep(t, expired), cli.NotAuthorised, "does not accept this token"},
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
	if _, err := pki.LoadCredentials(filepath.Join(cfg.DataDir, pki.RenewedFile), cfg.Keys.TLSKeyFile, cfg.Keys.Root); err != nil {
		t.Error(err)
	}
	if _, err := Again(t.Context(), o.token(t, "gateway/gw-9"), cfg); cli.CodeOf(err) != cli.Usage {
		t.Errorf("a token of another node: %v", err)
	}
}

func TestTheSuggestedGrantSuitsTheCluster(t *testing.T) {
	c := &config.Cluster{Cohorts: []config.Cohort{{ID: "all"}, {ID: "af"}}, Policy: []config.Rule{{Purpose: "research", Cohorts: []string{"af"}}}}
	must.Equal(t, grantFlags(c), " --cohort af --purpose research")
	c.Policy = append(c.Policy, config.Rule{Purpose: "clinical"})
	must.Equal(t, grantFlags(c), " --cohort all")
	must.Equal(t, grantFlags(&config.Cluster{}), " --cohort all")
}
