package testkit

import (
	"os"
	"path/filepath"
	"testing"

	"statnet/test/must"
)

// KeyCache returns the directory in which insecure proving keys of full size stay between runs. It is
// the demo's: $STATNET_ZK_CACHE, or a directory in the user's cache. A short run skips the test.
func KeyCache(t testing.TB) string {
	t.Helper()
	if testing.Short() {
		t.Skip("needs proving keys of full size")
	}
	if dir := os.Getenv("STATNET_ZK_CACHE"); dir != "" {
		return filepath.Clean(dir)
	}
	base, err := os.UserCacheDir()
	must.OK(t, err)
	return filepath.Join(base, "statnet", "proofs", "3")
}
