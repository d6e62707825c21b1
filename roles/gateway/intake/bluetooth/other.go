//go:build !linux

package bluetooth

import (
	"context"
	"errors"

	"statnet/ecg/ble"
)

// Queue is how many frames may wait for their reader.
const Queue = 65_536

// Child is one run of the radio child; only Linux has it.
type Child struct {
	Order ble.Order
	Path  string
	Args  []string
}

// EndError says how a child ended.
type EndError struct {
	Cause             ble.Cause
	Text, State, Tail string
	Err               error
}

// Error implements error.
func (e *EndError) Error() string { return e.Text }

// Run refuses.
func (c *Child) Run(context.Context, chan<- ble.Frame) error {
	return &EndError{Cause: ble.CauseNotOpenable, Text: "Bluetooth needs Linux"}
}

// Drop does nothing.
func (c *Child) Drop(uint16) {}

// Update does nothing.
func (c *Child) Update(ble.Order) {}

// Sleep does nothing.
func (c *Child) Sleep(uint16) {}

// Held returns nothing.
func Held() []uintptr { return nil }

// DropPrivileges refuses.
func DropPrivileges() error { return errors.New("capabilities need Linux") }
