//go:build e2e

package e2e

import (
	"encoding/csv"
	"fmt"
	"math"
	"math/rand/v2"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"statnet/test/ecgtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

// totals are the sums of some beats, computed here a second time, from the text
// that `statnet ecg detect` prints or from an RR list.
type totals struct {
	n, s1, s2, m, d2, nn50, rejected int64
	prev                             int64 // of the last beat, if accepted
}

func (s *totals) accept(rr int64) {
	s.n++
	s.s1 += rr
	s.s2 += rr * rr
	if s.prev > 0 {
		d := rr - s.prev
		s.m++
		s.d2 += d * d
		if d > 50 || d < -50 {
			s.nn50++
		}
	}
	s.prev = rr
}

// detected adds the beats of one record.
func (s *totals) detected(t *testing.T, record string) {
	t.Helper()
	out, _ := succeeds(t, "ecg", "detect", record, "--output", "csv")
	rows, err := csv.NewReader(strings.NewReader(out)).ReadAll()
	must.OK(t, err)
	s.prev = 0
	for _, row := range rows[1:] {
		flags := "+" + row[3] + "+"
		switch {
		case strings.Contains(flags, "+first+"):
			s.prev = 0
		case strings.Contains(flags, "+range+"), strings.Contains(flags, "+jump+"), strings.Contains(flags, "+quality+"):
			s.rejected++
			s.prev = 0
		default:
			rr, err := strconv.ParseInt(row[2], 10, 32)
			must.OK(t, err)
			s.accept(rr)
		}
	}
}

// TestDemoOfRealRecordsIsExact compares the system's result for real ECG with sums computed directly
// from the detector's output. Every epoch, answer, sub-key and share is proven.
func TestDemoOfRealRecordsIsExact(t *testing.T) {
	args := []string{"demo", "--proofs", "--output", "json", "--stat", "summary"}
	var want totals
	for _, r := range []string{"100", "119", "208"} {
		r = filepath.Join(ecgtest.Dir(t), "mitdb", r)
		want.detected(t, r)
		args = append(args, "--record", r)
	}
	out, errs := succeeds(t, args...)
	a := parse(t, out)
	for name, sum := range map[string]int64{"count": want.n, "sum": want.s1, "sum_squares": want.s2, "pairs": want.m,
		"sum_squared_differences": want.d2, "nn50": want.nn50, "rejected_beats": want.rejected} {
		if got := a.sum(t, name); got != sum {
			t.Errorf("sums.%s = %d, want %d", name, got, sum)
		}
	}
	values := decode[map[string]struct{ Value float64 }](t, string(a.Value))
	mean := float64(want.s1) / float64(want.n)
	observed := float64(a.sum(t, "observed_seconds"))
	for name, value := range map[string]float64{
		"mean":       mean,
		"variance":   (float64(want.s2) - mean*float64(want.s1)) / float64(want.n-1),
		"rmssd":      math.Sqrt(float64(want.d2) / float64(want.m)),
		"pnn50":      float64(want.nn50) / float64(want.m),
		"heart_rate": 60 * float64(want.n+want.rejected) / observed, // all beats, accepted or not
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

const listHead = "time_ms,rr_ms\n"

// rrList writes n intervals that the 20 % rule accepts, and returns their sums.
func rrList(t *testing.T, file string, n int, seed uint64, rr func(*rand.Rand) int64) totals {
	t.Helper()
	list := []byte(listHead)
	var s totals
	random := rand.New(rand.NewPCG(seed, 1))
	at := int64(0)
	for range n {
		x := rr(random)
		at += x
		s.accept(x)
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
	var want totals
	for i := range uint64(3) {
		file := filepath.Join(t.TempDir(), fmt.Sprintf("rr%d.csv", i))
		s := rrList(t, file, 302_400, i, func(r *rand.Rand) int64 { return 800 + r.Int64N(100) })
		want.n, want.s1, want.s2 = want.n+s.n, want.s1+s.s1, want.s2+s.s2
		args = append(args, "--rr", file)
	}
	out, _ := succeeds(t, args...)
	a := parse(t, out)
	for name, sum := range map[string]int64{"count": want.n, "sum": want.s1, "sum_squares": want.s2, "rejected_beats": 0} {
		if got := a.sum(t, name); got != sum {
			t.Errorf("sums.%s = %d, want %d", name, got, sum)
		}
	}
	if want.n != 3*302_400 {
		t.Errorf("the test itself made %d intervals", want.n)
	}
}
