package raftstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"sync/atomic"

	"github.com/hashicorp/raft"
	bolt "go.etcd.io/bbolt"

	"statnet/internal/disk"
)

var (
	bucketLog    = []byte("log")
	bucketStable = []byte("stable")
)

// ErrNotFound reports an absent key. Raft matches its text, so it must not
// change.
var ErrNotFound = errors.New("not found")

// Store implements raft.LogStore, raft.MonotonicLogStore and raft.StableStore.
// Every write is on disk when it returns.
type Store struct {
	path string
	db   *bolt.DB

	onWriteError func(error)   // see OnWriteError
	applied      atomic.Uint64 // entries up to here may be compacted, never replaced
	reset        atomic.Uint64 // a snapshot covers the entries up to here; see AllowReset
}

// ErrRewrite reports an attempt to replace applied entries, which Raft itself
// would allow a leader.
var ErrRewrite = errors.New("refused to replace applied raft entries")

// Applied protects the entries up to index from being replaced. The index never
// decreases, so a smaller one, as from Raft's replay at a start, has no effect.
func (s *Store) Applied(index uint64) {
	for {
		old := s.applied.Load()
		if index <= old || s.applied.CompareAndSwap(old, index) {
			return
		}
	}
}

// AppliedIndex returns the index up to which no entry may be replaced.
func (s *Store) AppliedIndex() uint64 { return s.applied.Load() }

// OnWriteError registers f to be called whenever a write to the disk fails.
// Raft would keep retrying, but a node that cannot persist its log or votes
// must halt. Call it before Raft starts.
func (s *Store) OnWriteError(f func(error)) { s.onWriteError = f }

// update runs f in a transaction, and reports a failed commit to the
// OnWriteError callback.
func (s *Store) update(f func(*bolt.Tx) error) error {
	var own error // f's error, as opposed to the disk's
	err := s.db.Update(func(tx *bolt.Tx) error {
		own = f(tx)
		return own
	})
	if err != nil && own == nil && s.onWriteError != nil {
		s.onWriteError(fmt.Errorf("write %s: %w", s.path, err))
	}
	return err
}

// AllowReset lets Raft delete the whole log, as it does after restoring a
// snapshot up to index. The permission ends when a later entry is applied.
func (s *Store) AllowReset(index uint64) { s.reset.Store(index) }

// Open opens or creates the file and checks every entry. It reports corruption
// as a [*disk.DamageError]. Votes or acknowledged entries may then be missing,
// so the node must not continue with what is left.
func Open(path string) (*Store, error) {
	db, err := disk.OpenBolt(path, string(bucketLog), string(bucketStable))
	if err != nil {
		return nil, err
	}
	s := &Store{path: path, db: db}
	if err := disk.Guard(path, func() error { return db.View(s.checkAll) }); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return s, nil
}

// Close releases the file.
func (s *Store) Close() error { return s.db.Close() }

// CheckFile checks a file that is not open as [Open] does, and changes nothing.
func CheckFile(path string) error {
	return disk.Inspect(path, disk.CheckBolt, (&Store{path: path}).checkAll)
}

// checkAll verifies every checksum, and that the log has no gaps.
func (s *Store) checkAll(tx *bolt.Tx) error {
	if first, _ := tx.Cursor().First(); first == nil {
		return nil // the creation was interrupted
	}
	log, stable := tx.Bucket(bucketLog), tx.Bucket(bucketStable)
	if log == nil || stable == nil {
		return disk.Damaged(s.path, "a bucket is missing")
	}
	var next uint64
	err := log.ForEach(func(k, v []byte) error {
		if len(k) != 8 {
			return disk.Damaged(s.path, "raft entry with a key of %d bytes", len(k))
		}
		index := binary.BigEndian.Uint64(k)
		if next != 0 && index != next {
			return disk.Damaged(s.path, "raft entry %d missing", next)
		}
		next = index + 1
		var l raft.Log
		return s.decode(index, v, &l)
	})
	if err != nil {
		return err
	}
	return stable.ForEach(func(k, v []byte) error {
		_, err := s.decodeStable(k, v)
		return err
	})
}

func (s *Store) decode(index uint64, v []byte, l *raft.Log) error {
	if err := decodeEntry(index, v, l); err != nil {
		return disk.Damaged(s.path, "raft entry %d: %v", index, err)
	}
	return nil
}

// FirstIndex implements raft.LogStore; 0 if there is none.
func (s *Store) FirstIndex() (uint64, error) { return s.indexAt((*bolt.Cursor).First) }

// LastIndex implements raft.LogStore; 0 if there is none.
func (s *Store) LastIndex() (uint64, error) { return s.indexAt((*bolt.Cursor).Last) }

