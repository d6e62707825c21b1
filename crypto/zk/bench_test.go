package zk

import (
	"fmt"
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

// mostProve is the most CPU that a proof of each circuit's sample may cost, in R.
var mostProve = map[Circuit]float64{Epoch: 2.2, Answer4: 4, Answer16: 7.5, KeyShare: 3.3, KeySwitch: 6}

// Most CPU of verifying, in R: 5 ms alone, 1.2 ms in a batch of 128, statement
// and evaluation included, where R is 157 ms.
const (
	mostVerify = 5.0 / 157
	mostBatch  = 1.2 / 157
)

// budgetRounds is how often a circuit is measured before it counts as too dear: a
// neighbour on the machine takes caches and memory from one of the two figures that
// are compared, but not again and again.
const budgetRounds = 4

// TestProofsStayInBudget holds the median of three proofs of each circuit, and
// their verification, against the budgets. Constraints are held by
// TestCircuitsHaveTheDocumentedSize.
func TestProofsStayInBudget(t *testing.T) {
	k := fullKeys(t)
	for _, d := range definitions() {
		for round := 1; ; round++ {
			over := overBudget(t, k, d)
			if len(over) == 0 {
				break
			}
			if round == budgetRounds {
				t.Errorf("%s in %d rounds: %v", d.name, round, over)
				break
			}
		}
	}
}

// overBudget measures one circuit relative to R and returns the costs that exceed their budget.
func overBudget(t *testing.T, k *Keys, d definition) (over []string) {
	t.Helper()
	var it Item
	r := reference(t)
	prove := median(t, 3, func() { it = provenSample(t, k, d.name) })
	verify := perCall(t, 10, func() { must.OK(t, k.Verify(it.Statement, it.Proof)) })
	items := slices.Repeat([]Item{it}, 128)
	batch := median(t, 3, func() { wantBad(t, k, items) }) / 128
	for _, x := range []struct {
		what string
		cost time.Duration
		most float64
	}{
		{"a proof", prove, mostProve[d.name]}, {"verifying one", verify, mostVerify}, {"verifying one of 128", batch, mostBatch},
	} {
		ratio := float64(x.cost) / float64(r)
		t.Logf("%-9s %-20s CPU %8.2f ms, R = %.0f ms, ratio %.4f, budget %.4f", d.name, x.what, float64(x.cost)/1e6, float64(r)/1e6, ratio, x.most)
		if ratio > x.most {
			over = append(over, fmt.Sprintf("%s costs %.4f R, budget %.4f", x.what, ratio, x.most))
		}
	}
	return over
}

// resetPeak returns free memory to the system and, on Linux, resets the peak that peakMB reads.
func resetPeak() {
	debug.FreeOSMemory()
	_ = os.WriteFile("/proc/self/clear_refs", []byte("5"), 0) // absent elsewhere
}

// peakMB is the largest resident size of this process since the reset, on Linux;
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
