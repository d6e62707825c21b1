package zk

import (
	"sync"
	"testing"

	"statnet/test/level"
	"statnet/test/testkit"
)

var full struct {
	once sync.Once
	keys *Keys
	err  error
}

// fullKeys returns keys of full size with all provers. A short run skips the test.
func fullKeys(t testing.TB) *Keys {
	t.Helper()
	dir := testkit.KeyCache(t)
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
	level.SkipUnlessHeavy(t, "loads and uses every key of full size")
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
