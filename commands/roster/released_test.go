package roster

import (
	"path/filepath"
	"testing"

	"statnet/internal/cli"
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
	by := review{consent: consent{yes: true}, previews: previews(filepath.Join(dir, "previews"))}
	must.OK(t, by.compare("gw-3", request.Fingerprint()))

	request.Patients = []string{"p-0001"}
	must.Equal(t, cli.CodeOf(by.compare("gw-3", request.Fingerprint())), cli.VerificationFailed)
}
