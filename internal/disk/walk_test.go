package disk

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	bolt "go.etcd.io/bbolt"

	"statnet/test/must"
	"statnet/test/testkit"
)

const testPage = 1024 // bytes

// element is an entry of a page that a test writes.
type element struct {
	key, value string
	bucket     bool
	child      uint64 // of a branch
}

// pageOf is a page as bbolt writes it.
func pageOf(id uint64, flags uint16, overflow uint32, entries ...element) []byte {
	p := make([]byte, int(1+overflow)*testPage)
	native.PutUint64(p, id)
	native.PutUint16(p[8:], flags)
	native.PutUint16(p[10:], uint16(len(entries)))
	native.PutUint32(p[12:], overflow)
	at := pageHeader + len(entries)*elementSize
	for i, x := range entries {
		e := p[pageHeader+i*elementSize:]
		pos := uint32(at - pageHeader - i*elementSize)
		if flags == flagBranch {
			native.PutUint32(e, pos)
			native.PutUint32(e[4:], uint32(len(x.key)))
			native.PutUint64(e[8:], x.child)
		} else {
			if x.bucket {
				native.PutUint32(e, leafBucket)
			}
			native.PutUint32(e[4:], pos)
			native.PutUint32(e[8:], uint32(len(x.key)))
			native.PutUint32(e[12:], uint32(len(x.value)))
		}
		at += copy(p[at:], x.key+x.value)
	}
	return p
}

// rootedAt is the value of a bucket whose tree begins at a page; 0: it follows.
func rootedAt(page uint64, inline []byte) string {
	v := make([]byte, bucketSize)
	native.PutUint64(v, page)
	return string(v) + string(inline)
}

// TestPages walks small trees from page 2, and checks that a page's references are followed only
// while they are plausible.
func TestPages(t *testing.T) {
	leaf := func(id uint64, keys ...string) []byte {
		var all []element
		for _, k := range keys {
			all = append(all, element{key: k})
		}
		return pageOf(id, flagLeaf, 0, all...)
	}
	branch := func(children ...element) []byte { return pageOf(2, flagBranch, 0, children...) }
	bucket := func(value string) []byte {
		return pageOf(2, flagLeaf, 0, element{key: "b", value: value, bucket: true})
	}
	edit := func(p []byte, change func([]byte)) []byte { change(p); return p }
	const room = testPage - pageHeader - elementSize // for key and value of one entry
	full := string(make([]byte, room))
	inline := func(flags uint16) []byte { return pageOf(0, flags, 0, element{key: "k"})[:pageHeader+elementSize+1] }
	chain := func(n int) (pages [][]byte) { // buckets in buckets
		for i := range n {
			pages = append(pages, pageOf(uint64(2+i), flagLeaf, 0, element{key: "b", value: rootedAt(uint64(3+i), nil), bucket: true}))
		}
		return append(pages, leaf(uint64(2+n), "a"))
	}
	for _, tt := range []struct {
		name  string
		pages [][]byte
		good  bool
	}{
		{"keys in order", [][]byte{leaf(2, "a", "b")}, true},
		{"an empty leaf", [][]byte{leaf(2)}, true},
		{"a key twice", [][]byte{leaf(2, "a", "a")}, false},
		{"keys out of order", [][]byte{leaf(2, "b", "a")}, false},
		{"another page", [][]byte{leaf(3, "a")}, false},
		{"a meta page", [][]byte{pageOf(2, flagMeta, 0)}, false},
		{"an entry to the page's end", [][]byte{pageOf(2, flagLeaf, 0, element{key: full})}, true},
		{"a key beyond it", [][]byte{edit(pageOf(2, flagLeaf, 0, element{key: full}), func(p []byte) { native.PutUint32(p[pageHeader+8:], room+1) })}, false},
		{"a value beyond it", [][]byte{edit(pageOf(2, flagLeaf, 0, element{key: full}), func(p []byte) { native.PutUint32(p[pageHeader+12:], 1) })}, false},
		{"a gap before an entry", [][]byte{edit(leaf(2, ""), func(p []byte) { native.PutUint32(p[pageHeader+4:], testPage-pageHeader) })}, false},
		{"a count that hides an entry", [][]byte{edit(leaf(2, "a", "b"), func(p []byte) { native.PutUint16(p[10:], 1) })}, false},
		{"an empty leaf below a branch", [][]byte{branch(element{key: "a", child: 3}), leaf(3)}, false},
		{"a position beyond it", [][]byte{edit(leaf(2, ""), func(p []byte) { native.PutUint32(p[pageHeader+4:], testPage) })}, false},
		{"more entries than fit", [][]byte{edit(leaf(2), func(p []byte) { native.PutUint16(p[10:], (testPage-pageHeader)/elementSize+1) })}, false},
		{"two pages in one", [][]byte{pageOf(2, flagLeaf, 1, element{key: full, value: full})}, true},
		{"two pages in one, of which one is there", [][]byte{edit(leaf(2, "a"), func(p []byte) { native.PutUint32(p[12:], 1) })}, false},
		{"a branch", [][]byte{branch(element{key: "a", child: 3}, element{key: "m", child: 4}), leaf(3, "a", "l"), leaf(4, "m", "z")}, true},
		{"a branch without children", [][]byte{branch()}, false},
		{"a key before its branch", [][]byte{branch(element{key: "b", child: 3}), leaf(3, "a")}, false},
		{"a key of the next branch", [][]byte{branch(element{key: "a", child: 3}, element{key: "m", child: 4}), leaf(3, "m"), leaf(4, "m")}, false},
		{"a page in two places", [][]byte{branch(element{key: "a", child: 3}, element{key: "m", child: 3}), leaf(3, "a")}, false},
		{"a child beyond the last page", [][]byte{branch(element{key: "a", child: 3})}, false},
		{"a meta page as child", [][]byte{branch(element{key: "a", child: 1})}, false},
		{"a bucket", [][]byte{bucket(rootedAt(3, nil)), leaf(3, "a")}, true},
		{"a bucket with damage", [][]byte{bucket(rootedAt(3, nil)), leaf(3, "b", "a")}, false},
		{"half a bucket", [][]byte{bucket(rootedAt(3, nil)[:bucketSize-1]), leaf(3, "a")}, false},
		{"a bucket in its place", [][]byte{bucket(rootedAt(0, inline(flagLeaf)))}, true},
		{"an empty bucket in its place", [][]byte{bucket(rootedAt(0, pageOf(0, flagLeaf, 0)[:pageHeader]))}, true},
		{"a bucket in its place, cut short", [][]byte{bucket(rootedAt(0, inline(flagLeaf)[:pageHeader-1]))}, false},
		{"a bucket in its place, cut off", [][]byte{bucket(rootedAt(0, nil))}, false},
		{"a bucket in its place, with damage", [][]byte{bucket(rootedAt(0, pageOf(0, flagLeaf, 0, element{key: "b"}, element{key: "a"})[:pageHeader+2*elementSize+2]))}, false},
		{"a branch in a bucket's place", [][]byte{bucket(rootedAt(0, inline(flagBranch)))}, false},
		{"a deep tree", chain(maxDepth), true},
		{"a deeper one", chain(maxDepth + 1), false},
	} {
		file := bytes.Join(append([][]byte{make([]byte, 2*testPage)}, tt.pages...), nil)
		w := &walker{path: "x.db", file: bytes.NewReader(file), size: testPage, pages: uint64(len(file) / testPage), seen: map[uint64]bool{}, inBucket: true}
		err := w.checkTree(2, nil, nil, 0)
		if tt.good && err != nil || !tt.good && !damaged(err) {
			t.Errorf("%s: %v, want it good: %t", tt.name, err, tt.good)
		}
	}
}

