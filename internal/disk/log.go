package disk

import (
	"cmp"
	"context"
	"errors"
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
