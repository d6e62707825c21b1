package roster

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/wire"
)

// asks returns the join request of an enrolled node.
func asks(node string, change func(*wire.JoinRequest)) *wire.JoinRequest {
	j := &wire.JoinRequest{Node: node, RecordKey: config.Hex(fsmtest.Signer(node).Public())}
	if change != nil {
		change(j)
	}
	return j
}

// letIn runs `roster approve NAME` as one signer. The request itself stands in for the issuer.
func letIn(t *testing.T, l *fsmtest.Ledger, signer string, j *wire.JoinRequest, yes bool, officer string) (*Outcome, string, error) {
	t.Helper()
	t.Chdir(t.TempDir())
	var shown bytes.Buffer
	a := &admission{ledger: ledgerIn(l, signer), JoinRequest: *j, consent: consent{fsmtest.Signer(signer), yes, &shown}, officerKeys: strings.Fields(officer),
		storeApproval: func(_ context.Context, node string, s Approval) error {
			j.Approvals = append(j.Approvals, s)
			return nil
		}}
	out, err := a.run(t.Context())
	return out, shown.String(), err
}

func officerKey(t *testing.T, path string) string {
	t.Helper()
	file := filepath.Join(testkit.PrivateDir(t), "dpo.key")
	seed := sha256.Sum256([]byte("statnet test key " + path)) // as fsmtest.Signer derives it
	must.OK(t, pki.WriteKey(file, ed25519.NewKeyFromSeed(seed[:])))
	return file
}

// TestOneApprovalLetsAGatewayIn checks that the gateway's patients join the cohort of all patients
// and no other, and that a preview signs nothing.
func TestOneApprovalLetsAGatewayIn(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Approvals: 1})
	j := asks("gateway/gw-9", func(j *wire.JoinRequest) { j.Patients = []string{"p-0010", "p-0011"} })
	officer := officerKey(t, "officer/dpo-1")
	_, shown, err := letIn(t, l, "operator/op-1", j, false, officer)
	for _, want := range []string{"+ gateway/gw-9 joins: record key ", "+ patient p-0011 is admitted to gateway/gw-9\n", "~ cohort ward-a gains p-0010 p-0011, and then has 8 patients"} {
		if !strings.Contains(shown, want) {
			t.Errorf("shown is %q, want %q", shown, want)
		}
	}
	if cli.CodeOf(err) != cli.Usage || l.State.IsMember("gateway/gw-9") {
		t.Fatalf("without --yes: %v", err)
	}
	out, _, err := letIn(t, l, "operator/op-1", j, true, officer)
	if err != nil || out.Leaf == nil || out.PolicyLeaf == nil || out.File != "" || out.PolicyFile != "" {
		t.Fatalf("%+v, %v", out, err)
	}
	c := l.State.Cluster()
	g, _ := c.Gateway("gw-9")
	ward, _ := c.Cohort("ward-a")
	room, _ := c.Cohort("room-1")
	if !slices.Equal(g.Patients, j.Patients) || len(ward.Patients) != 8 || len(room.Patients) != 2 {
		t.Errorf("gw-9 has %v, ward-a %v, room-1 %v", g.Patients, ward.Patients, room.Patients)
	}
	if left, err := os.ReadDir("."); err != nil || len(left) != 0 {
		t.Errorf("files are left: %v, %v", left, err)
	}
}

