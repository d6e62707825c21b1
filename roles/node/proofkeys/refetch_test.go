package proofkeys

import (
	"bytes"
	"context"
	"crypto/sha256"
	"io/fs"
	"path/filepath"
	"testing"

	"statnet/chain/record"
	"statnet/crypto/zk"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestAVerifierGetsTheProvingKeysOfOthers begins with a folder of its own that has only the manifest.
func TestAVerifierGetsTheProvingKeysOfOthers(t *testing.T) {
	if testing.Short() {
		t.Skip("needs the test keys")
	}
	cache, manifest := fsmtest.InsecureKeys(t)
	peer, own, isAway := New(Config{Dir: t.TempDir(), Own: cache}), t.TempDir(), true
	text := testkit.Read(t, cache, "manifest.json")
	testkit.Write(t, filepath.Join(own, "manifest.json"), text)
	s := New(Config{Dir: t.TempDir(), Own: own, Fetch: func(_ context.Context, digest []byte, _ int64) ([]byte, error) {
		if isAway {
			return nil, fs.ErrClosed
		}
		return peer.File(record.Hash(digest))
	}})
	must.Is(t, s.FetchAll(t.Context(), manifest), fs.ErrClosed)
	isAway = false
	must.OK(t, s.FetchAll(t.Context(), manifest))
	files, err := zk.Files(text, zk.Circuits())
	must.OK(t, err)
	for _, f := range files {
		data, err := s.File(f.SHA256)
		must.OK(t, err)
		must.Equal(t, sha256.Sum256(data), f.SHA256)
	}
	must.OK(t, peer.FetchAll(t.Context(), manifest)) // it has them all, and makes no second copy
	must.Equal(t, exists(peer.Folder(manifest)), false)
}

// TestRejectedKeysAreFetchedOnce gives a gateway with proofs: {ceremony: auto} intact keys of an earlier
// ceremony, which it must reject. Its committer asks again every ten seconds.
func TestRejectedKeysAreFetchedOnce(t *testing.T) {
	if testing.Short() {
		t.Skip("needs the test keys")
	}
	cache, _ := fsmtest.InsecureKeys(t)
	manifest := bytes.Replace(testkit.Read(t, cache, "manifest.json"), []byte(`"insecure-setup"`), []byte(`"ceremony"`), 1)
	files, err := zk.Files(manifest, Proves[record.RoleGateway])
	must.OK(t, err)
	digest, fetched := sha256.Sum256(manifest), 0
	blobs := map[record.Hash][]byte{digest: manifest}
	for _, f := range files {
		blobs[f.SHA256] = testkit.Read(t, filepath.Join(cache, f.Name))
	}
	s := New(Config{Dir: t.TempDir(), Prove: Proves[record.RoleGateway], RequireLagrange: true,
		Fetch: func(_ context.Context, digest []byte, _ int64) ([]byte, error) {
			data, ok := blobs[record.Hash(digest)]
			if !ok {
				return nil, fs.ErrNotExist
			}
			fetched += len(data)
			return data, nil
		}})
	_, err = s.Get(t.Context(), digest)
	must.Is(t, err, zk.ErrKeys)
	fetched = 0
	_, err = s.Get(t.Context(), digest)
	must.Is(t, err, zk.ErrKeys)
	if fetched > 0 {
		t.Errorf("the second attempt fetched and wrote %d MB again, although every file had its digest", fetched/1e6)
	}
}
