package host

import (
	"errors"
	"runtime"
	"slices"
)

// CheckProbes asks the system everything that a running node relies on, and returns the errors. A
// sandbox that forbids one of the calls would otherwise disable a guard unnoticed. The hardware is
// asked for only if identify is set.
func CheckProbes(dir string, identify bool) []error {
	_, clockErr := ClockSynchronised()
	_, memoryErr := Memory()
	_, _, diskErr := DiskFree(dir)
	errs := []error{clockErr, memoryErr, diskErr}
	if identify && runtime.GOOS == "linux" {
		errs = append(errs, hardware().err)
	}
	return slices.DeleteFunc(errs, func(err error) bool { return err == nil || errors.Is(err, ErrUnknown) })
}