// TestPatientsWaitForTheirOfficer checks that, without an officer's key, the gateway joins and the
// assignment of its patients is written as a proposal.
func TestPatientsWaitForTheirOfficer(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Approvals: 1})
	j := asks("gateway/gw-9", func(j *wire.JoinRequest) { j.Patients = []string{"p-0010"} })
	if _, _, err := letIn(t, l, "operator/op-1", j, true, officerKey(t, "gateway/gw-1")); cli.CodeOf(err) != cli.Usage || l.State.IsMember("gateway/gw-9") {
		t.Errorf("with a stranger's key: %v", err)
	}
	out, _, err := letIn(t, l, "operator/op-1", j, true, "")
	if err != nil || !l.State.IsMember("gateway/gw-9") || out.PolicyLeaf != nil || out.PolicyFile != "gw-9-patients.json" {
		t.Fatalf("%+v, %v", out, err)
	}
	_, err = approveFile(t.Context(), ledgerIn(l, "operator/op-1"), "gw-9-patients.json", review{consent: consent{fsmtest.Signer("officer/dpo-1"), true, io.Discard}}, nil)
	must.OK(t, err)
	if g, _ := l.State.Cluster().Gateway("gw-9"); !slices.Equal(g.Patients, j.Patients) {
		t.Errorf("gw-9 has %v", g.Patients)
	}
}

// TestADoctorIsNamedAfterTheApproval approves a gateway without --doctor, and repeats the command with it.
func TestADoctorIsNamedAfterTheApproval(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Approvals: 1})
	key := officerKey(t, "officer/dpo-1")
	out, _, err := letIn(t, l, "operator/op-1", asks("gateway/gw-9", func(j *wire.JoinRequest) { j.Patients = []string{"p-0010", "p-0011"} }), true, key)
	must.OK(t, err)
	if next := strings.Join(out.Next, "\n"); !strings.Contains(next, "no doctor may query p-0010") {
		t.Errorf("next steps %q, want the missing doctor named", next)
	}
	again := func(gateway, doctor string) *Outcome {
		a := &admission{ledger: ledgerIn(l, "operator/op-1"), consent: consent{fsmtest.Signer("operator/op-1"), true, io.Discard}, officerKeys: []string{key}, doctors: []string{doctor}}
		out, err := a.choose(t.Context(), nil, gateway, review{consent: a.consent})
		must.OK(t, err)
		return out
	}
	must.Equal(t, again("gw-9", "dr-b").Unchanged, false)
	must.Equal(t, namedPatients(l.State.Cluster(), "dr-b"), []string{"p-0010", "p-0011"})
	must.Equal(t, again("gw-9", "dr-b").Unchanged, true)

	out = again("gw-9", "dr-a")
	if next := strings.Join(out.Next, "\n"); !out.Unchanged || !strings.Contains(next, "patient admit p-0011 --gateway gw-9 --doctor dr-a") {
		t.Errorf("a second doctor: unchanged %t, next steps %q; want no grant, and the command that makes it", out.Unchanged, next)
	}
}

// TestAGatewayTakesAnothersPlace checks that it inherits patients and server, and that the old one
// is removed.
func TestAGatewayTakesAnothersPlace(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Approvals: 1})
	old, _ := l.State.Cluster().Gateway("gw-2")
	server, patients := old.Server, slices.Clone(old.Patients)
	j := asks("gateway/gw-9", func(j *wire.JoinRequest) { j.Patients, j.Replaces = patients, "gw-2" })
	if out, _, err := letIn(t, l, "operator/op-1", j, true, officerKey(t, "officer/dpo-1")); err != nil || out.PolicyLeaf == nil {
		t.Fatalf("%+v, %v", out, err)
	}
	g, _ := l.State.Cluster().Gateway("gw-9")
	if l.State.IsMember("gateway/gw-2") || !slices.Equal(g.Patients, patients) || g.Server != server {
		t.Errorf("gw-2 is known: %t; gw-9 has %v at %s", l.State.IsMember("gateway/gw-2"), g.Patients, g.Server)
	}
}

