package blob_test

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"statnet/chain/blob"
	"statnet/test/must"
	"statnet/test/testkit"
)

func open(t *testing.T, dir string, quota int64) *blob.Store {
	t.Helper()
	s, err := blob.Open(dir, quota)
	must.OK(t, err)
	return s
}

func offer(s *blob.Store, text string) error { return s.Put(sha256.Sum256([]byte(text)), []byte(text)) }

// put stores a blob that must be taken.
func put(t *testing.T, s *blob.Store, text string) blob.Digest {
	t.Helper()
	must.OK(t, offer(s, text))
	return sha256.Sum256([]byte(text))
}

// file is where a blob is kept under dir.
func file(dir string, d blob.Digest) string {
	return filepath.Join(dir, fmt.Sprintf("%x/%x", d[:1], d[1:]))
}

// name is how errors name a blob: by the first eight bytes of its digest.
func name(d blob.Digest) string { return fmt.Sprintf("get blob %x", d[:8]) }

func TestPutGet(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir, 100)
	data := []byte("a ciphertext")
	d := sha256.Sum256(data)
	if _, err := s.Get(d, 100); !errors.Is(err, blob.ErrNotFound) || !strings.HasPrefix(err.Error(), name(d)+": ") {
		t.Errorf("absent blob: %v, want ErrNotFound with its name", err)
	}
	if err := s.Put(d, append(data, '!')); !errors.Is(err, blob.ErrDigest) {
		t.Errorf("other bytes: %v, want ErrDigest", err)
	}
	for range 2 {
		put(t, s, string(data))
	}
	if got := s.Used(); got != int64(len(data)) {
		t.Errorf("used = %d, want %d: the second copy is free", got, len(data))
	}
	s = open(t, dir, 100)
	if got := s.Used(); got != int64(len(data)) {
		t.Errorf("used after reopening = %d, want %d", got, len(data))
	}
	if got, err := s.Get(d, int64(len(data))); err != nil || !bytes.Equal(got, data) {
		t.Errorf("after reopening: %q, %v", got, err)
	}
	if _, err := s.Get(d, int64(len(data))-1); !errors.Is(err, blob.ErrTooLarge) || !strings.HasPrefix(err.Error(), name(d)+" of 12 bytes") {
		t.Errorf("caller's limit: %v, want ErrTooLarge with its name", err)
	}
	if size, ok := s.Has(d); !ok || size != int64(len(data)) {
		t.Errorf("has = %d, %v", size, ok)
	}
	at := time.UnixMilli(1_795_000_200_000)
	if err := s.Touch(d, at); err != nil || !s.StoredAt(d).Equal(at) {
		t.Errorf("touched at %v: came at %v, %v", at, s.StoredAt(d), err)
	}
	if err := errors.Join(s.Delete(d), s.Delete(d)); err != nil {
		t.Error(err)
	}
	if err := s.Touch(d, at); err == nil || !s.StoredAt(d).IsZero() {
		t.Errorf("touched, and not there: came at %v, %v", s.StoredAt(d), err)
	}
	if size, ok := s.Has(d); ok || size != 0 || s.Used() != 0 {
		t.Errorf("after delete: has %v, %d bytes, used %d", ok, size, s.Used())
	}
}

func TestQuota(t *testing.T) {
	s := open(t, t.TempDir(), 10)
	put(t, s, "123456")
	if err := offer(s, "12345"); !errors.Is(err, blob.ErrFull) {
		t.Errorf("one over the quota: %v, want ErrFull", err)
	}
	if err := offer(s, "1234"); err != nil {
		t.Errorf("exactly the quota: %v", err)
	}
	if err := s.Delete(sha256.Sum256([]byte("1234"))); err != nil || s.Used() != 6 {
		t.Errorf("%v, %d bytes used after one of two was deleted; want 6", err, s.Used())
	}
	if err := offer(s, "1234"); err != nil {
		t.Errorf("in the place of a deleted one: %v", err)
	}
}

