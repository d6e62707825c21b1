package fsmtest

import (
	"os"
	"testing"

	"statnet/crypto/zk"
	"statnet/test/must"
)

// InsecureKeys locates a complete set of insecure proving keys in $STATNET_ZK_CACHE. Without one
// the test is skipped, except in CI.
func InsecureKeys(t testing.TB) (dir string, manifest [32]byte) {
	t.Helper()
	dir = os.Getenv("STATNET_ZK_CACHE")
	if dir == "" {
		if os.Getenv("CI") == "true" {
			t.Fatal("STATNET_ZK_CACHE is not set")
		}
		t.Skip("STATNET_ZK_CACHE is not set: no keys for proofs")
	}
	manifest, err := zk.Insecure(dir, nil)
	must.OK(t, err)
	return dir, manifest
}
