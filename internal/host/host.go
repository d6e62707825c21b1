// Package host queries the machine on which a process runs: clock synchronisation, memory, free
// disk space, hardware identity and file owners. It also reports the process's state to systemd
// and drops capabilities. On systems other than Linux most queries return [ErrUnknown].
package host

import "errors"

// ErrUnknown means that this system does not provide the information.
var ErrUnknown = errors.New("not known on this system")
