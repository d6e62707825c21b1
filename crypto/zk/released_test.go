package zk

import (
	"crypto/sha256"
	"path/filepath"
	"testing"

	"statnet/test/must"
	"statnet/test/released"
	"statnet/test/testkit"
)

// TestReleasedLagrangePointsCheckTheirKey loads toy keys that the code of d0e2723e wrote. Loading checks
// the proving key against the points in keyshare.lagrange, and makes one proof.
func TestReleasedLagrangePointsCheckTheirKey(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles every circuit in toy size")
	}
	dir := filepath.Join(released.Unpack(t, "../../testdata/released-d0e2723e.tar.gz"), "toy-keys")
	text := testkit.Read(t, dir, manifestName)
	_, err := load(dir, sha256.Sum256(text), legacyToy, toyPins(t, legacyToy), Options{Prove: []Circuit{KeyShare}})
	must.OK(t, err)

	testkit.Write(t, filepath.Join(dir, "keyshare.lagrange"), "")
	_, err = load(dir, sha256.Sum256(text), legacyToy, toyPins(t, legacyToy), Options{Prove: []Circuit{KeyShare}})
	must.Is(t, err, ErrKeys)
}
