//go:build unix

package stick

import (
	"io/fs"
	"os"
	"syscall"
)

// withoutWaiting opens a FIFO or a terminal that has just replaced a file, without waiting for it or adopting it.
const withoutWaiting = syscall.O_NONBLOCK | syscall.O_NOCTTY

// isOurs reports whether root or the user of this process owns a file. The desk's service is not root,
// but may read root's files.
func isOurs(info fs.FileInfo) bool {
	s, ok := info.Sys().(*syscall.Stat_t)
	return ok && isTrustedOwner(int(s.Uid), os.Geteuid())
}

func isTrustedOwner(owner, process int) bool { return owner == 0 || owner == process }

// onDifferentDevices is the real [mountTest]. A folder of the same disk does not pass it, even if it is bind-mounted.
func onDifferentDevices(dir, parent fs.FileInfo) bool {
	a, okA := dir.Sys().(*syscall.Stat_t)
	b, okB := parent.Sys().(*syscall.Stat_t)
	return okA && okB && a.Dev != b.Dev
}
