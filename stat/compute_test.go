package stat_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"math"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"statnet/stat"
	"statnet/test/must"
	"statnet/test/testkit"
)

// wardBeats are the intervals of two patients with different means.
func wardBeats() [][]int32 {
	slow, fast := make([]int32, 200), make([]int32, 300)
	for i := range slow {
		slow[i] = int32(1000 + i%7*10)
	}
	for i := range fast {
		fast[i] = int32(600 + i%5*40)
	}
	return [][]int32{slow, fast}
}

// totalsOf are those of intervals that follow each other, and prev if that is not 0.
func totalsOf(prev int32, rrs ...int32) (x stat.Totals) {
	for _, rr := range rrs {
		x.Accept(rr, prev)
		prev = rr
	}
	return x
}

// ward are the sums of wardBeats, each patient at a gateway of his own.
func ward(t *testing.T) stat.Sums {
	t.Helper()
	var parts [][]stat.Totals
	for _, rrs := range wardBeats() {
		parts = append(parts, []stat.Totals{totalsOf(0, rrs...)})
	}
	parts[0][0].OBS, parts[1][0].OBS, parts[1][0].REJ = 300, 290, 80
	return openParts(t, parts)
}

// compute returns the result of q. Cells of fewer than k patients are suppressed.
func compute(t *testing.T, spec stat.Spec, s stat.Sums, k uint64) stat.Result {
	t.Helper()
	r, err := stat.ComputeCohort(spec, s, k)
	must.OK(t, err)
	return r
}

func jsonOf(t *testing.T, value any) []byte {
	t.Helper()
	b, err := json.Marshal(value)
	must.OK(t, err)
	return b
}

// TestGoldenResults pins the JSON result of every statistic, because users depend on it. The
// numbers in it are checked by TestResultsFollowTheDefinitions.
func TestGoldenResults(t *testing.T) {
	s := ward(t)
	var got bytes.Buffer
	for _, spec := range append(specs(), stat.Spec{Statistic: stat.Histogram, Signal: stat.RR, Bins: 8}) {
		for _, k := range []uint64{1, 3} {
			s.Sel = spec.Selection()
			r := compute(t, spec, s, k)
			b := jsonOf(t, r)
			if k == 3 && !strings.Contains(string(b), `"patients":"\u003c3"`) {
				t.Errorf("%s of %s of 2 patients, at least 3 wanted: not hidden", spec.Statistic, spec.Signal)
			}
			if k == 1 || spec == (stat.Spec{Statistic: stat.Mean, Signal: stat.RR}) {
				got.Write(append(b, '\n'))
			}
		}
	}
	testkit.Golden(t, filepath.Join("testdata", "results.golden.json"), got.Bytes())
}

// TestAbsentValues checks that a divisor of zero gives an absent value, never 0 or NaN.
func TestAbsentValues(t *testing.T) {
	none := stat.Sums{Gateways: 1}
	one := openParts(t, [][]stat.Totals{{totalsOf(0, 800)}})
	for _, spec := range specs() {
		none.Sel = spec.Selection()
		r := compute(t, spec, none, 1)
		b := jsonOf(t, r)
		if slices.Contains([]stat.Statistic{stat.Count, stat.Sum}, spec.Statistic) {
			if r.Value.Number != "0" {
				t.Errorf("%s of no beats = %s, want 0", spec.Statistic, r.Value.Number)
			}
		} else if r.Value.Object == nil && !r.Value.Absent() {
			t.Errorf("%s of no beats = %s, want an absent value", spec.Statistic, r.Value.Number)
		}
		if bytes.Contains(b, []byte("NaN")) || r.Parts != nil || len(r.Notes) == 0 {
			t.Errorf("%s of no beats: %s, want no parts, no NaN and a note", spec.Statistic, b)
		}
		if spec.Statistic == stat.Profile {
			continue
		}
		r = compute(t, spec, one, 1)
		needsTwo := slices.Contains([]stat.Statistic{stat.Variance, stat.StdDev, stat.RMSSD, stat.PNN50, stat.CV}, spec.Statistic)
		if needsTwo != r.Value.Absent() {
			t.Errorf("%s of one beat: absent = %v, want %v", spec.Statistic, r.Value.Absent(), needsTwo)
		}
	}
}

// TestPartsAddUp checks that within + between = total for any cohort, as printed, and that a single
// patient has no between-patient part.
func TestPartsAddUp(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 6))
	for range 200 {
		patients := make([]stat.Totals, 1+r.IntN(5))
		for p := range patients {
			mean := 400 + r.IntN(900)
			for range 2 + r.IntN(40) {
				patients[p].Accept(int32(mean+r.IntN(100)), 0)
			}
		}
		s := openParts(t, [][]stat.Totals{patients})
		for _, signal := range []stat.Signal{stat.RR, stat.HR} {
			res := compute(t, stat.Spec{Statistic: stat.Variance, Signal: signal}, s, 1)
			total, _ := res.Value.Number.Float()
			within, _ := res.Parts.Within.Float()
			between, ok := res.Parts.Between.Float()
			if !ok || within < 0 || between < 0 || math.Abs(within+between-total) > 1e-9*total {
				t.Fatalf("%s: within %v + between %v != total %v", signal, res.Parts.Within, res.Parts.Between, res.Value.Number)
			}
			if len(patients) == 1 && res.Parts.Between != "0" {
				t.Fatalf("%s: between one patient = %v, want 0", signal, res.Parts.Between)
			}
		}
	}
}

// TestVarianceIsExact uses sums near 2^62 that a float64 cannot hold.
func TestVarianceIsExact(t *testing.T) {
	const n = 3_000_000_000
	s := stat.Sums{Gateways: 1, Patients: 1, N: n, S1: n*1000 + 1, S2: n*1_000_000 + 2001, Sel: 0xffff}
	r := compute(t, stat.Spec{Statistic: stat.Variance, Signal: stat.RR}, s, 1)
	// Σ(x−1000)² = 2001 − 2000·1 = 1, so the variance is 1/n to ten places.
	if r.Value.Number != "0" {
		t.Errorf("variance of n equal intervals and one 1 ms longer = %s, want 0 (3.3e-10 rounded)", r.Value.Number)
	}
}

func TestComputeRefusesOtherSums(t *testing.T) {
	s := ward(t)
	s.Sel = stat.Spec{Statistic: stat.Mean, Signal: stat.RR}.Selection()
	if _, err := stat.Compute(stat.Spec{Statistic: stat.Variance, Signal: stat.RR}, s); !errors.Is(err, stat.ErrNotOpened) {
		t.Errorf("variance of sums without squares: %v, want ErrNotOpened", err)
	}
	if _, err := stat.Compute(stat.Spec{Statistic: "mode", Signal: stat.RR}, s); !errors.Is(err, stat.ErrSpec) {
		t.Errorf("unknown statistic: %v, want ErrSpec", err)
	}
}

func TestScreeningFlagIsLabelled(t *testing.T) {
	r := compute(t, stat.Spec{Statistic: stat.Arrhythmia, Signal: stat.RR}, ward(t), 1)
	b := jsonOf(t, r)
	const line = "screening hint, not a diagnosis; not a medical device"
	if strings.Count(string(b), line) != 2 {
		t.Errorf("%s\nwant the line %q in the flag and in the notes", b, line)
	}
	if strings.Contains(string(b), "fibrillation") {
		t.Error("the flag says irregular, never atrial fibrillation")
	}
}
