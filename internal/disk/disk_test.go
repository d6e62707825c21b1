package disk

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	bolt "go.etcd.io/bbolt"

	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// fresh opens a new database in a folder of the test.
func fresh(t testing.TB) (db *bolt.DB, path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "x.db")
	db, err := OpenBolt(path, "b")
	must.OK(t, err)
	return db, path
}

func damaged(err error) bool {
	_, ok := errors.AsType[*DamageError](err)
	return ok
}

// build is a database with branch pages, overflow pages, deletions and a small
// inline bucket.
func build(t testing.TB, path string) {
	t.Helper()
	db, err := OpenBolt(path, "big", "small")
	must.OK(t, err)
	for round := range 10 {
		err := db.Update(func(tx *bolt.Tx) error {
			b := tx.Bucket([]byte("big"))
			for i := range 100 {
				k := fmt.Appendf(nil, "key %05d", round*100+i)
				if err := b.Put(k, bytes.Repeat(k, 1+i%30)); err != nil {
					return err
				}
				if i%3 == 0 {
					if err := b.Delete(k); err != nil {
						return err
					}
				}
			}
			if err := b.Put([]byte("long"), make([]byte, 20_000)); err != nil {
				return err
			}
			return tx.Bucket([]byte("small")).Put([]byte("k"), []byte("v"))
		})
		must.OK(t, err)
	}
	must.OK(t, db.Close())
}

// content reads everything, the way a user of the database would.
func content(path string) (string, error) {
	db, err := OpenBolt(path, "big", "small")
	if err != nil {
		return "", err
	}
	var b bytes.Buffer
	err = Guard(path, func() error {
		return db.View(func(tx *bolt.Tx) error {
			return tx.ForEach(func(name []byte, bk *bolt.Bucket) error {
				return bk.ForEach(func(k, v []byte) error {
					_, err := fmt.Fprintf(&b, "%s/%s=%x\n", name, k, v)
					return err
				})
			})
		})
	})
	return b.String(), errors.Join(err, db.Close())
}

func TestGoodFiles(t *testing.T) {
	path := filepath.Join(t.TempDir(), "x.db")
	for range 3 {
		build(t, path)
		_, err := content(path)
		must.OK(t, err)
	}
	testkit.Write(t, path, "")
	if _, err := content(path); err != nil {
		t.Errorf("creation cut short before the first write: %v", err)
	}
}

// TestDamagedFiles harms a file in many places. Each is refused by name, or
// opens and differs at most inside values, which have their owners' checksums.
// Nothing panics and nothing is lost.
func TestDamagedFiles(t *testing.T) {
	level.SkipIfQuick(t)
	dir := t.TempDir()
	good := filepath.Join(dir, "good.db")
	build(t, good)
	data := testkit.Read(t, good)
	want, err := content(good)
	must.OK(t, err)
	page := os.Getpagesize()
	rng := rand.New(rand.NewPCG(1, 2))
	try := func(name string, bad []byte) {
		path := filepath.Join(dir, "bad.db")
		testkit.Write(t, path, bad)
		got, err := content(path)
		if err != nil && !damaged(err) {
			t.Errorf("%s: %v, want a damage error", name, err)
		}
		if err == nil && bytes.Count([]byte(got), []byte("\n")) != bytes.Count([]byte(want), []byte("\n")) {
			t.Errorf("%s: entries were lost without a word", name)
		}
	}
	zero := func(from, to int) []byte {
		bad := bytes.Clone(data)
		clear(bad[from:to])
		return bad
	}
	try("meta 0", zero(0, page))
	try("meta 1", zero(page, 2*page))
	try("both metas", zero(0, 2*page))
	for i := range 60 {
		at := rng.IntN(len(data))
		bad := bytes.Clone(data)
		bad[at] ^= 1 << rng.IntN(8)
		try(fmt.Sprintf("flip %d at %d", i, at), bad)
	}
	for at := 2 * page; at < len(data); at += page * 7 {
		try(fmt.Sprintf("zero page at %d", at), zero(at, min(at+page, len(data))))
		head := bytes.Clone(data)
		for j := range 64 {
			head[at+j] = byte(rng.Uint32())
		}
		try(fmt.Sprintf("random header at %d", at), head)
		try(fmt.Sprintf("cut at %d", at+5), data[:at+5])
	}
	for _, m := range []int{0, page} { // each bit of both meta pages
		for at := m + pageHeader; at < m+pageHeader+metaSum+8; at++ {
			bad := bytes.Clone(data)
			bad[at] ^= 4
			path := filepath.Join(dir, "bad.db")
			testkit.Write(t, path, bad)
			if _, err := OpenBolt(path); !damaged(err) {
				t.Errorf("meta byte %d: %v, want a damage error", at, err)
			}
		}
	}
}

