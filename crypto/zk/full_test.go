package zk

import (
	"os"
	"path/filepath"
	"sync"
	"testing"

	"statnet/test/level"
	"statnet/test/must"
)

// cacheDir is where insecure keys of full size stay between runs.
func cacheDir(t testing.TB) string {
	t.Helper()
	if dir := os.Getenv("STATNET_ZK_CACHE"); dir != "" {
		return dir
	}
	base, err := os.UserCacheDir()
	must.OK(t, err)
	return filepath.Join(base, "statnet", "zk")
}

var full struct {
	once sync.Once
	keys *Keys
	err  error
}

// fullKeys returns keys of full size with all provers, or skips the test: they
// cost several seconds of CPU.
func fullKeys(t testing.TB) *Keys {
	t.Helper()
	if testing.Short() || !level.Long {
		t.Skip("full-size proofs need -tags long and no -short")
	}
	dir := cacheDir(t)
	full.once.Do(func() {
		hash, err := Insecure(dir, func(c Circuit, done, total int) { t.Logf("set-up %d of %d %s", done, total, c) })
		if err != nil {
			full.err = err
			return
		}
		full.keys, full.err = Load(dir, hash, Options{Prove: Circuits()})
	})
	if full.err != nil {
		t.Fatal(full.err)
	}
	return full.keys
}

// TestFullSizeProves proves the sample of every circuit in full size.
func TestFullSizeProves(t *testing.T) {
	k := fullKeys(t)
	if !k.Insecure() {
		t.Error("keys of a set-up on one machine are not called insecure")
	}
	for _, c := range Circuits() {
		it := provenSample(t, k, c)
		if err := k.Verify(it.Statement, it.Proof); err != nil || len(it.Proof) != c.Size() {
			t.Errorf("verify %s of %d bytes: %v", c, len(it.Proof), err)
		}
	}
}
