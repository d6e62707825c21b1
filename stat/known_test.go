package stat_test

import (
	"math"
	"testing"

	"statnet/stat"
	"statnet/test/ecgtest"
	"statnet/test/must"
)

// The known answers of the epoch and the window circuits: (RR, gap before) of
// six beats; a beat after a gap makes no pair.
func exampleEpoch() (t stat.Totals) {
	var prev int32
	for _, b := range []struct {
		rr  int32
		gap int64
	}{{800, 1795330200200}, {800, 0}, {900, 0}, {600, 0}, {640, 5000}, {639, 0}} {
		if b.gap != 0 {
			prev = 0
		}
		t.Accept(b.rr, prev)
		prev = b.rr
	}
	t.OBS, t.REJ = 10, 2
	return t
}

func TestKnownEpoch(t *testing.T) {
	want := stat.Totals{N: 6, M: 4, NN50: 2, NIRR: 2, S1: 4379, S2: 3267921, D2: 100001, H1: 5044, H2: 4331454, OBS: 10, REJ: 2}
	for bin, n := range map[int]uint64{15: 1, 16: 1, 17: 1, 25: 2, 30: 1} {
		want.Bins[bin] = n
	}
	if got := exampleEpoch(); got != want {
		t.Errorf("totals of the known epoch =\n%+v, want\n%+v", got, want)
	}
}

func TestKnownWindowPlaintext(t *testing.T) {
	head := []uint16{1, 1, 0, 0, 0, 6, 0, 0, 0, 283, 1, 0, 0, 3409, 797, 0, 0, 4, 0, 0, 0, 1697, 24, 0, 0, 2, 0, 0, 0, 2,
		0, 0, 0, 948, 1, 0, 0, 1982, 1057, 0, 0, 10, 0, 0, 0, 2, 0, 0, 0, 2349, 17, 0, 0, 1020, 22, 0, 0}
	var want stat.Plaintext
	copy(want[:], head)
	for _, at := range []int{158, 160, 162, 188} {
		want[at] = 1
	}
	want[178] = 2
	got := encode(t, 0xffff, exampleEpoch())
	if got != want {
		t.Errorf("plaintext of the known window =\n%v, want\n%v", got, want)
	}
	s, err := stat.Decode(widen(got), 0xffff)
	must.OK(t, err)
	if s.WRR != 71981 || s.WH != 91132 || s.Gateways != 1 || s.Patients != 1 {
		t.Errorf("W_RR, W_h, providers, patients = %d, %d, %d, %d, want 71981, 91132, 1, 1", s.WRR, s.WH, s.Gateways, s.Patients)
	}
}

// TestKnownRates checks heart rate and bin of intervals at both sides of every
// change of bin width.
func TestKnownRates(t *testing.T) {
	for _, tt := range []struct {
		rr   int32
		bin  int
		rate int32
	}{{200, 0, 3000}, {243, 1, 2469}, {399, 4, 1504}, {400, 5, 1500}, {799, 24, 751}, {855, 27, 702}, {1000, 35, 600},
		{1199, 44, 500}, {1200, 45, 500}, {1499, 54, 400}, {1500, 55, 400}, {1999, 59, 300}, {2000, 60, 300},
		{2749, 62, 218}, {2750, 63, 218}, {3000, 63, 200}} {
		if got := stat.Bin(tt.rr); got != tt.bin {
			t.Errorf("Bin(%d) = %d, want %d", tt.rr, got, tt.bin)
		}
		if got := stat.Rate(tt.rr); got != tt.rate {
			t.Errorf("Rate(%d) = %d, want %d", tt.rr, got, tt.rate)
		}
	}
	for rr := int32(stat.MinRR); rr <= stat.MaxRR; rr++ {
		k := stat.Bin(rr)
		if rr < stat.BinEdge(k) || (rr >= stat.BinEdge(k+1) && rr != stat.MaxRR) {
			t.Fatalf("Bin(%d) = %d with edges [%d, %d)", rr, k, stat.BinEdge(k), stat.BinEdge(k+1))
		}
		if got, want := stat.Rate(rr), int32(math.Floor(600_000/float64(rr)+0.5)); got != want {
			t.Fatalf("Rate(%d) = %d, want %d", rr, got, want)
		}
	}
}

