//go:build !linux

package fleet

import "time"

// ProcessorTime returns [ErrNoProcessorTime]: it is implemented only on Linux.
func ProcessorTime(int) (time.Duration, error) { return 0, ErrNoProcessorTime }
