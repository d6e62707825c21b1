// Package bluetooth is the parent's side of the radio child. The Bluetooth library runs in that
// separate process because any device in range can crash it.
//
//	Child.Run ──order, drops──▶ stdin │ statnet radio │ fd 3 ──frames──▶ reader ──queue──▶ out
//	     │ 3 s without a frame, or a malformed frame: killed                └─ full: overflow
//
// The package also reads patch profiles. Decisions about patches and timestamps are left to
// package ecg/ble and the gateway. [Child.Run] starts one child, and the caller calls it again
// to restart.
package bluetooth
