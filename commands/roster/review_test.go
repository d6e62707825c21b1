package roster

import (
	"bytes"
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/wire"
)

// terminal is one node's command line, which remembers its previews.
type terminal struct {
	*ledger
	shown bytes.Buffer
}

func terminalOf(t *testing.T, l *fsmtest.Ledger, path string) *terminal {
	m := &terminal{ledger: ledgerIn(l, path)}
	m.previews = previews(filepath.Join(t.TempDir(), "previews"))
	return m
}

func (m *terminal) review(yes bool, fingerprint string) review {
	return review{consent{m.key, yes, &m.shown}, m.previews, fingerprint}
}

// approveName is `roster approve NAME` while j waits at the issuer.
func (m *terminal) approveName(t *testing.T, j *wire.JoinRequest, yes bool, fingerprint string, officerKeys ...string) (*Outcome, error) {
	by := m.review(yes, fingerprint)
	a := &admission{ledger: m.ledger, consent: by.consent, officerKeys: officerKeys, storeApproval: func(_ context.Context, _ string, s Approval) error {
		j.Approvals = append(j.Approvals, s)
		return nil
	}}
	_, id, _ := strings.Cut(j.Node, "/")
	return a.choose(t.Context(), []wire.JoinRequest{*j}, id, by)
}

// TestAnApprovalIsBoundToWhatWasSeen checks that an approval is bound to the previewed proposal or
// to the given fingerprint.
func TestAnApprovalIsBoundToWhatWasSeen(t *testing.T) {
	t.Chdir(t.TempDir())
	l := fsmtest.New(t, fsmtest.Options{Approvals: 1})
	seen := asks("gateway/gw-9", nil)
	op, fresh := terminalOf(t, l, "operator/op-1"), terminalOf(t, l, "operator/op-1")
	if _, err := op.approveName(t, seen, false, ""); cli.CodeOf(err) != cli.Usage || !strings.Contains(op.shown.String(), "fingerprint: "+seen.Fingerprint()) {
		t.Fatalf("the preview shows %q, %v", &op.shown, err)
	}
	for name, change := range map[string]func(*wire.JoinRequest){
		"key":         func(j *wire.JoinRequest) { j.RecordKey[31] ^= 1 },
		"address":     func(j *wire.JoinRequest) { j.Address = "a.example:1" },
		"patients":    func(j *wire.JoinRequest) { j.Patients = []string{"p-0010"} },
		"predecessor": func(j *wire.JoinRequest) { j.Replaces = "gw-1" },
		"role":        func(j *wire.JoinRequest) { j.Node = "operator/gw-9" },
	} {
		changed := asks("gateway/gw-9", func(j *wire.JoinRequest) { j.RecordKey = bytes.Clone(j.RecordKey); change(j) })
		_, afterPreview := op.approveName(t, changed, true, "")
		_, withFlag := fresh.approveName(t, changed, true, seen.Fingerprint())
		if cli.CodeOf(afterPreview) != cli.VerificationFailed || cli.CodeOf(withFlag) != cli.VerificationFailed || l.State.RosterSeq() != 0 {
			t.Fatalf("another %s: %v after a preview, %v with --fingerprint; want exit code 5 and no record", name, afterPreview, withFlag)
		}
	}
	out, err := op.approveName(t, seen, true, "")
	if err != nil || out.Leaf == nil || out.Fingerprint != seen.Fingerprint() {
		t.Fatalf("the request that was shown: %+v, %v", out, err)
	}
	if out, err := op.approveName(t, seen, true, ""); err != nil || !out.Unchanged {
		t.Errorf("the same command again: %+v, %v; want nothing to do", out, err)
	}
	rekeyed := asks("gateway/gw-9", func(j *wire.JoinRequest) { j.RecordKey = config.Hex(fsmtest.Signer("gateway/x").Public()) })
	if _, err := (&admission{ledger: op.ledger}).choose(t.Context(), nil, "gw-9", op.review(true, rekeyed.Fingerprint())); cli.CodeOf(err) != cli.Usage {
		t.Errorf("the fingerprint of a key that neither waits nor is listed: %v, want exit code 2", err)
	}
	if out, err := op.approveName(t, rekeyed, true, ""); err != nil || out.Leaf == nil || !strings.Contains(out.Changes[0], rekeyed.RecordKey.String()) {
		t.Errorf("a later request, with --yes alone: %+v, %v; want it signed and shown", out, err)
	}
	both := []wire.JoinRequest{*asks("querier/x", nil), *asks("operator/x", nil)}
	if _, err := (&admission{ledger: op.ledger}).choose(t.Context(), both, "x", op.review(true, "")); cli.CodeOf(err) != cli.Usage {
		t.Errorf("an id of two requests: %v, want exit code 2", err)
	}
}

