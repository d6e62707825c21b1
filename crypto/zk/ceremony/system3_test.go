package ceremony

import (
	"maps"
	"path/filepath"
	"testing"

	cs "github.com/consensys/gnark/constraint/bn254"

	"statnet/crypto/zk"
	"statnet/test/level"
	"statnet/test/must"
)

// TestCeremonyOfSystem3 holds a ceremony for two real circuits, with one commitment and with two.
// Load then checks their keys as a prover does, and proves and verifies a sample of each.
func TestCeremonyOfSystem3(t *testing.T) {
	level.SkipUnlessHeavy(t, "holds a ceremony for circuits of full size")
	names := []zk.Circuit{zk.Epoch, zk.KeySwitch}
	circuits := map[zk.Circuit]*cs.R1CS{}
	for _, name := range names {
		ccs, err := zk.Compile(zk.System3, name)
		must.OK(t, err)
		circuits[name] = ccs
	}
	var keyDir string
	set := NewSetting(zk.System3, circuits, func(dir string, transcript Hash, keys map[zk.Circuit]zk.KeyPair) (Hash, error) {
		keyDir, keys = dir, maps.Clone(keys)
		for _, name := range []zk.Circuit{zk.Answer4, zk.Answer16, zk.KeyShare} {
			keys[name] = keys[zk.KeySwitch] // a manifest lists every circuit, but these prove nothing here
		}
		return zk.WriteKeys(dir, zk.System3, Origin, transcript, keys)
	})
	ms, contributors := members(t, "server/s1")
	f := folder{filepath.Join(t.TempDir(), "ceremony"), set, ms}
	_, err := Begin(f.dir, set, "ward.example", contributors, nil)
	must.OK(t, err)
	manifest := f.hold(t)

	k, err := zk.Load(keyDir, manifest, zk.Options{Prove: names, RequireLagrange: true})
	must.OK(t, err)
	must.Equal(t, k.System(), zk.System3)
	must.Equal(t, k.Insecure(), false)

	replayed, err := f.open(t).Verify()
	must.OK(t, err)
	must.Equal(t, replayed, manifest)
}
