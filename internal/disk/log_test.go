package disk

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	bolt "go.etcd.io/bbolt"

	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

const logRows = 400

// logKey is long, so that few rows make a tree of three levels.
func logKey(i int) []byte { return fmt.Appendf(nil, "%04d%0*d", i, os.Getpagesize()/16, 0) }

// oldLog is a closed [Log] that counts as large, because it ends in a hole.
type oldLog struct {
	path       string
	used, mark []byte   // the file without the hole, and its mark
	old        []uint64 // the pages that a start does not read
	freelist   uint64
}

func newOldLog(t *testing.T) *oldLog {
	t.Helper()
	o := &oldLog{path: filepath.Join(t.TempDir(), "x.db")}
	l, err := OpenLog(o.path, "b")
	must.OK(t, err)
	for from := 0; from < logRows; from += 100 {
		must.OK(t, l.Update(func(tx *bolt.Tx) (err error) {
			for i := from; i < from+100; i++ {
				err = errors.Join(err, l.Bucket(tx, "b").Put(logKey(i), []byte{byte(i)}))
			}
			return err
		}))
	}
	o.used = testkit.Read(t, o.path)
	must.OK(t, errors.Join(os.Truncate(o.path, largeLog+1), l.Close()))
	o.mark = testkit.Read(t, o.path+markSuffix)
	walk := func(edgeOnly bool) *walker {
		w := &walker{file: bytes.NewReader(o.used), seen: map[uint64]bool{}, edgeOnly: edgeOnly}
		root, err := w.readMetas()
		must.OK(t, errors.Join(err, w.checkTree(root, nil, nil, 0)))
		return w
	}
	all, edge := walk(false), walk(true)
	must.Equal(t, len(edge.seen), 4) // the root bucket and three levels
	for id := range all.pages {
		if all.seen[id] && !edge.seen[id] {
			o.old = append(o.old, id)
		}
	}
	o.freelist = all.freelist
	return o
}

// harm puts the file and its mark back, with one page changed.
func (o *oldLog) harm(t *testing.T, id uint64, change func(p []byte)) {
	t.Helper()
	data, size := bytes.Clone(o.used), uint64(os.Getpagesize())
	change(data[id*size : (id+1)*size])
	testkit.Write(t, o.path, data)
	must.OK(t, os.Truncate(o.path, largeLog+1))
	testkit.Write(t, o.path+markSuffix, o.mark)
}

func (o *oldLog) wantRefused(t *testing.T) {
	t.Helper()
	for _, open := range []func(string, ...string) (*Log, error){OpenLog, OpenLogAfterCut} {
		if _, err := open(o.path); !damaged(err) {
			t.Fatalf("a later start: %v, want damage", err)
		}
	}
}

// uses are ways to reach every row. Each returns how many rows it found right.
var uses = map[string]func(Bucket) int{
	"get": func(b Bucket) (n int) {
		for n < logRows && bytes.Equal(b.Get(logKey(n)), []byte{byte(n)}) {
			n++
		}
		return n
	},
	"put": func(b Bucket) (n int) {
		for n < logRows && b.Put(logKey(n), nil) == nil {
			n++
		}
		return n
	},
	"next": func(b Bucket) (n int) {
		c := b.Cursor()
		for k, _ := c.Seek(nil); bytes.Equal(k, logKey(n)); k, _ = c.Next() {
			n++
		}
		return n
	},
	"previous": func(b Bucket) (n int) {
		c := b.Cursor()
		for k, _ := c.Last(); bytes.Equal(k, logKey(logRows-1-n)); k, _ = c.Prev() {
			n++
		}
		return n
	},
	"all": func(b Bucket) int { return b.CheckAll().Stats().KeyN },
}

