package fleet

import (
	"fmt"
	"time"

	"golang.org/x/sys/unix"
)

// cpuClockSched selects the clock that counts the scheduled time of all threads
// of a process (CPUCLOCK_SCHED in Linux's posix-timers.h).
const cpuClockSched = 2

// ProcessorTime returns a process's user and system CPU time since its start.
func ProcessorTime(pid int) (time.Duration, error) {
	var t unix.Timespec
	// As clock_getcpuclockid(3) does.
	if err := unix.ClockGettime(int32(^pid<<3|cpuClockSched), &t); err != nil {
		return 0, fmt.Errorf("read the processor time of process %d: %w", pid, err)
	}
	return time.Duration(t.Nano()), nil
}