// TestAFileIsSignedAsItWasShown checks that the file cannot be exchanged after the preview, and
// that its document cannot differ from its body.
func TestAFileIsSignedAsItWasShown(t *testing.T) {
	t.Chdir(t.TempDir())
	l := fsmtest.New(t, fsmtest.Options{Approvals: 1})
	op := terminalOf(t, l, "operator/op-1")
	write := func(by *ledger, gateway string) {
		t.Helper()
		os.Remove("change.json")
		_, err := propose(t.Context(), by, "change.json", leaves(gateway))
		must.OK(t, err)
	}
	write(op.ledger, "gateway/gw-1")
	if _, err := approveFile(t.Context(), op.ledger, "change.json", op.review(false, ""), nil); cli.CodeOf(err) != cli.Usage {
		t.Fatal(err)
	}
	write(ledgerIn(l, "operator/op-2"), "gateway/gw-2")
	if _, err := approveFile(t.Context(), op.ledger, "change.json", op.review(true, ""), nil); cli.CodeOf(err) != cli.VerificationFailed {
		t.Fatalf("another's file under the previewed name: %v, want exit code 5", err)
	}
	write(op.ledger, "gateway/gw-2")
	if _, err := approveFile(t.Context(), op.ledger, "change.json", op.review(true, ""), nil); err != nil {
		t.Errorf("the signer's own new proposal: %v", err)
	}

	p, err := newProposal(op.origin, made(t, l, PolicyChange{Document: []byte(newPolicy)}.body), nil)
	must.OK(t, err)
	p.Document = strings.Replace(p.Document, "dr-b", "dr-a", 1)
	must.OK(t, p.write("policy.json"))
	if _, err := approveFile(t.Context(), op.ledger, "policy.json", review{consent: consent{fsmtest.Signer("officer/dpo-1"), true, io.Discard}}, nil); cli.CodeOf(err) != cli.Usage {
		t.Errorf("a document that is not the body's: %v, want exit code 2", err)
	}
}

// TestAnAddressIsOnlyAnAddress checks that the address that a new verifier supplies cannot inject
// another id.
func TestAnAddressIsOnlyAnAddress(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Approvals: 1})
	for _, raft := range []string{"v5.example:7200,id=v9", "x,id=v9,raft=v5.example:7200", "a\x1b\rb:7200", "a\nb:7200"} {
		j := asks("verifier/v5", func(j *wire.JoinRequest) {
			j.Address, j.Raft, j.Instance = "v5.example:7100", raft, make([]byte, 16)
			j.Instance[0], j.CosignKey = 5, config.Hex(fsmtest.Signer("verifier/other").Public())
		})
		if b, err := buildChange(l.State, joinChange(*j)); err == nil {
			t.Errorf("to approve v5 with raft %q signs %q", raft, b.changes(l.State)[0])
		}
	}
	if _, err := parseVerifier(join("v5") + ",id=v9"); err == nil {
		t.Error("--add-verifier accepts two ids")
	}
	// A proposal file can hold any address, and the ledger would accept this one.
	b := body{roster: &record.RosterBody{Seq: 1, Kind: record.RosterMembers, Moved: []record.Moved{{Path: "server/s1", Address: "a\x1bc\n\u202e:1"}}}}
	if _, err := sign(l.State, l.State.Origin(), b, nil, fsmtest.Signer("operator/op-1"), new(Outcome)); cli.CodeOf(err) != cli.Usage {
		t.Errorf("an address with control characters: %v, want exit code 2", err)
	}
	if got, want := b.changes(l.State)[0], `becomes a\x1bc\n\u202e:1`; !strings.HasSuffix(got, want) {
		t.Errorf("the preview is %q, want it to end in %q", got, want)
	}
}

// TestThePreviewComparesRosters checks that the preview shows the effect of a change, and not its
// wording.
func TestThePreviewComparesRosters(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Approvals: 1})
	check := func(b body, want string) {
		t.Helper()
		if got := strings.Join(b.changes(l.State), "\n"); !strings.Contains(got, want) {
			t.Errorf("the preview is %q, want %q", got, want)
		}
	}
	check(made(t, l, MemberChange{Remove: []string{"gateway/gw-1"}, Add: []string{"gateway/gw-1=" + keyOf("gateway/gw-1")}}.body), "nothing changes")
	swapped := made(t, l, same.body)
	list := swapped.roster.Verifiers
	list[0], list[1] = list[1], list[0]
	check(swapped, "the order of the verifiers v1 v2 v3 v4 becomes v2 v1 v3 v4")
	removal := made(t, l, MemberChange{Remove: []string{"gateway/gw-1", "querier/dr-a"}}.body)
	l.Must("operator/op-1", removal.payload(l.Approve(record.TypeRoster, removal.value(), "operator/op-1")))
	check(made(t, l, MemberChange{Add: []string{"gateway/gw-1=" + keyOf("gateway/x")}}.body), "the policy gives this id the patients p-0001 p-0002")
	check(made(t, l, MemberChange{Add: []string{"querier/dr-a=" + keyOf("querier/x")}}.body), "the policy has rules for this id")
}

func TestAServerOrVerifierIsNotApprovedUnseen(t *testing.T) {
	t.Chdir(t.TempDir())
	v5 := asks("verifier/v5", func(j *wire.JoinRequest) {
		j.Address, j.Raft, j.Replaces = "v5.example:7100", "v5.example:7200", "v4"
		j.CosignKey, j.Instance = bytes.Repeat([]byte{5}, 32), bytes.Repeat([]byte{5}, 16)
	})
	for signer, j := range map[string]*wire.JoinRequest{"server/s1": replacesS3(), "verifier/v1": v5} {
		m := terminalOf(t, fsmtest.New(t, fsmtest.Options{Approvals: 1}), signer)
		_, err := m.approveName(t, j, true, "")
		must.Equal(t, cli.CodeOf(err), cli.Usage)
		must.Contains(t, err.Error(), "--fingerprint: required")
		must.Equal(t, len(j.Approvals), 0)

		_, err = m.approveName(t, j, false, "")
		must.Is(t, err, errNotSigned)
		for _, absent := range []string{"", "FINGERPRINT"} {
			_, err = m.approveName(t, j, true, absent)
			must.Contains(t, err.Error(), "--fingerprint: required")
		}

		out, err := m.approveName(t, j, true, j.Fingerprint())
		must.OK(t, err)
		must.Equal(t, len(j.Approvals), 1)
		must.Contains(t, strings.Join(out.rows().Notes, "\n"), " --fingerprint FINGERPRINT --yes")
	}
}
