package issuer

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/host"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/wire"
)

// waits returns the pending requests as the operators' commands receive them.
func (o *office) waits(t *testing.T) []wire.JoinRequest {
	t.Helper()
	o.node.Dialer.SetAddress("operator/op-1", o.node.Config.Renew.Address)
	list, err := o.node.Dialer.Issuer("op-1").Waiting(t.Context())
	must.OK(t, err)
	return list
}

// TestATokenReachesTheIssuer creates a token from another folder than the issuer's, as with a
// service, and checks that the node's request is filed with its patients.
func TestATokenReachesTheIssuer(t *testing.T) {
	level.SkipIfQuick(t)
	o := startOffice(t)
	elsewhere := testkit.Copy(t, filepath.Join(o.Dir, "op-1"))
	must.OK(t, os.RemoveAll(filepath.Join(elsewhere, "data")))
	token, said, err := statnet(t, "", "token", "create", "--id", "gw-9", "--patients", "p-0012,p-0011", "--config", filepath.Join(elsewhere, "node.yaml"))
	if err != nil || strings.Contains(said, "no issuer answers") {
		t.Fatalf("token create: %v, said %q", err, said)
	}
	if got := o.waits(t); len(got) != 0 {
		t.Errorf("before anybody has enrolled %+v waits", got)
	}
	dir := filepath.Join(t.TempDir(), "gw-9")
	out, _, err := statnet(t, token, "enroll", "-", "--dir", dir)
	if want := "\n  sudo statnet roster approve gw-9 --fingerprint " + o.waits(t)[0].Fingerprint() + " --yes --officer-key /media/usb/dpo-1.key\n"; err != nil || !strings.Contains(out, want) {
		t.Errorf("enroll = %s, %v, want %q", out, err, want)
	}
	got := o.waits(t)
	if len(got) != 1 || got[0].Node != "gateway/gw-9" || len(got[0].RecordKey) != 32 || !slices.Equal(got[0].Patients, []string{"p-0011", "p-0012"}) {
		t.Errorf("%+v waits", got)
	}
	text, err := os.ReadFile(filepath.Join(dir, "node.yaml"))
	if err != nil || !strings.Contains(string(text), "adds one for each patient: p-0011, p-0012") {
		t.Errorf("node.yaml does not name the patients: %v\n%s", err, text)
	}
	// Signatures are stored for the next signer, one per signer.
	sig := wire.Approval{Path: "operator/op-1", Kid: make([]byte, 8), Sig: make([]byte, 64)}
	for range 2 {
		if err := o.node.Dialer.Issuer("op-1").Sign(t.Context(), "gateway/gw-9", sig); err != nil {
			t.Error(err)
		}
	}
	if got := o.waits(t); len(got) != 1 || len(got[0].Approvals) != 1 {
		t.Errorf("with a signature: %+v", got)
	}
	for _, node := range []string{"gateway/gw-8", "gateway/../../x", "server/s1"} {
		if err := o.node.Dialer.Issuer("op-1").Sign(t.Context(), node, sig); err == nil {
			t.Errorf("a signature for %s is kept", node)
		}
	}
}

