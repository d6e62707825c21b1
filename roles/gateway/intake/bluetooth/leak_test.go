//go:build linux

package bluetooth

import (
	"os"
	"runtime/debug"
	"testing"

	"go.uber.org/goleak"

	"statnet/test/level"
	"statnet/test/must"
)

// TestEndedChildrenLeaveNothing starts real processes, which the collector's simulated week cannot.
func TestEndedChildrenLeaveNothing(t *testing.T) {
	defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
	defer debug.SetGCPercent(debug.SetGCPercent(-1)) // a finalizer would close a leaked file
	filesAfter := func(children int) int {
		for i := range children {
			_, err := run(t, []string{"panic", "exit", "garbage"}[i%3], 10)
			must.Equal(t, err != nil, true)
		}
		files, err := os.ReadDir("/proc/self/fd")
		must.OK(t, err)
		return len(files)
	}
	children := 6
	if level.Long {
		children = 7 * 24
	}
	before := filesAfter(1)
	must.Equal(t, filesAfter(children), before)
}
