//go:build linux && (amd64 || arm64 || arm)

package shim

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"
)

// Exec is the hidden command: it installs the filter, hands the listener to
// the supervisor at the other end of socket sock, closes both and becomes argv.
// It returns only if that was impossible; the supervisor is told as well.
func Exec(sock int, argv []string) error {
	runtime.LockOSThread() // the filter is on the thread that execs
	err := become(sock, argv)
	_ = unix.Sendmsg(sock, []byte(err.Error()), nil, nil, 0)
	return err
}

func become(sock int, argv []string) error {
	if len(argv) == 0 {
		return fmt.Errorf("%s: needs a command after --", Command)
	}
	path, err := exec.LookPath(argv[0])
	if err != nil {
		return fmt.Errorf("%s: %w", Command, err)
	}
	listener, err := install()
	if err != nil {
		return err
	}
	if err := unix.Sendmsg(sock, nil, unix.UnixRights(listener), nil, 0); err != nil {
		return unavailable("send the listener over descriptor %d: %v", sock, err)
	}
	_ = unix.Close(listener)
	unix.CloseOnExec(sock) // kept until exec, to report that it failed
	// The program must not find the machine's bluetoothd, or it would choose a real adapter.
	if err := os.Setenv("DBUS_SYSTEM_BUS_ADDRESS", "unix:path=/dev/null"); err != nil {
		return fmt.Errorf("%s: %w", Command, err)
	}
	return fmt.Errorf("run %s: %w", path, syscall.Exec(path, argv, os.Environ()))
}