// One blob has at most MaxBlob bytes, whatever the quota and the caller allow.
func TestMaxBlob(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir, 1<<40)
	if err := s.Put([32]byte{}, make([]byte, blob.MaxBlob+1)); !errors.Is(err, blob.ErrTooLarge) {
		t.Errorf("put one byte too many: %v, want ErrTooLarge", err)
	}
	if err := s.Put([32]byte{}, make([]byte, blob.MaxBlob)); !errors.Is(err, blob.ErrDigest) {
		t.Errorf("put the most there may be: %v, want its digest to be looked at", err)
	}
	d := put(t, s, "x")
	path := file(dir, d)
	must.OK(t, os.Truncate(path, blob.MaxBlob+1))
	if _, err := s.Get(d, 1<<40); !errors.Is(err, blob.ErrTooLarge) {
		t.Errorf("get one byte too many: %v, want ErrTooLarge", err)
	}
	must.OK(t, os.Truncate(path, blob.MaxBlob))
	if _, err := s.Get(d, 1<<40); !errors.Is(err, blob.ErrDamaged) {
		t.Errorf("get the most there may be: %v, want its digest to be looked at", err)
	}
}

// A blob is stored, listed and deleted whatever its digest begins with, in
// directories that only the owner can read.
func TestAnyDigest(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "blobs")
	s := open(t, dir, 1000)
	todo := map[byte]bool{0: true, 63: true, 64: true, 255: true}
	for i := 0; len(todo) > 0; i++ {
		text := fmt.Appendf(nil, "blob %d", i)
		d := sha256.Sum256(text)
		if !todo[d[0]] {
			continue
		}
		delete(todo, d[0])
		put(t, s, string(text))
		for _, folder := range []string{dir, filepath.Join(dir, fmt.Sprintf("%x", d[:1]))} {
			if info, err := os.Stat(folder); err != nil || info.Mode().Perm() != 0o700 {
				t.Errorf("%s: %v, %v; want mode 0700", folder, info, err)
			}
		}
		if got, err := s.Get(d, 100); err != nil || !bytes.Equal(got, text) {
			t.Errorf("get %x: %q, %v", d[:2], got, err)
		}
		if err := s.Delete(d); err != nil {
			t.Errorf("delete %x: %v", d[:2], err)
		}
	}
}

// TestDamage flips and cuts a stored file: it is never returned, and a good copy
// can be stored again.
func TestDamage(t *testing.T) {
	data := bytes.Repeat([]byte("x"), 1000)
	d := sha256.Sum256(data)
	for name, harm := range map[string]func([]byte) []byte{
		"flip":     func(b []byte) []byte { b[500] ^= 1; return b },
		"truncate": func(b []byte) []byte { return b[:500] },
		"extend":   func(b []byte) []byte { return append(b, 0) },
		"empty":    func([]byte) []byte { return nil },
	} {
		dir, err := filepath.EvalSymlinks(t.TempDir()) // the store names real paths, and on macOS /var is a link
		must.OK(t, err)
		s := open(t, dir, 10000)
		put(t, s, string(data))
		path := file(dir, d)
		testkit.Write(t, path, harm(bytes.Clone(data)))
		got, err := s.Get(d, 10000)
		if !errors.Is(err, blob.ErrDamaged) || got != nil || !strings.Contains(err.Error(), path+": ") || strings.Contains(err.Error(), "%!") {
			t.Errorf("%s: %v, want ErrDamaged that names %s", name, err, path)
		}
		if err := s.Put(d, data); err != nil {
			t.Errorf("%s: store a good copy: %v", name, err)
		}
		if got, err := s.Get(d, 10000); err != nil || !bytes.Equal(got, data) {
			t.Errorf("%s: good copy: %v", name, err)
		}
	}
}

