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

// synchronised reads an answer of adjtimex(2).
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

// DiskFree returns the room for unprivileged processes where path is, in bytes,
// and its share of the whole in percent.
func DiskFree(path string) (bytes uint64, percent int, err error) {
	var s unix.Statfs_t
	if err := unix.Statfs(path, &s); err != nil {
		return 0, 0, fmt.Errorf("ask for the room on %s: %w", path, err)
	}
	bytes, percent = room(&s)
	return bytes, percent, nil
}

func room(s *unix.Statfs_t) (bytes uint64, percent int) {
	if s.Blocks > 0 { // some file systems of the kernel have none
		percent = int(s.Bavail * 100 / s.Blocks)
	}
	return s.Bavail * uint64(s.Bsize), percent
}

// Writable reports why a directory cannot be written, or made, by this process.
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