// TestDamageInAnOldPageIsFoundOnUse harms pages that a start does not read. Plain bbolt would miss rows, panic or loop.
func TestDamageInAnOldPageIsFoundOnUse(t *testing.T) {
	level.SkipIfQuick(t)
	o := newOldLog(t)
	rng := rand.New(rand.NewPCG(7, 4))
	isBranch := func(p []byte) bool { return native.Uint16(p[8:]) == flagBranch }
	pointTo := func(p []byte, id uint64) {
		if isBranch(p) {
			native.PutUint64(p[pageHeader+elementSize+8:], id)
		} else {
			native.PutUint64(p, id+1)
		}
	}
	harms := []struct {
		name   string
		change func([]byte)
	}{
		{"zeros", func(p []byte) { clear(p) }},
		{"no entries", func(p []byte) { native.PutUint16(p[10:], 0) }},
		{"an entry less", func(p []byte) { native.PutUint16(p[10:], native.Uint16(p[10:])-1) }},
		{"a cycle", func(p []byte) { pointTo(p, native.Uint64(p)) }},
		{"a child twice", func(p []byte) { pointTo(p, childAt(p, 0)) }},
		{"a key out of order", func(p []byte) { keyAt(p, 1)[0] = '9' }},
		{"a branch key a little too large", func(p []byte) {
			if isBranch(p) {
				keyAt(p, 1)[4] = '1'
			} else {
				keyAt(p, 0)[0] = '!'
				keyAt(p, 1)[0] = ' '
			}
		}},
		{"noise", func(p []byte) {
			for i := pageHeader; i < 256; i++ {
				p[i] = byte(rng.Uint32())
			}
		}},
	}
	for i, id := range o.old {
		if !isBranch(o.used[id*uint64(os.Getpagesize()):]) && i%12 != 0 {
			continue
		}
		for _, h := range harms {
			for name, use := range uses {
				o.harm(t, id, h.change)
				l, err := OpenLog(o.path)
				must.OK(t, err) // it has not read the page
				err = l.Update(func(tx *bolt.Tx) error {
					t.Errorf("page %d, %s, %s: %d of %d rows and no error", id, h.name, name, use(l.Bucket(tx, "b")), logRows)
					return nil
				})
				must.Equal(t, damaged(err), true)
				must.Is(t, l.AwaitDamage(t.Context()), err)
				must.Is(t, l.View(func(*bolt.Tx) error { return nil }), err)
				must.OK(t, l.Close())
			}
			o.wantRefused(t)
		}
	}
}

func TestAnIntactLogHasAllItsRows(t *testing.T) {
	o := newOldLog(t)
	for name, use := range uses {
		o.harm(t, 0, func([]byte) {})
		l, err := OpenLog(o.path)
		must.OK(t, err)
		must.OK(t, l.Update(func(tx *bolt.Tx) error {
			if got := use(l.Bucket(tx, "b")); got != logRows {
				t.Errorf("%s: %d rows, want %d", name, got, logRows)
			}
			return nil
		}))
		must.OK(t, errors.Join(l.Close(), CheckBolt(o.path, 0)))
	}
}

// TestADamagedFreelistIsRefused includes one that looks right, but would let bbolt overwrite an old page.
func TestADamagedFreelistIsRefused(t *testing.T) {
	o := newOldLog(t)
	only := func(id uint64) func([]byte) {
		return func(p []byte) { native.PutUint16(p[10:], 1); native.PutUint64(p[pageHeader:], id) }
	}
	for name, change := range map[string]func([]byte){
		"an old page":        only(o.old[0]),
		"its own page":       only(o.freelist),
		"a meta page":        only(1),
		"beyond the end":     only(1 << 30),
		"a page twice":       func(p []byte) { copy(p[pageHeader+8:], p[pageHeader:pageHeader+8]) },
		"too many entries":   func(p []byte) { native.PutUint16(p[10:], longFreelist); native.PutUint64(p[pageHeader:], 1<<61) },
		"another page's tag": func(p []byte) { native.PutUint16(p[8:], flagLeaf) },
		"zeros":              func(p []byte) { clear(p) },
	} {
		t.Run(name, func(t *testing.T) {
			o.harm(t, o.freelist, change)
			o.wantRefused(t)
		})
	}
}

