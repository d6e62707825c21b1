//go:build !linux

package host

// ClockSynchronised returns [ErrUnknown].
func ClockSynchronised() (bool, error) { return false, ErrUnknown }

// Memory returns [ErrUnknown].
func Memory() (uint64, error) { return 0, ErrUnknown }

// DiskFree returns [ErrUnknown].
func DiskFree(string) (bytes uint64, percent int, err error) { return 0, 0, ErrUnknown }

// DropCapabilities does nothing, because capabilities are specific to Linux.
func DropCapabilities() error { return nil }

// Writable checks nothing and returns nil.
func Writable(string) error { return nil }
