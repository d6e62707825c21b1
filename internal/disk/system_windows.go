package disk

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/windows"
)

// Free returns the bytes available to this user on the file system of dir.
func Free(dir string) (int64, error) {
	path, err := windows.UTF16PtrFromString(dir)
	if err != nil {
		return 0, fmt.Errorf("ask free space of %s: %w", dir, err)
	}
	var free uint64
	if err := windows.GetDiskFreeSpaceEx(path, &free, nil, nil); err != nil {
		return 0, fmt.Errorf("ask free space of %s: %w", dir, err)
	}
	return int64(min(free, 1<<62)), nil
}

// tryShared tries to take bbolt's lock, which covers the file's last possible byte, in shared
// mode. busy is true if another process has the database open for writing.
func tryShared(f *os.File) (busy bool, err error) {
	last := ^uint32(0)
	err = windows.LockFileEx(windows.Handle(f.Fd()), windows.LOCKFILE_FAIL_IMMEDIATELY, 0, 1, 0, &windows.Overlapped{Offset: last, OffsetHigh: last})
	return errors.Is(err, windows.ERROR_LOCK_VIOLATION) || errors.Is(err, windows.ERROR_IO_PENDING), err
}

// syncFolder does nothing: Windows keeps names with their files.
func syncFolder(*os.File) error { return nil }
