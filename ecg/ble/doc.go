// Package ble turns the Bluetooth LE notifications of ECG patches into
// timestamped samples.
//
//	radio child ──fd 3──▶ Reader ──Frame──▶ Profile: decode ──▶ Timeline ──▶ segments, samples, gaps
//	     ▲                                                          │
//	     └──stdin── Order                                           └─ TimeOf(index), label
//
// The radio child, package ecg/ble/radio, is a separate process because any
// device in range can crash the Bluetooth library (docs/ARCHITECTURE.md,
// "Bluetooth"). This package does not import that library, reads no clock, uses
// no randomness, and does I/O only on the readers and writers it is given.
//
// Package ecg detects the beats. This package does not know who wears a patch
// and does not authenticate devices: unless a patch is paired, its link is
// neither encrypted nor authenticated.
package ble