// TestCleanRecords checks the sums of all annotated beats under the range and
// 20 % rules.
func TestCleanRecords(t *testing.T) {
	for _, tt := range []struct {
		record                             string
		rejected                           uint64
		n, s1, s2, m, d2, nn50, h1         uint64
		irregular, windows, largestCounted int
	}{
		{"100", 70, 2202, 1750261, 1394073461, 2166, 1644194, 116, 1665656, 0, 17, 24},
		{"119", 1158, 828, 743165, 668472353, 672, 714770, 87, 554870, 9, 15, 106},
		{"203", 1857, 1122, 665307, 431497601, 451, 2034344, 207, 1260360, 23, 23, 116},
		{"207", 207, 1646, 1451210, 1314754264, 1623, 1747876, 169, 1159397, 1, 12, 91},
		{"208", 1495, 1459, 814996, 460312916, 941, 2636611, 316, 1584638, 20, 22, 127},
		{"232", 627, 1152, 894587, 753430417, 854, 423888, 10, 918674, 3, 6, 89},
	} {
		ivs := intervals(t, tt.record)
		want := stat.Totals{N: tt.n, S1: tt.s1, S2: tt.s2, M: tt.m, D2: tt.d2, NN50: tt.nn50, H1: tt.h1, REJ: tt.rejected}
		want.H2, want.NIRR, want.Bins = countAgain(ivs)
		if got := clean(ivs); got != want {
			t.Errorf("%s: totals = %+v, want %+v", tt.record, got, want)
		}
		windows, largest := rawWindows(ivs)
		n := 0
		for _, w := range windows {
			if w.irregular {
				n++
			}
		}
		if n != tt.irregular || len(windows) != tt.windows || largest != tt.largestCounted {
			t.Errorf("%s: irregular windows = %d/%d, %d, want %d/%d, %d", tt.record, n, len(windows), largest, tt.irregular, tt.windows, tt.largestCounted)
		}
	}
}

// countAgain computes by definition the sums for which there is no published
// reference.
func countAgain(ivs []interval) (squaredRates, irregular uint64, bins [64]uint64) {
	beats, _ := accepted(ivs)
	for _, b := range beats {
		squaredRates += uint64(heartRate(b.rr) * heartRate(b.rr))
		if b.prev != 0 && math.Abs(float64(b.rr)/float64(b.prev)-1) > 0.0625 {
			irregular++
		}
		k := 0
		for k < 63 && b.rr >= edges()[k+1] {
			k++
		}
		bins[k]++
	}
	return squaredRates, irregular, bins
}

// TestIrregularityThreshold reproduces the error that IrregularityPPM states.
func TestIrregularityThreshold(t *testing.T) {
	type outcome struct{ flagged, irregular bool }
	epochs, records := map[outcome]int{}, map[outcome]int{}
	for _, record := range ecgtest.Names {
		ivs := intervals(t, record)
		windows, _ := rawWindows(ivs)
		votes := map[int64]int{} // irregular minus regular windows, by epoch
		all := 0
		for _, w := range windows {
			vote := -1
			if w.irregular {
				vote = 1
			}
			votes[w.at/300_000] += vote
			all += vote
		}
		at := byEpoch(ivs)
		var total stat.Totals
		for e, x := range at {
			total.Add(x)
			if vote, seen := votes[int64(e)]; seen && e < 6 { // the seventh has five seconds
				epochs[outcome{raised(t, x), vote > 0}]++
			}
		}
		records[outcome{raised(t, total), all > 0}]++
	}
	if tp, fn, tn, fp := epochs[outcome{true, true}], epochs[outcome{false, true}], epochs[outcome{false, false}], epochs[outcome{true, false}]; tp != 25 || fn != 1 || tn != 40 || fp != 3 {
		t.Errorf("epochs: hit %d, missed %d, quiet %d, false %d, want 25, 1, 40, 3", tp, fn, tn, fp)
	}
	if records[outcome{true, true}] != 5 || records[outcome{false, false}] != 7 {
		t.Errorf("records: %v, want 5 irregular and 7 not, all as the raw index", records)
	}
}

// byEpoch splits the totals of a record at five-minute boundaries.
func byEpoch(ivs []interval) []stat.Totals {
	out := make([]stat.Totals, 7)
	var prev stat.Totals
	for e := range out {
		var until []interval
		for _, iv := range ivs {
			if iv.at < int64(e+1)*300_000 {
				until = append(until, iv)
			}
		}
		now := clean(until)
		out[e], _ = now.Sub(prev)
		prev = now
	}
	return out
}

func raised(t *testing.T, x stat.Totals) bool {
	t.Helper()
	s := stat.Sums{Gateways: 1, Patients: 1, N: x.N, S1: x.S1, S2: x.S2, M: x.M, D2: x.D2, NN50: x.NN50, NIRR: x.NIRR, REJ: x.REJ, Sel: 0xffff}
	r := compute(t, stat.Spec{Statistic: stat.Arrhythmia, Signal: stat.RR}, s, 1)
	return *r.Value.Object.(stat.Members).Flags[0].Raised
}

func widen(p stat.Plaintext) []uint32 {
	out := make([]uint32, len(p))
	for i, v := range p {
		out[i] = uint32(v)
	}
	return out
}
