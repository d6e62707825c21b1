// Package shim redirects an unmodified program's Bluetooth sockets to a
// simulator, using seccomp user notification.
//
//	statnet sim ──starts──▶ statnet shim-exec -- CMD        Start, here
//	                            │ filter installed, then exec
//	                            ▼
//	                          CMD: socket(AF_BLUETOOTH) ──seccomp──▶ supervisor ──▶ open(our end)
//	                            ◀── one end of a SEQPACKET pair ──────┘
//
// The filter also lets bind to a Bluetooth device and the five ioctls that
// take an adapter up, down and list it succeed without doing anything. It is
// inherited, so the children of CMD find the same adapter. No privilege is
// needed, only Linux 5.14 on amd64, arm64 or arm; elsewhere Start says why not.
//
// It is for tests and demonstrations: it is no sandbox, and everything that is
// not Bluetooth goes straight to the kernel.
package shim

import (
	"errors"
	"fmt"
	"io"
)

// ErrUnavailable reports that this machine cannot run the shim.
var ErrUnavailable = errors.New("the virtual radio needs seccomp user notification: Linux 5.14 on amd64, arm64 or arm")

// Command is the hidden command that Start runs in front of CMD.
const Command = "shim-exec"

// Open takes our end of a socket that the program opened: one HCI packet per
// Read and per Write. It must return soon and close conn when it is done.
type Open func(conn io.ReadWriteCloser)

// unavailable wraps ErrUnavailable with what was tried.
func unavailable(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrUnavailable, fmt.Sprintf(format, args...))
}