// TestEach checks that every blob is listed, and no other file in the directory is.
func TestEach(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir, 100)
	want := map[blob.Digest]bool{}
	for _, text := range []string{"one", "two", "damaged"} {
		want[put(t, s, text)] = true
	}
	damaged := sha256.Sum256([]byte("damaged"))
	testkit.Write(t, file(dir, damaged), "other")
	if _, err := s.Get(damaged, 100); !errors.Is(err, blob.ErrDamaged) {
		t.Fatal(err) // it has put the file aside
	}
	delete(want, damaged)
	got := map[blob.Digest]bool{}
	if err := s.Each(func(d blob.Digest) error { got[d] = true; return nil }); err != nil || !maps.Equal(got, want) {
		t.Errorf("%v, %v; want %v", got, err, want)
	}
	seen := 0
	err := s.Each(func(d blob.Digest) error {
		seen++
		for other := range want { // a blob deleted during the walk is not an error
			if err := os.RemoveAll(filepath.Join(dir, fmt.Sprintf("%x", other[:1]))); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil || seen != 1 {
		t.Errorf("all deleted at the first of two: %d seen, %v", seen, err)
	}
	put(t, s, "damaged")
	stop := errors.New("stop")
	if err := s.Each(func(blob.Digest) error { return stop }); !errors.Is(err, stop) {
		t.Errorf("%v, want the error of the function", err)
	}
}

// TestFailedWrite checks that a failed write is reported and uses no space.
func TestFailedWrite(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir, 100)
	d := sha256.Sum256([]byte("blob"))
	folder := testkit.Write(t, filepath.Dir(file(dir, d)), "") // where a folder belongs
	if err := s.Put(d, []byte("blob")); err == nil || s.Used() != 0 {
		t.Errorf("%v, %d bytes used; want an error and none", err, s.Used())
	}
	if s, err := blob.Open(folder, 100); err == nil || s != nil {
		t.Errorf("a file was opened as a directory: %v", err)
	}
	must.OK(t, os.RemoveAll(dir))
	if err := s.Put(d, []byte("blob")); !errors.Is(err, fs.ErrNotExist) || s.Used() != 0 {
		t.Errorf("without the directory: %v, %d bytes used; want an error and none", err, s.Used())
	}
}

// TestInTheWay checks that a folder in a file's place causes an error that names it, and changes
// nothing.
func TestInTheWay(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir, 100)
	d := put(t, s, "blob")
	path := file(dir, d)
	must.OK(t, errors.Join(os.WriteFile(path, []byte("glob"), 0o600), os.MkdirAll(path+".damaged/x", 0o700)))
	if _, err := s.Get(d, 100); !errors.Is(err, blob.ErrDamaged) || !errors.Is(err, fs.ErrExist) {
		t.Errorf("a damaged file that cannot be put aside: %v, want ErrDamaged and why", err)
	}
	must.OK(t, errors.Join(os.Remove(path), os.MkdirAll(filepath.Join(path, "x"), 0o700)))
	if _, err := s.Get(d, blob.MaxBlob); err == nil || errors.Is(err, blob.ErrNotFound) || !strings.HasPrefix(err.Error(), name(d)+": ") {
		t.Errorf("a folder was read: %v, want an error that names the blob", err)
	}
	if err := s.Delete(d); err == nil || s.Used() != 4 {
		t.Errorf("a folder was deleted: %v, %d bytes used", err, s.Used())
	}
}

func TestLeftovers(t *testing.T) {
	dir := t.TempDir()
	must.OK(t, os.MkdirAll(filepath.Join(dir, "ab"), 0o700))
	torn := filepath.Join(dir, "ab", ".tmp-123")
	testkit.Write(t, torn, "half")
	if s := open(t, dir, 100); s.Used() != 0 {
		t.Errorf("used = %d, want 0", s.Used())
	}
	if _, err := os.Stat(torn); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("half written file is still there: %v", err)
	}
}

// TestLink checks that the directory may be a symbolic link, for example to a larger disk.
func TestLink(t *testing.T) {
	dir := t.TempDir()
	link := filepath.Join(dir, "link")
	must.OK(t, errors.Join(os.Mkdir(filepath.Join(dir, "disk"), 0o700), os.Symlink("disk", link)))
	put(t, open(t, link, 100), "blob")
	s, seen := open(t, link, 100), 0
	if err := s.Each(func(blob.Digest) error { seen++; return nil }); err != nil || seen != 1 || s.Used() != 4 {
		t.Errorf("%d blobs, %d bytes used, %v; want 1, 4", seen, s.Used(), err)
	}
}

func TestConcurrentPut(t *testing.T) {
	s := open(t, t.TempDir(), 1<<20)
	data := bytes.Repeat([]byte("y"), 1000)
	d := sha256.Sum256(data)
	var wg sync.WaitGroup
	for range 16 {
		wg.Go(func() {
			if err := s.Put(d, data); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	if s.Used() != 1000 {
		t.Errorf("used = %d after 16 writers of one blob, want 1000", s.Used())
	}
}

// TestQuotaCountsWhatIsStoredElsewhere.
func TestQuotaCountsWhatIsStoredElsewhere(t *testing.T) {
	s := open(t, t.TempDir(), 10)
	other := int64(0)
	s.CountExternal(func() int64 { return other })
	if err := errors.Join(offer(s, "1234"), s.CheckQuota(6)); err != nil {
		t.Errorf("exactly the quota: %v", err)
	}
	if err := s.CheckQuota(7); !errors.Is(err, blob.ErrFull) {
		t.Errorf("one over the quota: %v, want ErrFull", err)
	}
	other = 6
	if err := offer(s, "5"); !errors.Is(err, blob.ErrFull) {
		t.Errorf("a blob beside what is stored elsewhere: %v, want ErrFull", err)
	}
}
