package proofkeys

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"testing"

	"statnet/test/fsmtest"

	"statnet/chain/record"
	"statnet/crypto/zk"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestOwnKeysComeFirst checks that a node fetches keys only if those in its folder are damaged.
func TestOwnKeysComeFirst(t *testing.T) {
	cache, manifest := fsmtest.InsecureKeys(t)
	giver, fetched := New(Config{Dir: t.TempDir(), Own: cache}), 0
	cfg := Config{Dir: t.TempDir(), Own: cache, Insecure: true, Fetch: func(_ context.Context, digest []byte, _ int64) ([]byte, error) {
		fetched++
		return giver.File(record.Hash(digest))
	}}
	if _, err := New(cfg).Get(t.Context(), manifest); err != nil || fetched > 0 {
		t.Errorf("with intact keys: %v, %d files fetched", err, fetched)
	}
	cfg.Own = t.TempDir()
	testkit.Write(t, filepath.Join(cfg.Own, "manifest.json"), string(testkit.Read(t, cache, "manifest.json")))
	if _, err := New(cfg).Get(t.Context(), manifest); err != nil || fetched == 0 {
		t.Errorf("with missing keys: %v, %d files fetched", err, fetched)
	}
}

// TestKeysAreFetched checks that keys are fetched once, by digest, and again if one was damaged.
// Test keys are refused unless the node accepts them.
func TestKeysAreFetched(t *testing.T) {
	cache, manifest := fsmtest.InsecureKeys(t)
	own, err := zk.Load(cache, manifest, zk.Options{})
	must.OK(t, err)
	giver := New(Config{Dir: t.TempDir(), Own: cache}, own)
	fetched, told := 0, 0
	cfg := Config{Dir: t.TempDir(), Insecure: true, Loaded: func(*zk.Keys) { told++ },
		Fetch: func(_ context.Context, digest []byte, max int64) ([]byte, error) {
			data, err := giver.File(record.Hash(digest))
			if fetched++; int64(len(data)) > max {
				err = errors.New("too large")
			}
			return data, err
		}}
	s := New(cfg)
	for range 2 {
		if k, err := s.Get(t.Context(), manifest); err != nil || k.Manifest() != manifest {
			t.Fatal(err)
		}
	}
	files := 1 + len(zk.Circuits()) // the manifest and a verifying key each
	if fetched != files || told != 1 {
		t.Errorf("%d files fetched, told of keys %d times; want %d and once", fetched, told, files)
	}
	if _, err := New(Config{Dir: cfg.Dir}).Get(t.Context(), manifest); !errors.Is(err, ErrTestKeys) {
		t.Errorf("test keys on a node that does not accept them: %v", err)
	}
	testkit.Write(t, filepath.Join(s.Folder(manifest), "epoch.vk"), "damaged")
	if _, err := New(cfg).Get(t.Context(), manifest); err != nil || fetched != files+1 {
		t.Errorf("with a damaged file: %v, %d files fetched", err, fetched)
	}
	testkit.Write(t, filepath.Join(s.Folder(manifest), "manifest.json"), "damaged")
	if _, err := New(cfg).Get(t.Context(), manifest); err != nil || fetched != 2*files+1 {
		t.Errorf("with a damaged manifest: %v, %d files fetched", err, fetched)
	}
	if _, err := s.Get(t.Context(), record.Hash{1}); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("keys that nobody has: %v", err)
	}
}
