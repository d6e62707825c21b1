//go:build !linux

package host

// ClockSynchronised does not know.
func ClockSynchronised() (bool, error) { return false, ErrUnknown }

// Memory does not know.
func Memory() (uint64, error) { return 0, ErrUnknown }

// DiskFree does not know.
func DiskFree(string) (bytes uint64, percent int, err error) { return 0, 0, ErrUnknown }

// BindLowPorts has no meaning here.
const BindLowPorts = 0

// Permitted knows of none.
func Permitted(uintptr) bool { return false }

// DropCapabilities has nothing to drop: capabilities are Linux's.
func DropCapabilities(_, _ []uintptr) error { return nil }

// Writable does not know, and finds nothing wrong.
func Writable(string) error { return nil }
