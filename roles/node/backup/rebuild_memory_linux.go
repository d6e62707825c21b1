package backup

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// createInMemory returns a file that no file system has, and the path by which this process can open it until it is closed.
func createInMemory() (f *os.File, path string, err error) {
	fd, err := unix.MemfdCreate("statnet-key", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, "", fmt.Errorf("create a file in memory: %w", err)
	}
	path = fmt.Sprintf("/proc/self/fd/%d", fd)
	return os.NewFile(uintptr(fd), path), path, nil
}
