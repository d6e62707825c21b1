//go:build unix

package disk

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// Free returns the bytes available to an unprivileged user on the file system of dir.
func Free(dir string) (int64, error) {
	var s syscall.Statfs_t
	if err := syscall.Statfs(dir, &s); err != nil {
		return 0, fmt.Errorf("ask free space of %s: %w", dir, err)
	}
	return int64(s.Bavail) * int64(s.Bsize), nil // Bsize has another type on 32-bit machines
}

// tryShared tries to take bbolt's lock in shared mode. busy is true if another process has the
// database open for writing.
func tryShared(f *os.File) (busy bool, err error) {
	err = syscall.Flock(int(f.Fd()), syscall.LOCK_SH|syscall.LOCK_NB)
	return errors.Is(err, syscall.EWOULDBLOCK), err
}

// syncFolder makes the entries of an open directory durable.
func syncFolder(d *os.File) error { return d.Sync() }
