//go:build linux

package bluetooth

import (
	"golang.org/x/sys/unix"

	"statnet/internal/host"
)

// wanted lists the capabilities that the child needs to open an adapter.
var wanted = []uintptr{unix.CAP_NET_ADMIN, unix.CAP_NET_RAW}

// Held returns the wanted capabilities if this process can pass on all of them, and otherwise
// nil.
func Held() []uintptr {
	for _, c := range wanted {
		if !host.Permitted(c) {
			return nil
		}
	}
	return wanted
}

// DropPrivileges drops every capability from all threads of this process. Those that the child
// needs remain permitted, so that they can be passed on but not used.
//
// It fails in a program built with cgo; see [host.DropCapabilities].
func DropPrivileges() error { return host.DropCapabilities(nil, Held()) }
