package store

import (
	"errors"
	"fmt"
	"os"

	bolt "go.etcd.io/bbolt"

	"statnet/internal/disk"
)

// maxSize32 is the largest file on a 32-bit system. bbolt would map a larger one as a single 2
// GiB region, which does not fit the address space, and could not open it again.
const maxSize32 = 1 << 30

// headroom is the space that must be free before a write. It is checked in advance because a
// transaction can no longer be refused once bbolt grows the file.
type headroom struct {
	free       int64 // bytes, including free pages
	contiguous int64 // further bytes that must be contiguous, which free pages may not be
}

// The headroom for each kind of write. Heartbeats are refused first, so that queries about
// stored data can still be answered. Writes that free space are refused last.
const (
	forBeats   = 16 << 20
	forAnswers = 8 << 20
	forOthers  = 1 << 20
)

// growStep is the increment by which the file grows, if the limit allows it.
const growStep = 16 << 20

// Size returns the number of bytes in use and the size limit, which is 0 if there is none.
func (s *Store) Size() (used, limit int64) {
	_ = s.view(func(tx *bolt.Tx) error { used = tx.Size(); return nil })
	return used - int64(s.db.Stats().FreeAlloc), s.max
}

// write runs f in a write transaction if the headroom n is available. It retries once after
// [ErrFull], because bbolt counts freed pages only after the next transaction.
func (s *Store) write(n headroom, f func(*bolt.Tx) error) (err error) {
	defer s.writes.Add(1)
	for range 2 {
		err = markDamage(disk.Guard(s.path, func() error {
			return s.db.Update(func(tx *bolt.Tx) error {
				if err := s.checkRoom(tx, n); err != nil {
					return err
				}
				return f(tx)
			})
		}))
		if !errors.Is(err, ErrFull) {
			break
		}
	}
	return err
}

// checkRoom returns [ErrFull] if a write could grow the file beyond its limit. Otherwise it caps
// bbolt's next allocation at the remaining space.
func (s *Store) checkRoom(tx *bolt.Tx, n headroom) error {
	if s.max == 0 {
		return nil
	}
	page := int64(s.db.Info().PageSize)
	behind := s.max - tx.Size() - 2*page // bbolt maps a page more than it uses
	if n.contiguous > behind || n.free+n.contiguous > behind+int64(s.db.Stats().FreePageN)*page {
		return fmt.Errorf("%s has %d MiB, all that this system can use; lower keep_beats or use a 64-bit system: %w", s.path, s.max>>20, ErrFull)
	}
	s.db.AllocSize = int(min(growStep, max(0, behind-n.free-n.contiguous)))
	return nil
}

// openFile opens the database. Earlier releases let a full store grow beyond the limit, mostly by
// unused pages, so openFile truncates those and any system can then open the file. If the used
// pages alone exceed the limit, it raises the limit enough for space to be freed, provided that
// the system can open the file.
func (s *Store) openFile() (*bolt.DB, error) {
	if info, err := os.Stat(s.path); err == nil && s.max > 0 && info.Size() > s.max {
		size, err := disk.TruncateBolt(s.path, s.max)
		if err != nil {
			return nil, err
		}
		if size > s.max {
			s.max = size + 2*forOthers
		}
	}
	return disk.OpenAfterCut(s.path)
}