// TestLastWriteCutShort checks that with one meta page broken, bbolt falls back to the previous
// transaction. A caller that allows this finds that transaction complete, and both meta pages are
// intact after the next write.
func TestLastWriteCutShort(t *testing.T) {
	for _, size := range []int{1024, os.Getpagesize()} {
		path := filepath.Join(t.TempDir(), "x.db")
		db, err := bolt.Open(path, 0o600, &bolt.Options{PageSize: size, NoFreelistSync: true})
		must.OK(t, err)
		for i := range 4 {
			err = errors.Join(err, db.Update(func(tx *bolt.Tx) error {
				b, err := tx.CreateBucketIfNotExists([]byte("b"))
				return errors.Join(err, b.Put([]byte{byte(i)}, make([]byte, 100)))
			}))
		}
		must.OK(t, errors.Join(err, db.Close()))
		whole := testkit.Read(t, path)
		newest := 0
		if native.Uint64(whole[size+pageHeader+48:]) > native.Uint64(whole[pageHeader+48:]) {
			newest = size
		}
		for _, tt := range []struct{ at, want int }{{newest, 3}, {size - newest, 4}} {
			cut := bytes.Clone(whole)
			clear(cut[tt.at : tt.at+512])
			testkit.Write(t, path, cut)
			if _, err := OpenBolt(path); !damaged(err) {
				t.Errorf("pages of %d, meta at %d: %v, want a damage error where nothing may be undone", size, tt.at, err)
			}
			db, err := OpenAfterCut(path)
			if err != nil {
				t.Fatalf("pages of %d, meta at %d: %v", size, tt.at, err)
			}
			var keys int
			err = db.Update(func(tx *bolt.Tx) error {
				keys = tx.Bucket([]byte("b")).Stats().KeyN
				return nil
			})
			if err := errors.Join(err, db.Close(), CheckBolt(path, 0)); err != nil || keys != tt.want {
				t.Errorf("pages of %d, meta at %d: %d keys, want %d; %v", size, tt.at, keys, tt.want, err)
			}
		}
		clear(whole[:2*size])
		testkit.Write(t, path, whole)
		if _, err := OpenAfterCut(path); err == nil {
			t.Error("a file without meta pages was opened")
		}
		if err := CheckAfterCut(path, 0); err == nil {
			t.Error("a file without meta pages is said to be good")
		}
	}
}

// TestLostFreePages cuts off pages that hold nothing at the moment: bbolt would
// map and write beyond the end.
func TestLostFreePages(t *testing.T) {
	path := filepath.Join(t.TempDir(), "x.db")
	build(t, path)
	db, err := OpenBolt(path)
	must.OK(t, err)
	err = db.Update(func(tx *bolt.Tx) error { return tx.DeleteBucket([]byte("big")) })
	for range 2 { // the second one reuses the pages the first one freed
		err = errors.Join(err, db.Update(func(tx *bolt.Tx) error { return tx.Bucket([]byte("small")).Put([]byte("k"), []byte("w")) }))
	}
	must.OK(t, errors.Join(err, db.Close()))
	data, page := testkit.Read(t, path), os.Getpagesize()
	used := int(native.Uint64(data[pageHeader+40:])) // high water mark, in pages
	for n := used - 1; n > used-10; n-- {
		testkit.Write(t, path, data[:n*page])
		if _, err := OpenBolt(path); !damaged(err) {
			t.Errorf("cut to %d of %d pages: %v, want a damage error", n, used, err)
		}
	}
}

func TestWriteFile(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "f")
	for _, want := range []string{"first", "second, longer", ""} {
		must.OK(t, WriteFile(path, []byte(want)))
		got, err := os.ReadFile(path)
		info, _ := os.Stat(path)
		if err != nil || string(got) != want || info.Mode().Perm() != 0o600 {
			t.Errorf("file = %q %v, %v, want %q 0600", got, info.Mode(), err, want)
		}
	}
	if err := WriteFile(filepath.Join(dir, "none", "f"), nil); err == nil {
		t.Error("wrote into a directory that is not there")
	}
	left, err := os.ReadDir(dir)
	if err != nil || len(left) != 1 {
		t.Errorf("%d files left, want 1 (%v)", len(left), err)
	}
}

func TestGuard(t *testing.T) {
	err := Guard("x.db", func() error { panic("page 7: bad") })
	if !damaged(err) || err.Error() != "x.db is damaged: page 7: bad" {
		t.Errorf("panic = %v", err)
	}
}

// TestAFileInUseIsNotReadAsDamaged checks that a file in use is reported as locked. Pages that are
// being written would look like damage, and an operator might discard a good file.
func TestAFileInUseIsNotReadAsDamaged(t *testing.T) {
	db, path := fresh(t)
	if err := CheckBolt(path, 0); !errors.Is(err, ErrLocked) {
		t.Errorf("CheckBolt of a file in use = %v, want %v", err, ErrLocked)
	}
	if _, err := OpenBolt(path, "b"); !errors.Is(err, ErrLocked) {
		t.Errorf("second opening = %v, want %v", err, ErrLocked)
	}
	must.OK(t, db.Close())
	if err := CheckBolt(path, 0); err != nil {
		t.Errorf("CheckBolt after close = %v, want nil", err)
	}
}

func TestTogetherOverlapsWritesAndWaitsForAll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lasts := func(d time.Duration, err error) func() error {
			return func() error { time.Sleep(d); return err }
		}
		start := time.Now()
		err := Together(lasts(time.Second, nil), lasts(2*time.Second, os.ErrClosed), lasts(0, os.ErrExist), lasts(3*time.Second, nil))
		must.Is(t, err, os.ErrClosed)
		must.Equal(t, time.Since(start), 3*time.Second)
	})
}

// TestWriteFilesStopsAtAFailure checks that no file appears without those before it in the list, and none
// at all unless every content was written.
func TestWriteFilesStopsAtAFailure(t *testing.T) {
	for second, want := range map[string][]string{
		"b":         {"a", "b", "c", "folder"},
		"folder":    {"a", "folder"}, // cannot be renamed
		"missing/b": {"folder"},      // cannot be written
	} {
		dir := t.TempDir()
		must.OK(t, os.Mkdir(filepath.Join(dir, "folder"), 0o700))
		file := func(name string) File { return File{filepath.Join(dir, name), []byte(name)} }
		err := WriteFiles(file("a"), file(second), file("c"))
		must.Equal(t, err == nil, second == "b")
		entries, err := os.ReadDir(dir)
		must.OK(t, err)
		var got []string
		for _, e := range entries {
			if got = append(got, e.Name()); !e.IsDir() {
				must.Equal(t, string(testkit.Read(t, dir, e.Name())), e.Name())
			}
		}
		must.Equal(t, got, want)
	}
}
