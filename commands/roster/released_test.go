package roster

import (
	"context"
	"path/filepath"
	"testing"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/roles/node/numbered"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/released"
	"statnet/test/testkit"
	"statnet/wire"
)

// TestReleasedPreviewBindsTheApproval checks that a join request which an operator previewed with
// c37d8ccb can be approved after an update, and that a changed one cannot.
func TestReleasedPreviewBindsTheApproval(t *testing.T) {
	dir := filepath.Join(released.Unpack(t, "../../testdata/released-c37d8ccb-no-proofs.tar.gz"), "op-1/data")
	request, err := wire.ParseJoin(testkit.Read(t, dir, "requests/gateway-gw-3.json"))
	must.OK(t, err)
	must.Equal(t, request.Fingerprint(), "737b5736847fc35e-7f4ec9f3ee02ebea591a8b58") // as the release printed it
	by := review{yes: true, previews: previews(filepath.Join(dir, "previews"))}
	must.OK(t, by.compare("gw-3", request.Fingerprint()))

	request.Patients = []string{"p-0001"}
	must.Equal(t, cli.CodeOf(by.compare("gw-3", request.Fingerprint())), cli.VerificationFailed)
}

// storedCopy is a copy of the ledger that no verifier continues.
type storedCopy struct{ *chain.Merger }

func (storedCopy) Until(context.Context, func(*fsm.State) bool) error { return context.Canceled }

// TestAReleasedDesksProposalIsCompleted opens an admission that one of two officers has signed at the desk of 4ae13a3c. This
// build must show it as that page did, and the second signature must make it a POLICY that the ledger accepts.
func TestAReleasedDesksProposalIsCompleted(t *testing.T) {
	level.SkipIfQuick(t)
	dir := filepath.Join(released.Unpack(t, "../../testdata/released-4ae13a3c-no-proofs.tar.gz"), "cluster")
	cluster, err := config.ReadCluster(filepath.Join(dir, "cluster.yaml"))
	must.OK(t, err)
	genesis := testkit.Read(t, dir, "genesis.cbor")
	stored, err := chain.OpenMerger(filepath.Join(dir, "v1/data/ledger.db"), genesis, cluster)
	must.OK(t, err)
	defer stored.Close()
	origin := record.Origin(cluster.Name, genesis)
	read := func(_ context.Context, use func(ledgerCopy) error) error { return use(storedCopy{stored}) }
	desk := &Desk{ledger: &ledger{origin: origin, read: read}, followed: storedCopy{stored}, folder: filepath.Join(dir, "op-1/data/proposals")}

	_, err = desk.Changes() // which stores it in this build's form
	must.OK(t, err)
	waiting, err := desk.Changes()
	must.OK(t, err)
	must.Equal(t, len(waiting), 1)
	shown := waiting[0]
	must.Equal(t, shown.Fingerprint, "d7e6495da14b2cab761c3ef90191206b")
	must.Equal(t, shown.Patient, "p-0003")
	must.Equal(t, shown.Signed, []string{"officer/dpo-1"})
	must.Equal(t, shown.Needed, 2)
	must.Equal(t, shown.Lines[:2], []string{"+ patient p-0003 is admitted to gateway/gw-1", "+ p-0003 wears strap-8"})

	officer, err := pki.LoadRecordKey(filepath.Join(dir, "officers/dpo-2.key"), "officer/dpo-2")
	must.OK(t, err)
	operator, err := pki.LoadRecordKey(filepath.Join(dir, "op-1/record.key"), "operator/op-1")
	must.OK(t, err)
	shown.loans = nil // no gateway reports
	must.OK(t, desk.Sign(t.Context(), shown, officer))
	signed, err := desk.Changes()
	must.OK(t, err)
	must.Equal(t, signed[0].Stage, Undecided)
	stored.View(func(s *fsm.State) { // the copy is not used again, so its state may run ahead of it
		leaf, err := record.Seal(origin, operator, signed[0].body.payload(signed[0].approvals))
		must.OK(t, err)
		command, err := record.Command(leaf)
		must.OK(t, err)
		_, err = s.Step(s.Size(), command)
		must.OK(t, err)
		must.Equal(t, numbered.WornBy(s.Cluster(), "p-0003"), 8)
	})
}