// TestAVerifierTakesAnothersPlace checks that the replacing verifier's address comes with the
// token, but only if a majority and a quorum remain without its predecessor.
func TestAVerifierTakesAnothersPlace(t *testing.T) {
	level.SkipIfQuick(t)
	o := startOffice(t)
	_, _, err := statnet(t, "", "token", "create", "--role", "verifier", "--id", "v5", "--replaces", "v1", "--config", filepath.Join(o.Dir, "op-1", "node.yaml"))
	must.Equal(t, cli.CodeOf(err), cli.Usage)
	must.ContainsIf(t, err.Error(), "first add verifiers until there are three", true)

	o, _ = openOffice(t)
	c := o.node.Live()
	c.Verifiers = append(c.Verifiers, config.Verifier{ID: "v2"}, config.Verifier{ID: "v3"}) // a quorum by themselves
	testkit.Run(t, o.Run)
	v1 := o.Cluster.Verifiers[0]
	out, err := enrol(t, Request{Token: o.invite(t, wire.JoinRequest{Node: "verifier/v5", Replaces: "v1"})})
	if err != nil || out.Approve != "sudo statnet roster approve v5 --fingerprint "+o.waits(t)[0].Fingerprint()+" --yes" {
		t.Fatalf("%+v, %v", out, err)
	}
	must.Contains(t, strings.Join(out.rows().Notes, "\n"), "\n  statnet verifier --config "+cli.QuotePath(out.Config))
	if said := strings.Join(out.rows().Notes, "\n"); !strings.Contains(said, "verifier's machine") || strings.Contains(said, "operator") {
		t.Errorf("enroll says %q; want the verifiers asked, as no operator may sign", said)
	}
	cfg, err := config.ReadNode(out.Config)
	if err != nil || cfg.Listen != v1.Address || cfg.RaftListen != v1.Raft {
		t.Errorf("listens at %s and %s, %v; want those of v1", cfg.Listen, cfg.RaftListen, err)
	}
	w := o.waits(t)
	if len(w) != 1 || w[0].Replaces != "v1" || w[0].Address != v1.Address || len(w[0].CosignKey) != 32 || len(w[0].Instance) != 16 {
		t.Errorf("%+v waits", w)
	}
	// The verifier has no address, so enrolment fails and the token stays valid.
	tok := o.token(t, "verifier/v6")
	if _, err := enrol(t, Request{Token: tok}); cli.CodeOf(err) != cli.NotAuthorised || !strings.Contains(err.Error(), "--listen HOST:7100") {
		t.Errorf("without an address: %v", err)
	}
	if _, err := enrol(t, Request{Token: tok, Listen: "127.0.0.1:7100", RaftListen: "127.0.0.1:7200"}); err != nil {
		t.Errorf("with one: %v", err)
	}
}

func TestALocalHostNameIsAWarning(t *testing.T) {
	operator := startOffice(t).Of(config.RoleOperator)[0].File
	token, said, err := statnet(t, "", "token", "create", "--role", "verifier", "--id", "v5", "--host", "v5.local", "--config", operator)
	if err != nil || strings.Count(token, "\n") != 1 || !strings.Contains(said, "warning: v5.local: ") {
		t.Errorf("token create = %q, %q, %v; want a token and a warning", token, said, err)
	}
}

// TestInvitationsThatAreRefused before a token is made.
func TestInvitationsThatAreRefused(t *testing.T) {
	o := startOffice(t)
	operator := []string{"token", "create", "--config", o.Of(config.RoleOperator)[0].File}
	for args, want := range map[string]string{
		"--id gw-9 --patients P1":                    `--patients "P1": must be`,
		"--id gw-9 --patients p-0001":                "--patients p-0001: is assigned to gateway gw-1",
		"--id gw-9 --replaces gw-7":                  "--replaces gw-7: must be another gateway",
		"--id gw-1 --replaces gw-1":                  "--id gw-1: a replacement needs an id that no node has had",
		"--id v5 --replaces v1":                      "add --role verifier",
		"--id gw-9 --host a":                         "only a verifier",
		"--role querier --id x --patients p-1":       "only a gateway has patients",
		"--role querier --id x --replaces dr-a":      "only a gateway, verifier or server",
		"--id s9 --replaces s1":                      "add --role server",
		"--role server --id s9 --replaces server/s1": "must be the id of a server",
		"--role server --id s9 --replaces s1":        "server/s1 cannot be replaced",
		"--role server --id s1 --replaces s2":        "a replacement needs a new --id",
		"--role verifier --id v5 --host a,id=v9":     "must be a DNS name or an IP address",
		"--role verifier --id v5 --replaces v9":      "--replaces v9: must be another verifier",
		"--role server --id s9":                      "takes no further servers",
	} {
		if _, _, err := statnet(t, "", append(slices.Clone(operator), strings.Fields(args)...)...); cli.CodeOf(err) != cli.Usage || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", args, err, want)
		}
	}
}

// TestAgainKeepsTheOwner checks that the service can read a certificate that was fetched with sudo.
func TestAgainKeepsTheOwner(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can give files away")
	}
	o := startOffice(t)
	cfg := o.gateway(t)
	must.OK(t, errors.Join(os.MkdirAll(cfg.DataDir, 0o700), os.Chown(cfg.DataDir, 4711, 4711)))
	_, err := Again(t.Context(), o.token(t, "gateway/gw-1"), cfg)
	must.OK(t, err)
	folder, errFolder := os.Stat(cfg.DataDir)
	made, errMade := os.Stat(filepath.Join(cfg.DataDir, "node.pem"))
	if err := errors.Join(errFolder, errMade); err != nil || host.Owner(made) != host.Owner(folder) {
		t.Errorf("the certificate does not belong to the owner of data_dir: %v", err)
	}
}
