// Package bluez tests statnet against Debian's kernel, BlueZ and systemd. run.sh boots them in
// QEMU and runs these tests inside the guest; anywhere else the tests refuse to run.
//
//	statnet ── kernel ── hci0 ─┐                  ┌─ hci1 ── kernel ── bluetoothd ── strap
//	   └── bluetoothd          └─ emulated link ──┴─ hci2 ── kernel ── bluetoothd ── strap
//
// Pairing, key storage, address resolution, L2CAP and the straps' attribute server are those of
// the kernel and of BlueZ. The tests supply the controllers and the straps' values.
// CONTRIBUTING.md lists the scenarios and the limits.
package bluez