// TestAWriteAfterIgnoredDamageIsNotCommitted covers a state machine that turns a failed read into a refusal.
func TestAWriteAfterIgnoredDamageIsNotCommitted(t *testing.T) {
	o := newOldLog(t)
	l, err := OpenLog(o.path)
	must.OK(t, err)
	err = l.Update(func(tx *bolt.Tx) error {
		_ = l.Fail("a value")
		return l.Bucket(tx, "b").Put([]byte("new"), []byte("x"))
	})
	must.Equal(t, damaged(err), true)
	must.OK(t, l.Close())
	for _, want := range []bool{true, false} { // the owner's check has passed by the second start
		l, err = OpenLog(o.path)
		must.OK(t, err)
		must.Equal(t, l.Suspect(), want)
		must.OK(t, l.View(func(tx *bolt.Tx) error {
			must.Equal(t, l.Bucket(tx, "b").Get([]byte("new")), nil)
			return nil
		}))
		must.OK(t, l.Close())
	}
	must.Equal(t, testkit.Read(t, o.path+markSuffix), o.mark)
}

// TestTheStartAfterACrashChecksEveryPage crashes a real process. It does so twice, with a repair between.
func TestTheStartAfterACrashChecksEveryPage(t *testing.T) {
	if path := os.Getenv("CRASH_ON"); path != "" {
		crash(t, path, os.Getenv("CRASH_BY"))
	}
	o := newOldLog(t)
	for by, says := range map[string]string{"panic": "panic: ", "kill": "opened"} {
		for range 2 {
			o.harm(t, o.old[1], func(p []byte) { clear(p) })
			child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
			child.Env = append(os.Environ(), "CRASH_ON="+o.path, "CRASH_BY="+by)
			if out, err := child.CombinedOutput(); err == nil || !bytes.Contains(out, []byte(says)) {
				t.Fatalf("%s: %v, want a crash\n%s", by, err, out)
			}
			o.wantRefused(t)

			testkit.Write(t, o.path, o.used)
			must.OK(t, os.Truncate(o.path, largeLog+1))
			l, err := OpenLog(o.path)
			must.OK(t, err)
			must.OK(t, l.Close())
			must.Equal(t, testkit.Read(t, o.path+markSuffix), o.mark) // so the next start is short again
		}
	}
}

// crash ends the process as a service's would end. The panic is bbolt's own, on a page that nothing has checked.
func crash(t *testing.T, path, by string) {
	l, err := OpenLog(path)
	must.OK(t, err)
	defer l.Close()
	fmt.Println("opened")
	if by == "kill" {
		self, err := os.FindProcess(os.Getpid())
		must.OK(t, err)
		must.OK(t, self.Kill())
		select {}
	}
	must.OK(t, l.View(func(tx *bolt.Tx) error {
		return tx.Bucket([]byte("b")).ForEach(func(_, _ []byte) error { return nil })
	}))
}

// TestALogGoesBackAndForthBetweenBuilds writes with the options of d9791532, which stores no freelist and keeps the mark.
func TestALogGoesBackAndForthBetweenBuilds(t *testing.T) {
	o := newOldLog(t)
	for range 2 {
		db, err := OpenBolt(o.path)
		must.OK(t, err)
		must.OK(t, db.Update(func(tx *bolt.Tx) error { return tx.Bucket([]byte("b")).Put(logKey(0), []byte{0}) }))
		must.OK(t, db.Close())
		l, err := OpenLog(o.path)
		must.OK(t, err)
		must.OK(t, l.View(func(tx *bolt.Tx) error {
			must.Equal(t, uses["get"](l.Bucket(tx, "b")), logRows)
			return nil
		}))
		must.OK(t, errors.Join(l.Close(), CheckBolt(o.path, 0)))
	}
}

func TestABucketThatLostItsFlagIsDamage(t *testing.T) {
	o := newOldLog(t)
	root, err := (&walker{file: bytes.NewReader(o.used)}).readMetas()
	must.OK(t, err)
	o.harm(t, root, func(p []byte) { native.PutUint32(p[pageHeader:], 0) })
	_, atStart := OpenLog(o.path, "b")
	for _, err := range []error{atStart, CheckAfterCut(o.path, 0)} {
		if !damaged(err) {
			t.Errorf("error %v, want damage", err)
		}
	}
}

func TestASmallLogIsCheckedInFull(t *testing.T) {
	o := newOldLog(t)
	must.OK(t, os.Truncate(o.path, largeLog))
	l, err := OpenLog(o.path)
	must.OK(t, err)
	must.OK(t, l.Close())
	must.Equal(t, readMark(o.path), "")
}
