// Package ble_test drives the Bluetooth side end to end: the built binary under
// the virtual radio, with the faults that have been seen to kill or hang the
// library.
//
//	radio.Radio ──shim──▶ statnet radio ──fd 3──▶ driver: restarts, losses, gaps
//
// `make test` runs 15 seconds of it, `make ble` all (-tags long), and
// STATNET_SOAK=1h watches the memory for longer. It needs seccomp user
// notification and skips without it, unless CI=true. Nothing here has met a real
// adapter.
package ble
