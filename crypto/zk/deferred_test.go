package zk

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254"

	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

var deferKeyShare = Options{Prove: []Circuit{KeyShare}, DeferTestKeys: true}

func TestDeferredKeysDoNotDependOnTheirFolder(t *testing.T) {
	level.SkipIfQuick(t)
	dir, hash, pins := toyDir(t, nil)
	k, err := load(dir, hash, toyShape, pins, deferKeyShare)
	must.OK(t, err)
	path := filepath.Join(dir, "keyshare.pk")
	testkit.Write(t, path, testkit.Read(t, path)[1:])
	if _, err := load(dir, hash, toyShape, pins, deferKeyShare); !errors.Is(err, ErrKeys) {
		t.Errorf("start with a damaged file: error %v, want %v", err, ErrKeys)
	}
	must.OK(t, os.RemoveAll(dir))
	for range 2 {
		it := provenSample(t, k, KeyShare)
		must.OK(t, k.Verify(it.Statement, it.Proof))
	}
}

// TestKeysOfACeremonyAreNeverDeferred uses a key whose form is valid.
func TestKeysOfACeremonyAreNeverDeferred(t *testing.T) {
	level.SkipIfQuick(t)
	dir, hash, pins := toyDir(t, func(_ Circuit, p *KeyPair) {
		p.Proving = cloneProving(p.Proving)
		p.Proving.G1.Alpha = bn254.G1Affine{}
	})
	k, err := load(dir, hash, toyShape, pins, deferKeyShare)
	must.OK(t, err)
	st, a := sampleOf(t, KeyShare, toyShape)
	if proof, err := k.prove(t.Context(), st, a); err == nil {
		t.Errorf("a wrong test key returned the proof %x", proof)
	}

	if _, err := load(dir, asCeremony(t, dir), toyShape, pins, deferKeyShare); !errors.Is(err, ErrKeys) {
		t.Errorf("start with a wrong key of a ceremony: error %v, want %v", err, ErrKeys)
	}
}
