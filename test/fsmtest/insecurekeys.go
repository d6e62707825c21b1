package fsmtest

import (
	"testing"

	"statnet/crypto/zk"
	"statnet/test/must"
	"statnet/test/testkit"
)

// InsecureKeys returns a complete set of insecure proving keys in [testkit.KeyCache], and generates
// them if they are missing.
func InsecureKeys(t testing.TB) (dir string, manifest [32]byte) {
	t.Helper()
	dir = testkit.KeyCache(t)
	manifest, err := zk.Insecure(dir, nil)
	must.OK(t, err)
	return dir, manifest
}