// TestNestedBuckets of bbolt's own making, as deep as they are followed.
func TestNestedBuckets(t *testing.T) {
	for depth, good := range map[int]bool{maxDepth: true, maxDepth + 1: false} {
		db, path := fresh(t)
		err := db.Update(func(tx *bolt.Tx) (err error) {
			b := tx.Bucket([]byte("b"))
			for range depth - 1 {
				if b, err = b.CreateBucket([]byte("b")); err != nil {
					return err
				}
			}
			return b.Put([]byte("k"), make([]byte, 5000)) // more than fits in its parent's page
		})
		must.OK(t, errors.Join(err, db.Close()))
		if err := CheckBolt(path, 0); (err == nil) != good {
			t.Errorf("%d buckets in each other: %v, want good: %t", depth, err, good)
		}
	}
}

func TestFree(t *testing.T) {
	if n, err := Free(t.TempDir()); err != nil || n < 1<<20 {
		t.Errorf("Free = %d, %v, want the bytes of a disk on which tests run", n, err)
	}
	if n, err := Free(filepath.Join(t.TempDir(), "absent")); err == nil || n != 0 {
		t.Errorf("Free of an absent folder = %d, %v, want an error", n, err)
	}
}

// TestAFailedWriteLeavesNothing checks that neither a temporary file nor a lock remains.
func TestAFailedWriteLeavesNothing(t *testing.T) {
	dir := t.TempDir()
	must.OK(t, os.MkdirAll(filepath.Join(dir, "taken", "x"), 0o700))
	if err := WriteFile(filepath.Join(dir, "taken"), nil); err == nil {
		t.Error("a folder was replaced by a file")
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) != 1 {
		t.Errorf("%d files left, %v, want the folder alone", len(left), err)
	}
	path := filepath.Join(t.TempDir(), "x.db")
	if _, err := OpenBolt(path, ""); err == nil {
		t.Error("a bucket without a name was made")
	}
	db, err := OpenBolt(path, "a")
	if err != nil {
		t.Fatalf("after an opening that failed: %v", err)
	}
	must.OK(t, db.Close())
	if _, err := OpenBolt(filepath.Join(dir, "absent", "x.db")); err == nil {
		t.Error("a database was opened in an absent folder")
	}
	if err := CheckBolt(filepath.Join(dir, "absent.db"), 0); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("CheckBolt of an absent file = %v, want %v", err, os.ErrNotExist)
	}
	must.Is(t, SyncDir(filepath.Join(dir, "absent")), os.ErrNotExist)
}

// TestOpeningWritesNothing checks that opening a file writes no page, which spares SD cards.
func TestOpeningWritesNothing(t *testing.T) {
	path := filepath.Join(t.TempDir(), "x.db")
	build(t, path)
	before := testkit.Read(t, path)
	_, err := content(path)
	must.OK(t, err)
	if after, err := os.ReadFile(path); err != nil || !bytes.Equal(before, after) {
		t.Errorf("the file has changed, %v", err)
	}
}
