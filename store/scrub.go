package store

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"time"

	"statnet/internal/disk"
)

const (
	scrubPages = 512                   // pages that are checked while the write lock is held
	scrubRetry = 10 * time.Millisecond // pause while a read transaction is open
)

// errReaders reports that an open read transaction may still use free pages.
var errReaders = errors.New("the store is being read")

// zeroFreePages overwrites every page that the database does not use. bbolt writes whole pages from
// zeroed buffers, so afterwards the file has no byte of a row that was deleted before the call.
func (s *Store) zeroFreePages(ctx context.Context) (err error) {
	file, err := os.OpenFile(s.path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	info, err := file.Stat()
	if err != nil {
		return err
	}
	pageSize := s.db.Info().PageSize
	for first := 0; int64(first)*int64(pageSize) < info.Size(); {
		if err := ctx.Err(); err != nil {
			return err
		}
		err := markDamage(disk.Guard(s.path, func() error { return s.zeroPages(file, first, pageSize) }))
		if errors.Is(err, errReaders) {
			time.Sleep(scrubRetry)
			continue
		}
		if err == nil {
			err = file.Sync() // outside the lock, so that the next commit does not have to flush the zeros
		}
		if err != nil {
			return err
		}
		first += scrubPages
	}
	return nil
}

// zeroPages zeroes the unused pages among scrubPages. It holds the write lock, so none of them is
// allocated meanwhile, and a reader that begins later sees only pages that are in use. A crash is
// harmless: any write transaction may overwrite the same pages.
func (s *Store) zeroPages(file *os.File, first, pageSize int) error {
	tx, err := s.db.Begin(true)
	if err != nil {
		return err
	}
	defer func() { _ = tx.Rollback() }() // it has changed nothing
	if s.readers.Load() > 0 {
		return errReaders
	}
	page, zeros := make([]byte, pageSize), make([]byte, pageSize)
	for id := first; id < first+scrubPages; id++ {
		info, err := tx.Page(id) // nil beyond the last page, where an interrupted commit may have written
		if err != nil {
			return err
		}
		if info != nil && info.Type != "free" {
			continue
		}
		at := int64(id) * int64(pageSize)
		n, err := file.ReadAt(page, at)
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		if bytes.Equal(page[:n], zeros[:n]) {
			continue
		}
		if _, err := file.WriteAt(zeros[:n], at); err != nil {
			return err
		}
	}
	return nil
}
