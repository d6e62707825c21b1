package bluetooth

import (
	"errors"
	"fmt"

	"statnet/ecg/ble"
)

// ErrSilent means that the child sent nothing for three seconds.
var ErrSilent = errors.New("no frame for 3 s")

// EndError describes how a child ended unexpectedly.
type EndError struct {
	Cause ble.Cause // the cause that the child reported; 0 if none
	Text  string
	State string // of the process, e.g. "exit status 2"
	Tail  string // the end of its standard error, after a crash only
	Err   error  // why the parent killed it; nil if it did not
}

// Error implements error.
func (e *EndError) Error() string {
	switch {
	case e.Cause != 0:
		return fmt.Sprintf("radio child: %s: %s", e.Cause, e.Text)
	case e.Err != nil:
		return fmt.Sprintf("radio child killed: %v", e.Err)
	}
	return "radio child ended: " + e.State
}

// Unwrap returns the reason why the child was killed.
func (e *EndError) Unwrap() error { return e.Err }
