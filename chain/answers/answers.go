// Package answers stores the items that are submitted to a verifier for a query and stay off the
// ledger: signed answers, key-switch shares and objections, with their blobs. Each query has one
// append-only file, answers/<query id>.
//
// The store does not validate items, which the caller must do before it adds them. A checksum on
// every item detects damage on disk.
package answers

import (
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"statnet/chain/record"
	"statnet/internal/disk"
)

// ErrNotFound reports an item that is absent or damaged. Another verifier may have a good copy,
// which can be added again.
var ErrNotFound = errors.New("item not found")

// maxOpen is how many files stay open between calls. They are the most recently used ones, because
// opening a file reads all of it.
const maxOpen = 64

// Store is a directory with one file per query. It is safe for concurrent use.
type Store struct {
	dir  string
	room func(bytes int64) error
	used atomic.Int64 // bytes of all files

	mu    sync.Mutex
	open  map[record.Hash]*file // guarded by mu
	calls uint64                // that have ended; guarded by mu
}

// Open opens the store in dir, which it creates if necessary. The store calls room before every
// write, and an error from it, such as a full disk or quota, prevents the write.
func Open(dir string, room func(bytes int64) error) (*Store, error) {
	s := &Store{dir: dir, room: room, open: map[record.Hash]*file{}}
	err := os.MkdirAll(dir, 0o700)
	if err == nil {
		err = errors.Join(disk.SyncDir(filepath.Dir(dir)), disk.SyncDir(dir))
	}
	if err == nil {
		err = filepath.WalkDir(dir, func(_ string, f fs.DirEntry, err error) error {
			if err != nil || f.IsDir() {
				return err
			}
			info, err := f.Info()
			if err == nil {
				s.used.Add(info.Size())
			}
			return err
		})
	}
	if err != nil {
		return nil, fmt.Errorf("open store of answers: %w", err)
	}
	return s, nil
}

// Used returns the total size of the files in bytes.
func (s *Store) Used() int64 { return s.used.Load() }

// withFile calls do with the file of a query, which stays open until do returns.
func (s *Store) withFile(query record.Hash, do func(*file) error) error {
	s.mu.Lock()
	f := s.open[query]
	if f == nil {
		var err error
		if f, err = openFile(s.path(query)); err != nil {
			s.mu.Unlock()
			return err
		}
		s.open[query] = f
	}
	f.used++
	s.mu.Unlock()
	err := do(f)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.calls++
	f.used, f.lastCall = f.used-1, s.calls
	s.closeOldest()
	return err
}

// closeOldest closes the idle file that was used least recently, if too many are open. The caller
// holds mu.
func (s *Store) closeOldest() {
	if len(s.open) <= maxOpen {
		return
	}
	var query record.Hash
	var oldest *file
	for id, f := range s.open {
		if f.used == 0 && (oldest == nil || f.lastCall < oldest.lastCall) {
			query, oldest = id, f
		}
	}
	if oldest != nil {
		delete(s.open, query)
		_ = oldest.close() // its items are synced, and the caller has asked about another query
	}
}

func (s *Store) path(query record.Hash) string {
	return filepath.Join(s.dir, hex.EncodeToString(query[:]))
}

// Add stores an item unless it is already stored. If Add returns nil, the item survives a power
// cut. Concurrent calls share one fsync.
func (s *Store) Add(query record.Hash, item Item) error {
	err := s.withFile(query, func(f *file) error {
		grown, err := f.add(item, s.room)
		s.used.Add(grown)
		return err
	})
	if err != nil {
		return fmt.Errorf("add to the answers to %x: %w", query[:8], err)
	}
	return nil
}

// Has reports whether an item is durably stored.
func (s *Store) Has(query, id record.Hash) (has bool) {
	err := s.withFile(query, func(f *file) error { has = f.has(id); return nil })
	return err == nil && has
}

// Get returns an item after verifying its checksum and id, or [ErrNotFound].
func (s *Store) Get(query, id record.Hash) (item Item, err error) {
	err = s.withFile(query, func(f *file) error { item, err = f.get(id); return err })
	if err != nil {
		return Item{}, fmt.Errorf("get %x of the answers to %x: %w", id[:8], query[:8], err)
	}
	return item, nil
}

// IDs returns the ids of a query's items in the order in which they were added.
func (s *Store) IDs(query record.Hash) (ids []record.Hash, err error) {
	if err := s.withFile(query, func(f *file) error { ids = f.ids(); return nil }); err != nil {
		return nil, fmt.Errorf("list answers: %w", err)
	}
	return ids, nil
}

// Queries returns the ids of the queries that have a file.
func (s *Store) Queries() (out []record.Hash, err error) {
	files, err := os.ReadDir(s.dir)
	if err != nil {
		return nil, fmt.Errorf("list answers: %w", err)
	}
	for _, f := range files {
		if b, err := hex.DecodeString(f.Name()); err == nil && len(b) == len(record.Hash{}) {
			out = append(out, record.Hash(b))
		}
	}
	return out, nil
}

// Delete removes all items of a query, if it has any. The caller must not add to the query
// concurrently.
func (s *Store) Delete(query record.Hash) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var err error
	if f := s.open[query]; f != nil {
		err = f.close()
		delete(s.open, query)
	}
	info, absent := os.Stat(s.path(query))
	if absent == nil {
		err = errors.Join(err, os.Remove(s.path(query)))
		s.used.Add(-info.Size())
	}
	if err != nil {
		return fmt.Errorf("delete answers: %w", err)
	}
	return nil
}
