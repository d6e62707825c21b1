package zk

import (
	"path/filepath"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254"

	"statnet/test/level"
	"statnet/test/must"
)

// TestOnlyTheAuthorSkipsTheChecks uses a key that only the checks refuse, because the prover does
// not use B in G1.
func TestOnlyTheAuthorSkipsTheChecks(t *testing.T) {
	level.SkipIfQuick(t)
	dir, _, pins := toyDir(t, func(_ Circuit, p *KeyPair) {
		p.Proving = cloneProving(p.Proving)
		changeLast(&p.Proving.G1.B, leaveCurve)
	})
	hash := asCeremony(t, dir)
	for _, tt := range []struct {
		name           string
		marked         [32]byte
		author, loader string
		want           error
	}{
		{"the author", hash, "a", "a", nil},
		{"a folder that has moved", hash, "a", "b", ErrKeys},
		{"computers without an id", hash, "", "", ErrKeys},
		{"the author of other keys", [32]byte{1}, "a", "a", ErrKeys},
	} {
		t.Run(tt.name, func(t *testing.T) {
			opt := Options{Prove: []Circuit{KeyShare}, CheckedDir: t.TempDir(), BootID: tt.loader}
			must.OK(t, MarkOwn(opt.CheckedDir, tt.marked, tt.author))
			_, err := load(dir, hash, toyShape, pins, opt)
			must.Is(t, err, tt.want)

			opt.BootID = "c" // skipped checks must not have been recorded as passed
			_, err = load(dir, hash, toyShape, pins, opt)
			must.Is(t, err, ErrKeys)
		})
	}
}

// TestOnlyTheAuthorSkipsTheSelfTest uses a wrong key that is recorded as checked, so that only the
// self-test can refuse it. Release 0.8.0 wrote the same record.
func TestOnlyTheAuthorSkipsTheSelfTest(t *testing.T) {
	level.SkipIfQuick(t)
	dir, _, pins := toyDir(t, func(_ Circuit, p *KeyPair) {
		p.Proving = cloneProving(p.Proving)
		p.Proving.G1.Alpha = bn254.G1Affine{}
	})
	hash := asCeremony(t, dir)
	m, err := readManifest(filepath.Join(dir, manifestName), hash)
	must.OK(t, err)
	e, err := m.entry(KeyShare)
	must.OK(t, err)
	opt := Options{Prove: []Circuit{KeyShare}, CheckedDir: t.TempDir(), BootID: "a"}
	checkedDir(opt.CheckedDir).add(e)
	_, err = load(dir, hash, toyShape, pins, opt)
	must.Is(t, err, ErrKeys)
	must.Contains(t, err.Error(), "self-test")

	must.OK(t, MarkOwn(opt.CheckedDir, hash, "a"))
	_, err = load(dir, hash, toyShape, pins, opt)
	must.OK(t, err)
}

func TestAMarkInTheWorkingDirectoryIsIgnored(t *testing.T) {
	t.Chdir(t.TempDir())
	must.OK(t, MarkOwn(".", [32]byte{1}, "a"))
	must.Equal(t, checkedDir("").isOwn([32]byte{1}, "a"), false)
}
