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

	readers atomic.Int64 // read transactions that are open or about to begin
	erasing sync.Mutex   // one erasure at a time
}

// Open opens or creates the store at path (mode 0600). It fails with disk.ErrLocked when
// another process has it open, ErrDamaged when the file is not a whole store, ErrFormat and
// ErrCluster when it is not this store.
//
// It does not read every row.
func Open(path string, opt Options) (*Store, error) {
	s := &Store{path: path, max: opt.MaxSize}
	if s.max == 0 && strconv.IntSize == 32 {
		s.max = maxSize32
	}
	// bbolt's default is to sync every commit: a transaction that Append has
	// returned from survives a power cut.
	db, err := s.openFile()
	if err != nil {
		return nil, fmt.Errorf("open store: %w", isDamage(err))
	}
	s.db = db
	if err := s.prepare(opt.Cluster); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return s, nil
}

// isDamage adds ErrDamaged to an error that names a damaged file.
func isDamage(err error) error {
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
		return errors.Join(meta.Put(keyFormat, version), meta.Put(keyCluster, []byte(cluster)))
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

// updateOthers is update, again without the patients whose rows turn out to be damaged, whom
// it returns: f passes over them.
func (s *Store) updateOthers(n need, f func(tx *bolt.Tx, bad []string) error) (bad []string, err error) {
	for {
		err = s.write(n, func(tx *bolt.Tx) error { return f(tx, bad) })
		var u *Unreadable
		if !errors.As(err, &u) || slices.Contains(bad, u.Patient) {
			return bad, err
		}
		bad = append(bad, u.Patient)
	}
}

// bbolt trusts its pages: overwritten ones fail its assertions, and a truncated file faults in
// the memory map. It has rolled the transaction back by the time that disk.Guard returns.

func (s *Store) view(f func(*bolt.Tx) error) error {
	s.readers.Add(1)
	defer s.readers.Add(-1)
	return isDamage(disk.Guard(s.path, func() error { return s.db.View(f) }))
}

// update is write for what notes, packs or deletes.
func (s *Store) update(f func(*bolt.Tx) error) error { return s.write(need{forOthers, 0}, f) }
