package host

import (
	"errors"
	"fmt"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// ClockSynchronised reports whether a time server has set the clock since the
// machine was started, as the kernel knows it (adjtimex(2)).
func ClockSynchronised() (bool, error) {
	var t unix.Timex
	state, err := unix.Adjtimex(&t)
	return synchronised(state, &t, err)
}

// synchronised interprets the result of adjtimex(2).
func synchronised(state int, t *unix.Timex, err error) (bool, error) {
	if err != nil {
		return false, fmt.Errorf("ask the kernel about its clock: %w", err)
	}
	return state != unix.TIME_ERROR && t.Status&unix.STA_UNSYNC == 0, nil
}

// Memory returns the RAM that the kernel manages, in bytes.
func Memory() (uint64, error) {
	var info unix.Sysinfo_t
	if err := unix.Sysinfo(&info); err != nil {
		return 0, fmt.Errorf("ask the kernel about its memory: %w", err)
	}
	return uint64(info.Totalram) * uint64(info.Unit), nil
}

// DiskFree returns the space available to unprivileged processes on the file system of path, in
// bytes and as a percentage of its size.
func DiskFree(path string) (bytes uint64, percent int, err error) {
	var s unix.Statfs_t
	if err := unix.Statfs(path, &s); err != nil {
		return 0, 0, fmt.Errorf("read free space of %s: %w", path, err)
	}
	bytes, percent = freeSpace(&s)
	return bytes, percent, nil
}

func freeSpace(s *unix.Statfs_t) (bytes uint64, percent int) {
	if s.Blocks > 0 { // some virtual file systems have no blocks
		percent = int(s.Bavail * 100 / s.Blocks)
	}
	return s.Bavail * uint64(s.Bsize), percent
}

// Writable returns an error if this process can neither write to dir nor create it.
func Writable(dir string) error {
	for at := filepath.Clean(dir); ; at = filepath.Dir(at) {
		err := unix.Access(at, unix.W_OK|unix.X_OK)
		if errors.Is(err, unix.ENOENT) && at != filepath.Dir(at) {
			continue
		}
		if err != nil {
			return fmt.Errorf("%s cannot be written: %w", at, err)
		}
		return nil
	}
}