func (s *Store) indexAt(at func(*bolt.Cursor) ([]byte, []byte)) (index uint64, err error) {
	err = s.db.View(func(tx *bolt.Tx) error {
		if k, _ := at(tx.Bucket(bucketLog).Cursor()); len(k) == 8 {
			index = binary.BigEndian.Uint64(k)
		}
		return nil
	})
	return index, err
}

// GetLog implements raft.LogStore.
func (s *Store) GetLog(index uint64, l *raft.Log) error {
	return s.db.View(func(tx *bolt.Tx) error {
		v := tx.Bucket(bucketLog).Get(key(index))
		if v == nil {
			return raft.ErrLogNotFound
		}
		return s.decode(index, v, l)
	})
}

// StoreLog implements raft.LogStore.
func (s *Store) StoreLog(l *raft.Log) error { return s.StoreLogs([]*raft.Log{l}) }

// StoreLogs implements raft.LogStore: all entries in one transaction, on disk
// when it returns.
func (s *Store) StoreLogs(logs []*raft.Log) error {
	err := s.update(func(tx *bolt.Tx) error {
		b := tx.Bucket(bucketLog)
		b.FillPercent = 0.95 // keys only grow, a page never gets an insertion in its middle
		for _, l := range logs {
			if l.Index <= s.applied.Load() {
				return fmt.Errorf("entry %d: %w", l.Index, ErrRewrite)
			}
			v, err := encodeEntry(l)
			if err != nil {
				return err
			}
			if err := b.Put(key(l.Index), v); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("write %s: %w", s.path, err)
	}
	return nil
}

// DeleteRange implements raft.LogStore; both ends are inclusive. Raft deletes a
// prefix to compact, and a suffix to replace it by a leader's entries; a suffix
// that reaches into what has been applied is refused with ErrRewrite.
func (s *Store) DeleteRange(min, max uint64) error {
	err := s.update(func(tx *bolt.Tx) error {
		c := tx.Bucket(bucketLog).Cursor()
		last, _ := c.Last()
		suffix := last == nil || bytes.Compare(key(max), last) >= 0
		if applied := s.applied.Load(); suffix && min <= applied && applied > s.reset.Load() {
			return ErrRewrite
		}
		end := key(max)
		for k, _ := c.Seek(key(min)); k != nil && bytes.Compare(k, end) <= 0; k, _ = c.Seek(key(min)) {
			if err := c.Delete(); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("delete raft entries %d to %d of %s: %w", min, max, s.path, err)
	}
	return nil
}

// IsMonotonic implements [raft.MonotonicLogStore]. This store treats a gap as
// corruption, so Raft must not leave one after restoring a snapshot.
func (s *Store) IsMonotonic() bool { return true }

// Set implements raft.StableStore.
func (s *Store) Set(k, val []byte) error {
	v := make([]byte, 4, 4+len(val))
	binary.BigEndian.PutUint32(v, stableSum(k, val))
	v = append(v, val...)
	err := s.update(func(tx *bolt.Tx) error { return tx.Bucket(bucketStable).Put(k, v) })
	if err != nil {
		return fmt.Errorf("write %s: %w", s.path, err)
	}
	return nil
}

// Get implements raft.StableStore.
func (s *Store) Get(k []byte) (val []byte, err error) {
	err = s.db.View(func(tx *bolt.Tx) error {
		v := tx.Bucket(bucketStable).Get(k)
		if v == nil {
			return ErrNotFound
		}
		val, err = s.decodeStable(k, v)
		return err
	})
	return val, err
}

// decodeStable checks a stored value's checksum and returns a copy of the
// value.
func (s *Store) decodeStable(k, v []byte) ([]byte, error) {
	if len(v) < 4 || binary.BigEndian.Uint32(v) != stableSum(k, v[4:]) {
		return nil, disk.Damaged(s.path, "raft's %q: checksum mismatch", k)
	}
	return append([]byte(nil), v[4:]...), nil
}

// SetUint64 implements raft.StableStore.
func (s *Store) SetUint64(k []byte, val uint64) error { return s.Set(k, key(val)) }

// GetUint64 implements raft.StableStore.
func (s *Store) GetUint64(k []byte) (uint64, error) {
	v, err := s.Get(k)
	if err != nil {
		return 0, err
	}
	if len(v) != 8 {
		return 0, disk.Damaged(s.path, "raft's %q: %d bytes, want 8", k, len(v))
	}
	return binary.BigEndian.Uint64(v), nil
}

// stableSum returns the checksum of a value and its key, so that a value under
// the wrong key is detected.
func stableSum(k, val []byte) uint32 {
	return crc32.Update(crc32.Checksum(k, castagnoli), castagnoli, val)
}

func key(index uint64) []byte { return binary.BigEndian.AppendUint64(nil, index) }
