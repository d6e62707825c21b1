package store

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"

	bolt "go.etcd.io/bbolt"

	"statnet/internal/disk"
)

// formatVersion changes with the layout of rows; see layout.go.
const formatVersion = 2

// Store is an open store. Any number of goroutines may use it: bbolt runs one
// writing transaction at a time, and readers see the last committed state.
type Store struct {
	db   *bolt.DB
	path string
	max  int64 // bytes, 0 for no limit

	writes  atomic.Uint64 // write transactions that have ended
	readers atomic.Int64  // read transactions that are open or about to begin
	erasing sync.Mutex    // one erasure at a time
}

// Open opens or creates the store at path, with mode 0600. It returns [disk.ErrLocked] if
// another process has it open, [ErrDamaged] if the file is corrupt, and [ErrFormat] or
// [ErrCluster] if it has another format version or cluster.
//
// Open does not check every row.
func Open(path string, opt Options) (*Store, error) {
	s := &Store{path: path, max: opt.MaxSize}
	if s.max == 0 && strconv.IntSize == 32 {
		s.max = maxSize32
	}
	// bbolt's default is to sync every commit: a transaction that Append has
	// returned from survives a power cut.
	db, err := s.openFile()
	if err != nil {
		return nil, fmt.Errorf("open store: %w", markDamage(err))
	}
	s.db = db
	if err := s.prepare(opt.Cluster); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return s, nil
}

// markDamage adds [ErrDamaged] to an error that reports a damaged file.
func markDamage(err error) error {
	if errors.As(err, new(*disk.DamageError)) {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return err
}

// prepare creates the buckets of a new store and checks those of an old one.
func (s *Store) prepare(cluster string) error {
	return s.update(func(tx *bolt.Tx) error {
		if tx.Bucket(bucketMeta) != nil {
			return s.checkMeta(tx, cluster)
		}
		for _, name := range topBuckets {
			if _, err := tx.CreateBucketIfNotExists(name); err != nil {
				return err
			}
		}
		meta := tx.Bucket(bucketMeta)
		version := binary.BigEndian.AppendUint32(nil, formatVersion)
		return errors.Join(meta.Put(keyFormat, version), meta.Put(keyCluster, []byte(cluster)), meta.Put(keyLoss, []byte(lossUndecided)))
	})
}

func (s *Store) checkMeta(tx *bolt.Tx, cluster string) error {
	meta := tx.Bucket(bucketMeta)
	v := meta.Get(keyFormat)
	if len(v) != 4 || binary.BigEndian.Uint32(v) != formatVersion {
		return fmt.Errorf("open store %s: format %x, this program reads %d: %w", s.path, v, formatVersion, ErrFormat)
	}
	if have := string(meta.Get(keyCluster)); cluster != "" && have != cluster {
		return fmt.Errorf("open store %s: of cluster %q, not %q: %w", s.path, have, cluster, ErrCluster)
	}
	for _, name := range topBuckets {
		if tx.Bucket(name) == nil {
			return fmt.Errorf("open store %s: bucket %s is missing: %w", s.path, name, ErrDamaged)
		}
	}
	return nil
}

// Close waits for running transactions and releases the file.
func (s *Store) Close() error {
	if err := s.db.Close(); err != nil {
		return fmt.Errorf("close store %s: %w", s.path, err)
	}
	return nil
}

// writeSkippingDamaged is like write, but retries each time a patient's rows turn out to be
// damaged. f must skip the patients in bad, which are also returned.
func (s *Store) writeSkippingDamaged(n headroom, f func(tx *bolt.Tx, bad []string) error) (bad []string, err error) {
	for {
		err = s.write(n, func(tx *bolt.Tx) error { return f(tx, bad) })
		var u *Unreadable
		if !errors.As(err, &u) || slices.Contains(bad, u.Patient) {
			return bad, err
		}
		bad = append(bad, u.Patient)
	}
}

// view runs f in a read transaction. bbolt trusts its pages: overwritten ones fail its
// assertions, and a truncated file faults in the memory map. [disk.Guard] turns both into
// errors, after bbolt has rolled the transaction back.

// Generation returns a number that grows before each write returns. A caller that takes it before
// reading may reuse what it read for as long as the number stays the same.
func (s *Store) Generation() uint64 { return s.writes.Load() }

func (s *Store) view(f func(*bolt.Tx) error) error {
	s.readers.Add(1)
	defer s.readers.Add(-1)
	return markDamage(disk.Guard(s.path, func() error { return s.db.View(f) }))
}

// update is write with the smallest headroom, for bookkeeping, packing and deletion.
func (s *Store) update(f func(*bolt.Tx) error) error { return s.write(headroom{forOthers, 0}, f) }
