//go:build linux && (amd64 || arm64 || arm)

package shim

import (
	"fmt"
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	sockaddrHCISize = 6

	offsetNr, offsetArch = 0, 4
	offsetArgs           = 16 // eight bytes each, low word first on little endian
)

// auditArch names the architecture whose system calls the filter looks at.
var auditArch = map[string]uint32{"amd64": unix.AUDIT_ARCH_X86_64, "arm64": unix.AUDIT_ARCH_AARCH64, "arm": unix.AUDIT_ARCH_ARM}[runtime.GOARCH]

// adapterCalls are HCIDEVUP, DOWN, RESET, GETDEVLIST and GETDEVINFO. A device
// list that stays as zeroed as it was passed in reads as hci0.
var adapterCalls = []uint32{0x400448c9, 0x400448ca, 0x400448cb, 0x800448d2, 0x800448d3}

// filter is the program of the package comment. Its jumps are counted from the
// next instruction; the three endings are last.
func filter() []unix.SockFilter {
	load := func(at uint32) unix.SockFilter {
		return unix.SockFilter{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: at}
	}
	equal := func(k uint32, yes, no uint8) unix.SockFilter {
		return unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: k, Jt: yes, Jf: no}
	}
	end := func(k uint32) unix.SockFilter { return unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K, K: k} }
	const allow, notify, skip = 17, 18, 19 // where the endings are
	p := []unix.SockFilter{
		0: load(offsetArch), 1: equal(auditArch, 0, allow-2),
		2: load(offsetNr),
		3: equal(unix.SYS_SOCKET, 7-4, 0), 4: equal(unix.SYS_BIND, 9-5, 0), 5: equal(unix.SYS_IOCTL, 11-6, 0), 6: end(unix.SECCOMP_RET_ALLOW),
		7: load(offsetArgs), 8: equal(unix.AF_BLUETOOTH, notify-9, allow-9),
		9: load(offsetArgs + 2*8), 10: equal(sockaddrHCISize, skip-11, allow-11),
		11: load(offsetArgs + 1*8),
	}
	for _, call := range adapterCalls {
		p = append(p, equal(call, uint8(skip-len(p)-1), 0))
	}
	return append(p, end(unix.SECCOMP_RET_ALLOW), end(unix.SECCOMP_RET_USER_NOTIF), end(unix.SECCOMP_RET_ERRNO)) // error 0: the call is skipped
}

// install puts the filter on this thread and everything it becomes, and
// returns the listener. The caller has locked the thread.
func install() (listener int, err error) {
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return -1, unavailable("no_new_privs: %v", err)
	}
	p := filter()
	prog := unix.SockFprog{Len: uint16(len(p)), Filter: &p[0]}
	fd, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, unix.SECCOMP_FILTER_FLAG_NEW_LISTENER, uintptr(unsafe.Pointer(&prog)))
	switch errno {
	case 0:
		return int(fd), nil
	case unix.EBUSY:
		return -1, unavailable("another supervisor already listens to this process")
	}
	return -1, unavailable("seccomp: %v", errno)
}

// Available returns an error if this machine cannot run the shim. Only Start
// detects that another supervisor already listens to this process.
func Available() error {
	action := uint32(unix.SECCOMP_RET_USER_NOTIF)
	if _, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_GET_ACTION_AVAIL, 0, uintptr(unsafe.Pointer(&action))); errno != 0 {
		return unavailable("user notification: %v", errno)
	}
	var u unix.Utsname
	if err := unix.Uname(&u); err != nil {
		return unavailable("uname: %v", err)
	}
	var major, minor int
	release := unix.ByteSliceToString(u.Release[:])
	if _, err := fmt.Sscanf(release, "%d.%d", &major, &minor); err == nil && (major < 5 || major == 5 && minor < 14) {
		return unavailable("this is Linux %s", release)
	}
	return nil
}
