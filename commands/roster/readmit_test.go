package roster

import (
	"io"
	"strings"
	"testing"

	"statnet/internal/cli"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/wire"
)

const (
	firstStay = "(admission 1: at gw-3, from the start of the ledger to 2026-11-18T11:10:00Z)"
	taken     = "the pseudonym p-0006 is taken by a former patient " + firstStay
	herPast   = "! p-0006 was admitted before " + firstStay + "; "
)

func afterDischarge(t *testing.T) policyLedger {
	t.Helper()
	w := newPolicyLedger(t, treating)
	w.do(dischargePatient("p-0006", defaultAccess))
	return w
}

func TestAFormerPseudonymNeedsAgain(t *testing.T) {
	w := afterDischarge(t)
	admit := func(patient, doctor string) amendment { return admitPatient(patient, "gw-1", nil, ids(doctor)) }
	_, err := w.try(admit("p-0006", "dr-b"), true)
	wantReport(t, err, cli.Usage, taken)
	_, err = w.try(asReturn(admit("p-0060", "dr-b")), true)
	wantReport(t, err, cli.Usage, `no patient has had the pseudonym "p-0060"`)

	wantLines(t, linesWith("! p-0006 ", w.do(asReturn(admit("p-0006", "dr-b"))).Changes), herPast+"dr-b may query her earlier stays by name")
	wantLines(t, linesWith("! p-0006 ", w.do(admit("p-0006", "dr-a")).Changes),
		"! p-0006 is already admitted, and dr-a dr-b may query all that was recorded of her; another person needs another pseudonym",
		herPast+"dr-a may query her earlier stays by name")
	wantLines(t, linesWith("! p-0006 ", w.do(movePatient("p-0006", "gw-2")).Changes))
}

func TestAGatewayBringsAFormerPatientOnlyWithAgain(t *testing.T) {
	w := afterDischarge(t)
	j := asks("gateway/gw-9", func(j *wire.JoinRequest) { j.Patients = ids("p-0006 p-0010") })
	a := &admission{ledger: ledgerIn(w.Ledger, "operator/op-1"), JoinRequest: *j, consent: consent{fsmtest.Signer("operator/op-1"), true, io.Discard},
		officerKeys: []string{w.key}, doctors: ids("dr-b")}
	_, err := a.run(t.Context())
	wantReport(t, err, cli.Usage, taken)
	must.Equal(t, w.State.IsMember("gateway/gw-9"), false)

	a.isReturn = true
	out, err := a.run(t.Context())
	must.OK(t, err)
	wantLines(t, linesWith("! p-0006 ", out.then.Changes), herPast+"dr-b may query her earlier stays by name")
}

func TestADocumentAdmitsAFormerPatientOnlyWithAgain(t *testing.T) {
	w := afterDischarge(t)
	for _, document := range []string{
		strings.Replace(string(policyText(w.State)), `"p-0001"`, `"p-0001", "p-0006"`, 1),
		newPolicy, // without gateways, which therefore revert to cluster.yaml
	} {
		_, err := buildChange(w.State, PolicyChange{Document: []byte(document)}.body)
		wantReport(t, err, cli.Usage, taken)
		changes := made(t, w.Ledger, PolicyChange{Document: []byte(document), IsReturn: true}.body).changes(w.State)
		must.Equal(t, len(linesWith(herPast, changes)), 1)
	}
}

// TestARosterChangeAdmitsNobody brings back the gateway that has p-0006 in cluster.yaml.
func TestARosterChangeAdmitsNobody(t *testing.T) {
	w := afterDischarge(t)
	for _, change := range []MemberChange{{Remove: ids("gateway/gw-3")}, {Add: ids("gateway/gw-3=" + asks("gateway/new", nil).RecordKey.String())}} {
		signedBy(t, w.Ledger, change.body, "operator/op-1")
		must.Equal(t, patientIDs(w.State.Cluster()), ids("p-0001 p-0002 p-0003 p-0004 p-0005"))
	}
	must.Equal(t, w.State.RosterSeq(), 2)
}
