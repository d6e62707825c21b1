package zk

import (
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/consensys/gnark-crypto/ecc"
	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"statnet/crypto/zk/msm"
	"statnet/test/must"
)

// cpuTime returns the CPU time of this process, user and system.
func cpuTime(t testing.TB) time.Duration {
	t.Helper()
	var u syscall.Rusage
	must.OK(t, syscall.Getrusage(syscall.RUSAGE_SELF, &u))
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// median runs f n times and returns the median CPU time.
func median(t testing.TB, n int, f func()) time.Duration {
	t.Helper()
	var all []time.Duration
	for range n {
		start := cpuTime(t)
		f()
		all = append(all, cpuTime(t)-start)
	}
	slices.Sort(all)
	return all[n/2]
}

// perCall returns the CPU time of one call, the median of five series of n: the
// clock of the kernel is too coarse for one call of a millisecond.
func perCall(t testing.TB, n int, f func()) time.Duration {
	t.Helper()
	return median(t, 5, func() {
		for range n {
			f()
		}
	}) / time.Duration(n)
}

// reference returns R: the median CPU time of one multi-exponentiation of
// 32,768 points by one task. Budgets are multiples of it, so that they hold on
// a slow machine too.
func reference(t testing.TB) time.Duration {
	t.Helper()
	const n = 1 << 15
	scalars := make([]fr.Element, n)
	for i := range scalars {
		_, err := scalars[i].SetRandom()
		must.OK(t, err)
	}
	_, _, g, _ := bn254.Generators()
	points := msm.Multiples(g, scalars)
	return median(t, 5, func() {
		_, err := new(bn254.G1Affine).MultiExp(points, scalars, ecc.MultiExpConfig{NbTasks: 1})
		must.OK(t, err)
	})
}

// resetPeak returns free memory to the system and, on Linux, resets the peak that peakMB reads.
func resetPeak() {
	debug.FreeOSMemory()
	_ = os.WriteFile("/proc/self/clear_refs", []byte("5"), 0) // absent elsewhere
}

// peakMB is the largest patient size of this process since the reset, on Linux;
// elsewhere the Go heap.
func peakMB() float64 {
	b, err := os.ReadFile("/proc/self/status")
	if err != nil {
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return float64(m.HeapSys) / (1 << 20)
	}
	_, rest, _ := strings.Cut(string(b), "VmHWM:")
	kb, err := strconv.Atoi(strings.TrimSpace(strings.SplitN(rest, "kB", 2)[0]))
	if err != nil {
		return 0
	}
	return float64(kb) / 1024
}

// loadAverage says how busy the machine is; a figure without it means little.
func loadAverage() string {
	b, err := os.ReadFile("/proc/loadavg")
	if err != nil {
		return "unknown"
	}
	return strings.Join(strings.Fields(string(b))[:2], " ")
}