// TestVerifiersSignOneRequest has each verifier run the same command. Another roster change
// invalidates the signatures so far.
func TestVerifiersSignOneRequest(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Approvals: 1})
	j := asks("verifier/v5", func(j *wire.JoinRequest) {
		j.Replaces, j.Address, j.Raft, j.Instance = "v2", "v2.example:7100", "v2.example:7200", make([]byte, 16)
		j.Instance[0], j.CosignKey = 5, config.Hex(fsmtest.Signer("verifier/other").Public())
	})
	sign := func(id string, signed int) *Outcome {
		t.Helper()
		out, _, err := letIn(t, l, "verifier/"+id, j, true, "")
		if err != nil || len(out.Approvals) != signed || out.Needed != 3 {
			t.Fatalf("%s signs: %+v, %v; want %d signatures", id, out, err, signed)
		}
		return out
	}
	var refused *cli.Error
	if _, _, err := letIn(t, l, "operator/op-1", j, true, ""); !errors.As(err, &refused) || refused.Code != cli.NotAuthorised || len(j.Approvals) > 0 ||
		!strings.HasPrefix(refused.Next, "the same command on one verifier's machine") {
		t.Fatalf("an operator signs: %#v; want exit code 4, and where to type it", err)
	}
	if shown := (Roster{Waiting: waitingNodes([]wire.JoinRequest{*j})}).rows().Notes; !strings.Contains(shown[len(shown)-1], "verifier's machine") {
		t.Errorf("roster show says %q, want where to approve", shown)
	}
	sign("v1", 1)
	_, _, err := letIn(t, l, "operator/op-1", asks("querier/dr-c", nil), true, "")
	must.OK(t, err)
	sign("v3", 1)
	sign("v4", 2)
	j.Approvals = slices.DeleteFunc(j.Approvals, func(a Approval) bool { return a.Path == "verifier/v1" }) // as the issuer does when v1 signs again
	if out := sign("v1", 3); out.Leaf == nil || !strings.Contains(strings.Join(out.Changes, "\n"), "- verifier/v2 leaves") {
		t.Errorf("the last signature: %+v", out)
	}
}

// TestAFileOrANode checks how the argument of `approve` is interpreted.
func TestAFileOrANode(t *testing.T) {
	t.Chdir(t.TempDir())
	testkit.Write(t, "gw-8", "")
	must.OK(t, os.Mkdir("gw-9", 0o700))
	for arg, want := range map[string]bool{"gw-8": true, "gw-9": false, "gw-7": false, "gateway/gw-7": false, "change.json": true, "/tmp/x.json": true} {
		if got := isFile(arg); got != want {
			t.Errorf("%s is a file: %t, want %t", arg, got, want)
		}
	}
}

// TestWhomARightGivesAway checks the officers' warning about differencing. dr-a has received the
// mean of ward-a, six patients, and may name p-0001.
func TestWhomARightGivesAway(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{})
	l.Keygen()
	propose := func(querier string, patients ...string) []string {
		document := fmt.Sprintf(`version: 1
cohorts:
  - {id: ward-a, patients: [p-0001, p-0002, p-0003, p-0004, p-0005, p-0006]}
policy:
  - {querier: %s, statistics: [mean], signals: [rr], cohorts: [ward-a], patients: [%s], min_cohort: 3, purpose: clinical}
`, querier, strings.Join(patients, ", "))
		b := made(t, l, PolicyChange{Document: []byte(document)}.body)
		return slices.DeleteFunc(b.changes(l.State), func(line string) bool { return !strings.HasPrefix(line, "! DISCLOSES") })
	}
	four := []string{"p-0001", "p-0002", "p-0003", "p-0004"}
	if got := propose("dr-a", four...); len(got) > 0 {
		t.Errorf("before anything was asked: %q", got)
	}
	l.Run(l.QueryRecord())
	for _, tt := range []struct {
		querier  string
		patients []string
		want     string
	}{
		{"dr-a", four[:1], ""}, // as now
		{"dr-a", four[:3], ""}, // three others hide each other
		{"dr-a", four, "! DISCLOSES p-0005 p-0006: dr-a may name p-0002 p-0003 p-0004 from now on, and can subtract them from earlier cohort results"},
		{"dr-b", four, ""}, // has asked nothing, and hears nothing from others
	} {
		if got := strings.Join(propose(tt.querier, tt.patients...), "\n"); got != tt.want {
			t.Errorf("%s may name %v: %q, want %q", tt.querier, tt.patients, got, tt.want)
		}
	}
}
