package disk

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"sync"
	"sync/atomic"
	"time"

	bolt "go.etcd.io/bbolt"
)

// largeLog is the size in bytes above which a [Log] is not checked in full at every start.
const largeLog = 64 << 20

// Log is a database that grows for years, and that other nodes can replace. The time to open it does not depend on its
// size, because its old pages are checked only when [Log.Bucket] first reaches them. Once a transaction has met damage,
// all others fail with it. A Log is safe for concurrent use.
type Log struct {
	db       *bolt.DB
	path     string
	suspect  bool
	checked  pageSet
	panicked atomic.Bool // in a transaction

	mu      sync.Mutex
	damage  error         // guarded by mu
	damaged chan struct{} // closed when damage is set
}

// OpenLog is like [OpenBolt], but stores the freelist. If a large file is as [Log.Close] left it, OpenLog checks only the
// meta pages, the freelist and the last path of each tree. After a crash, a power cut or damage it checks every page.
func OpenLog(path string, buckets ...string) (*Log, error) {
	return openLog(path, func(err error) error { return err }, buckets)
}

// OpenLogAfterCut is like [OpenLog], but tolerates what [CheckAfterCut] does.
func OpenLogAfterCut(path string, buckets ...string) (*Log, error) {
	return openLog(path, ignoreCut, buckets)
}

func openLog(path string, tolerate func(error) error, buckets []string) (*Log, error) {
	mark := readMark(path)
	check := func(path string, wait time.Duration) error { return tolerate(checkFile(path, wait, mark)) }
	db, err := openBolt(path, check, storedFreelist, buckets)
	if err != nil {
		return nil, err
	}
	l := &Log{db: db, path: path, suspect: mark == suspectMark, damaged: make(chan struct{})}
	if l.suspect {
		return l, nil // the mark must outlast a crash during the owner's check
	}
	if err := removeMark(path); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return l, nil
}

// Suspect reports whether an earlier process met damage in the file, or [SuspectLog] was called. Its pages have passed
// their checks, so the owner must now check all keys and values.
func (l *Log) Suspect() bool { return l.suspect }

// View is [bolt.DB.View]. f must read old pages only through [Log.Bucket].
func (l *Log) View(f func(*bolt.Tx) error) error { return l.transact(l.db.View, f) }

// Update is [bolt.DB.Update]. It commits nothing if the file has turned out damaged, even if f ignores that.
func (l *Log) Update(f func(*bolt.Tx) error) error { return l.transact(l.db.Update, f) }

func (l *Log) transact(run func(func(*bolt.Tx) error) error, f func(*bolt.Tx) error) (err error) {
	if err := l.Damage(); err != nil {
		return err
	}
	defer func() {
		switch r := recover().(type) {
		case nil:
		case abort:
			err = r.err
		default:
			l.panicked.Store(true) // a deferred Close may run before the process ends
			panic(r)
		}
	}()
	return run(func(tx *bolt.Tx) error {
		err := f(tx)
		return cmp.Or(l.Damage(), err)
	})
}

// abort is the panic by which a [Bucket] ends its transaction, because bbolt's reads return no errors.
type abort struct{ err error }

// Fail records damage that the owner has found in a key or value, and returns it as a [*DamageError].
func (l *Log) Fail(format string, args ...any) error { return l.fail(Damaged(l.path, format, args...)) }

func (l *Log) fail(damage error) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.damage == nil {
		l.damage = damage
		close(l.damaged)
		_ = SuspectLog(l.path) // without any mark, the next start still checks every page
	}
	return l.damage
}

// Damage returns the first damage that a transaction has met, or nil.
func (l *Log) Damage() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.damage
}

// AwaitDamage blocks until a transaction has met damage, and returns it. It returns nil if ctx ends first.
func (l *Log) AwaitDamage(ctx context.Context) error {
	select {
	case <-l.damaged:
		return l.Damage()
	case <-ctx.Done():
		return nil
	}
}

// Close releases the file. Unless a transaction has met damage or panicked, it spares the next start the full check.
func (l *Log) Close() error {
	// A writable transaction keeps other writers out, and the mark is written while this process holds the file's lock.
	if tx, err := l.db.Begin(true); err == nil {
		l.markIfIntact()
		_ = tx.Rollback() // it has written nothing
	}
	return l.db.Close()
}

// markIfIntact ignores its errors, because a missing mark only slows the next start.
func (l *Log) markIfIntact() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.damage != nil || l.panicked.Load() {
		return
	}
	_ = removeMark(l.path)
	f, err := os.Open(l.path)
	if err != nil {
		return
	}
	defer f.Close()
	if info, err := f.Stat(); err == nil && info.Size() > largeLog {
		_ = writeMark(l.path, fingerprintOf(l.path, f))
	}
}

// A mark is a small file beside a [Log] that tells the next start how much to check:
//
//	the file's fingerprint   it was closed in order                 the right edge
//	none, or any other text  a crash, a power cut or another build  every page
//	suspectMark              damage was met                         every page, key and value

const (
	markSuffix  = ".check"
	suspectMark = "suspect"
)

// SuspectLog makes the next opening of a [Log] check everything. See [Log.Suspect].
func SuspectLog(path string) error { return writeMark(path, suspectMark) }

// RemoveLog removes a [Log] that is not open, with its mark. A missing file is no error.
func RemoveLog(path string) error { return errors.Join(removeIfExists(path), removeMark(path)) }

// SetLogAside renames a damaged [Log] that is not open, and returns its new path. It replaces the one that was set aside before.
func SetLogAside(path string) (string, error) {
	aside := path + ".damaged"
	if err := os.Rename(path, aside); err != nil {
		return "", err
	}
	return aside, removeMark(path)
}

// readMark returns "" for a mark that cannot be read, which leads to the check of every page.
func readMark(path string) string {
	mark, _ := os.ReadFile(path + markSuffix)
	return string(mark)
}

func writeMark(path, mark string) error { return WriteLikeFolder(path+markSuffix, []byte(mark)) }

func removeMark(path string) error { return removeIfExists(path + markSuffix) }

func removeIfExists(path string) error {
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// fingerprintOf returns a digest of the newest transaction's id and freelist, or "" if the file has no readable freelist.
// bbolt keeps no checksum of the freelist, and would overwrite an old page that a damaged one names.
func fingerprintOf(path string, file io.ReaderAt) string {
	w := &walker{path: path, file: file, seen: map[uint64]bool{}}
	root, err := w.readMetas()
	if err != nil {
		return ""
	}
	freelist, err := w.readPage(w.freelist, 0)
	if err != nil {
		return ""
	}
	return fmt.Sprintf("%d %d %x", w.tx, root, sha256.Sum256(freelist))
}

// GetIfIntact is [Bucket.Get] for a value that the owner can do without. If a page around the key
// is damaged it returns nil, and the [Log] stays usable.
func (b Bucket) GetIfIntact(key []byte) []byte {
	root := uint64(b.raw.Root())
	if root == 0 { // the bucket has no page of its own
		return b.raw.Get(key)
	}
	err := Guard(b.log.path, func() error {
		_, err := b.log.treeAt(b.raw.Tx(), root).checkAround(key)
		return err
	})
	if err != nil {
		return nil
	}
	return b.raw.Get(key)
}
