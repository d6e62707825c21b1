//go:build !linux

// Package radio is the process that runs the Bluetooth library, on Linux.
package radio

import (
	"context"
	"errors"
	"fmt"
	"io"

	"statnet/ecg/ble"
)

// ExitError reports why the child stopped.
type ExitError struct {
	Cause ble.Cause
	Text  string
}

// Error implements error.
func (e *ExitError) Error() string { return fmt.Sprintf("radio child: %v: %s", e.Cause, e.Text) }

// Run returns an error, because the library supports only Linux.
func Run(context.Context, io.Reader, io.Writer) error {
	return errors.New("Bluetooth patches need Linux")
}
