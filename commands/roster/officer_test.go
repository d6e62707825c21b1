package roster

import (
	"encoding/json"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"testing"

	"statnet/chain/fsm"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/wardtest"
)

// signedBy proposes a change in a new file and has each signer approve it. It returns the file and
// the last outcome.
func signedBy(t *testing.T, l *fsmtest.Ledger, change func(*fsm.State) (body, error), signers ...string) (string, *Outcome) {
	t.Helper()
	op, file := ledgerIn(l, "operator/op-1"), filepath.Join(t.TempDir(), "change.json")
	out, err := propose(t.Context(), op, file, change)
	must.OK(t, err)
	for _, signer := range signers {
		out, err = approveFile(t.Context(), op, file, review{consent: consent{fsmtest.Signer(signer), true, io.Discard}}, nil)
		must.OK(t, err)
	}
	return file, out
}

// revokeOfficer revokes an officer's key with the signatures of both operators and the other officers.
func revokeOfficer(t *testing.T, l *fsmtest.Ledger, officer string, others ...string) {
	t.Helper()
	_, out := signedBy(t, l, leaves(officer), append(others, "operator/op-1", "operator/op-2")...)
	must.Equal(t, out.Leaf != nil, true)
}

func wantPhrases(t *testing.T, text string, phrases ...string) {
	t.Helper()
	for _, want := range phrases {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing from:\n%s", want, text)
		}
	}
}

// wantReport checks the exit code and the text with which a command ends.
func wantReport(t *testing.T, err error, code cli.Code, phrases ...string) {
	t.Helper()
	var text strings.Builder
	must.Equal(t, cli.Report(&text, err), code)
	wantPhrases(t, text.String(), phrases...)
}

func TestARevocationSaysWhoMustSign(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{})
	op := ledgerIn(l, "operator/op-1")
	file, out := signedBy(t, l, leaves("officer/dpo-1"))
	signers := []string{"2 of officer/dpo-2, officer/dpo-3, on an operator's machine", "2 of operator/op-1, operator/op-2"}
	wantPhrases(t, strings.Join(out.rows().Notes, "\n"), signers...)

	var shown strings.Builder
	_, err := approveFile(t.Context(), op, file, review{consent: consent{op.key, false, &shown}}, nil)
	must.Is(t, err, errNotSigned)
	wantPhrases(t, shown.String(), append(signers, "- officer/dpo-1: the present key is REVOKED", "afterwards a policy needs 2 of officer/dpo-2, officer/dpo-3")...)

	_, err = approveFile(t.Context(), op, file, review{consent: consent{fsmtest.Signer("officer/dpo-1"), true, io.Discard}}, nil)
	wantReport(t, err, cli.NotAuthorised, "officer/dpo-1 may not sign this change")
}

func TestAnOfficersKeyIsReplaced(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Approvals: 1})
	op, keyFile := ledgerIn(l, "operator/op-1"), filepath.Join(t.TempDir(), "keys", "new.key")
	key, err := generateOfficerKey(keyFile)
	must.OK(t, err)
	file, out := signedBy(t, l, MemberChange{Remove: []string{"officer/dpo-1"}, Add: []string{"officer/dpo-1=" + key.Key}}.body)
	wantPhrases(t, strings.Join(out.Changes, "\n"), "REVOKED", "+ officer/dpo-1 signs policies with record key "+key.Key)
	_, err = approveFile(t.Context(), op, file, review{consent: consent{op.key, true, io.Discard}}, []string{officerKey(t, "officer/dpo-2")})
	must.OK(t, err)
	must.Equal(t, rosterOf(l.State).Officers[0], Member{Path: "officer/dpo-1", Key: key.Key})

	file, _ = signedBy(t, l, PolicyChange{Document: []byte(newPolicy)}.body)
	_, err = approveFile(t.Context(), op, file, review{consent: consent{fsmtest.Signer("officer/dpo-1"), true, io.Discard}}, nil)
	wantReport(t, err, cli.NotAuthorised, "this key of officer/dpo-1 is revoked")
	signer, err := pki.LoadRecordKey(keyFile, "officer/dpo-1")
	must.OK(t, err)
	_, err = approveFile(t.Context(), op, file, review{consent: consent{signer, true, io.Discard}}, nil)
	must.OK(t, err)
	must.Equal(t, l.State.Policy().Seq, 1)
}

func TestAProposalLosesTheSignatureOfARevokedKey(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{})
	op := ledgerIn(l, "operator/op-1")
	file, _ := signedBy(t, l, PolicyChange{Document: []byte(newPolicy)}.body, "officer/dpo-1")
	revokeOfficer(t, l, "officer/dpo-1", "officer/dpo-2", "officer/dpo-3")

	out, err := approveFile(t.Context(), op, file, review{consent: consent{fsmtest.Signer("officer/dpo-2"), true, io.Discard}}, nil)
	must.OK(t, err)
	must.Equal(t, out.Approvals, []string{"officer/dpo-2"})
	must.Equal(t, l.State.Policy().Seq, 0)
	wantPhrases(t, strings.Join(out.Changes, "\n"), "that signature no longer counts")
	_, err = approveFile(t.Context(), op, file, review{consent: consent{fsmtest.Signer("officer/dpo-3"), true, io.Discard}}, nil)
	must.OK(t, err)
	must.Equal(t, l.State.Policy().Seq, 1)
}

func TestTooFewOfficersAreToldWhatToDo(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{})
	revokeOfficer(t, l, "officer/dpo-1", "officer/dpo-2", "officer/dpo-3")
	wantPhrases(t, strings.Join(made(t, l, leaves("officer/dpo-2")).changes(l.State), "\n"), "afterwards NO POLICY CAN BE SIGNED")
	revokeOfficer(t, l, "officer/dpo-2", "officer/dpo-3")

	roster := rosterOf(l.State)
	must.Equal(t, roster.Officers, []Member{{Path: "officer/dpo-3", Key: keyOf("officer/dpo-3")}})
	wantPhrases(t, fmt.Sprint(roster.rows()), keyOf("officer/dpo-3"), "a policy needs 2 officers, and only officer/dpo-3 can sign")
	_, err := buildChange(l.State, PolicyChange{Document: []byte(newPolicy)}.body)
	wantReport(t, err, cli.Refused, "add an officer first")
	_, err = buildChange(l.State, leaves("officer/dpo-3"))
	wantReport(t, err, cli.Refused, "statnet init --after")
}

func TestARevocationNeedsTheUpgrade(t *testing.T) {
	_, err := buildChange(fsmtest.New(t, fsmtest.Options{Protocol: 6}).State, leaves("officer/dpo-1"))
	wantReport(t, err, cli.Refused, "needs protocol version 7, the ledger has 6; update every node first")
}

func TestKeygenNeverOverwritesAKey(t *testing.T) {
	file := filepath.Join(t.TempDir(), "keys", "dpo.key")
	stdout, _, err := wardtest.Type(t.Context(), policyCommand(), "keygen", file, "--output", "json")
	must.OK(t, err)
	var printed OfficerKey
	must.OK(t, json.Unmarshal([]byte(stdout), &printed))
	_, _, err = wardtest.Type(t.Context(), policyCommand(), "keygen", file)
	wantReport(t, err, cli.Usage, "exists")
	key, err := pki.LoadRecordKey(file, "officer/dpo-1")
	must.OK(t, err)
	must.Equal(t, printed, OfficerKey{Schema: "statnet.officer_key.v1", File: file, Key: key.PublicHex()})
}
