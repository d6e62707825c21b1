//go:build e2e

package e2e

import (
	"fmt"
	"math"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"

	"statnet/test/ecgtest"
	"statnet/test/harness"
	"statnet/test/testkit"
)

// TestDemoOfRealRecordsIsExact compares the system's result for real ECG with sums computed directly
// from the detector's output. Every epoch, answer, sub-key and share is proven.
func TestDemoOfRealRecordsIsExact(t *testing.T) {
	args := []string{"demo", "--proofs", "--output", "json", "--stat", "summary"}
	var want harness.Totals
	for _, r := range []string{"100", "119", "208"} {
		r = filepath.Join(ecgtest.Dir(t), "mitdb", r)
		want.AddDetected(t, r)
		args = append(args, "--record", r)
	}
	out, errs := harness.Succeeds(t, args...)
	a := harness.Parse(t, out)
	for name, sum := range map[string]int64{"count": want.Count, "sum": want.Sum, "sum_squares": want.SumSquares, "pairs": want.Pairs,
		"sum_squared_differences": want.SumSquaredDifferences, "nn50": want.NN50, "rejected_beats": want.Rejected} {
		if got := a.Sum(t, name); got != sum {
			t.Errorf("sums.%s = %d, want %d", name, got, sum)
		}
	}
	values := harness.Decode[map[string]struct{ Value float64 }](t, string(a.Value))
	observed := float64(a.Sum(t, "observed_seconds"))
	for name, value := range map[string]float64{
		"mean":       want.Mean(),
		"variance":   want.Variance(),
		"rmssd":      math.Sqrt(float64(want.SumSquaredDifferences) / float64(want.Pairs)),
		"pnn50":      float64(want.NN50) / float64(want.Pairs),
		"heart_rate": 60 * float64(want.Count+want.Rejected) / observed, // all beats, accepted or not
	} {
		if got := values[name].Value; math.Abs(got-value) > 1e-5*max(1, value*1e-3) {
			t.Errorf("%s = %g, want %.6f", name, got, value)
		}
	}
	const length = 3 * 1805.6 // seconds of the records
	if observed > length || observed < 0.99*length {
		t.Errorf("%.0f s observed of %.0f", observed, length)
	}
	if a.Verification.Keys != "INSECURE TEST KEYS" || !strings.Contains(errs, "PROOFS: INSECURE TEST KEYS") {
		t.Errorf("keys = %q; somebody must say that they are test keys:\n%s", a.Verification.Keys, errs)
	}
}

// rrList writes n intervals that the 20 % rule accepts, and returns their sums.
func rrList(t *testing.T, file string, n int, seed uint64, rr func(*rand.Rand) int64) harness.Totals {
	t.Helper()
	list := []byte(harness.ListHead)
	var s harness.Totals
	random := rand.New(rand.NewPCG(seed, 1))
	at := int64(0)
	for range n {
		x := rr(random)
		at += x
		s.Accept(x)
		list = fmt.Appendf(list, "%d,%d\n", at, x)
	}
	testkit.Write(t, file, list)
	return s
}

// TestDemoOf302400RowsAGatewayIsExact is the customer's size: three days of
// beats on each of three gateways.
func TestDemoOf302400RowsAGatewayIsExact(t *testing.T) {
	t.Parallel()
	args := []string{"demo", "--quiet", "--output", "json", "--stat", "variance", "--proofs=false"}
	var want harness.Totals
	for i := range uint64(3) {
		file := filepath.Join(t.TempDir(), fmt.Sprintf("rr%d.csv", i))
		s := rrList(t, file, 302_400, i, func(r *rand.Rand) int64 { return 800 + r.Int64N(100) })
		want.Count, want.Sum, want.SumSquares = want.Count+s.Count, want.Sum+s.Sum, want.SumSquares+s.SumSquares
		args = append(args, "--rr", file)
	}
	out, _ := harness.Succeeds(t, args...)
	a := harness.Parse(t, out)
	for name, sum := range map[string]int64{"count": want.Count, "sum": want.Sum, "sum_squares": want.SumSquares, "rejected_beats": 0} {
		if got := a.Sum(t, name); got != sum {
			t.Errorf("sums.%s = %d, want %d", name, got, sum)
		}
	}
	if want.Count != 3*302_400 {
		t.Errorf("the test itself made %d intervals", want.Count)
	}
}
