package stat_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"statnet/stat"
)

func TestQuantilesLieInTheirBin(t *testing.T) {
	r := rand.New(rand.NewPCG(7, 8))
	for range 100 {
		var x stat.Totals
		var values []int32
		for range 1 + r.IntN(300) {
			rr := int32(stat.MinRR + r.IntN(2801))
			values = append(values, rr)
			x.Accept(rr, 0)
		}
		slices.Sort(values)
		s := openParts(t, [][]stat.Totals{{x}})
		ppm := uint32(1 + r.IntN(999_999))
		rank := int((uint64(len(values))*uint64(ppm) + 999_999) / 1_000_000) // smallest rank reaching the quantile
		for _, tt := range []struct {
			spec stat.Spec
			want int32
		}{
			{stat.Spec{Statistic: stat.Quantile, Signal: stat.RR, QuantilePPM: ppm}, values[rank-1]},
			{stat.Spec{Statistic: stat.Min, Signal: stat.RR}, values[0]},
			{stat.Spec{Statistic: stat.Max, Signal: stat.RR}, values[len(values)-1]},
		} {
			res := compute(t, tt.spec, s, 1)
			from, _ := res.Resolved.From.Float()
			to, _ := res.Resolved.To.Float()
			got, _ := res.Value.Number.Float()
			if float64(tt.want) < from || float64(tt.want) > to || got < from || got > to {
				t.Fatalf("%s at %d ppm = %v in [%v, %v], true value %d", tt.spec.Statistic, ppm, got, from, to, tt.want)
			}
		}
	}
}

// TestHighestRate checks that one premature beat is not reported as 300/min, and that five minutes
// of a fast rate are found among hours of others.
func TestHighestRate(t *testing.T) {
	var x stat.Totals
	for rr, n := range map[int32]int{210: 1, 410: 731, 990: 3600, 1450: 200} { // 410 ms: 146 a minute for 5 minutes
		for range n {
			x.Accept(rr, 0)
		}
	}
	s := openParts(t, [][]stat.Totals{{x}})
	for statistic, want := range map[stat.Statistic][3]float64{stat.Max: {142, 146, 151}, stat.Min: {41, 41.6, 43}} {
		r := compute(t, stat.Spec{Statistic: statistic, Signal: stat.HR}, s, 1)
		from, _ := r.Resolved.From.Float()
		got, _ := r.Value.Number.Float()
		to, _ := r.Resolved.To.Float()
		if math.Abs(got-want[1]) > 0.7 || from < want[0] || from > got || to < got || to > want[2] {
			t.Errorf("%s heart rate = %v in [%v, %v], want about %v", statistic, got, from, to, want)
		}
	}
}

// TestRejectedBeatsLieBeyond checks that with rejected beats, the maximum is reported as a lower
// bound and the minimum as an upper bound, both taken from the accepted beats.
func TestRejectedBeatsLieBeyond(t *testing.T) {
	var x stat.Totals
	x.Accept(650, 0)
	x.Accept(1275, 0)
	for rejected, want := range map[uint64][2]stat.Decimal{0: {"640", "1290"}, 1: {"660", "1260"}} {
		x.REJ = rejected
		s := openParts(t, [][]stat.Totals{{x}})
		least := compute(t, stat.Spec{Statistic: stat.Min, Signal: stat.RR}, s, 1)
		most := compute(t, stat.Spec{Statistic: stat.Max, Signal: stat.RR}, s, 1)
		if got := [2]stat.Decimal{least.Value.Number, most.Value.Number}; got != want {
			t.Errorf("%d rejected: shortest and longest %v, want %v", rejected, got, want)
		}
	}
}

func TestSmallCellsAreHidden(t *testing.T) {
	var a stat.Totals
	for rr, n := range map[int32]int{500: 40, 700: 60, 900: 2, 1100: 7} {
		for range n {
			a.Accept(rr, 0)
		}
	}
	patients := []stat.Totals{a, a, a}
	for i := range patients {
		patients[i].Bins[stat.Bin(900)] = 0
		patients[i].Bins[stat.Bin(700)] += 2
	}
	patients[0].Bins[stat.Bin(900)], patients[0].Bins[stat.Bin(700)] = 2, 60
	s := openParts(t, [][]stat.Totals{patients})
	r := compute(t, stat.Spec{Statistic: stat.Histogram, Signal: stat.RR}, s, 3)
	bins := r.Value.Object.(stat.HistogramValue).Bins
	if got := bins[stat.Bin(900)].Count.String(); got != "<3" {
		t.Errorf("bin of 2 beats = %s, want <3", got)
	}
	// One hidden cell would be the total less the others: the next one hides it.
	if got := bins[stat.Bin(1100)].Count.String(); got != "<22" {
		t.Errorf("smallest cell that is left = %s, want <22", got)
	}
	if got := bins[stat.Bin(500)].Count.String(); got != "120" {
		t.Errorf("large cell = %s, want 120", got)
	}
	for _, s := range r.Sums {
		if s.Name == "bins" && (s.Bins[stat.Bin(900)].Below == 0 || s.Bins[stat.Bin(500)].Count != 120) {
			t.Errorf("bins among the sums = %v, want them hidden like the histogram's", s.Bins)
		}
	}
	if _, ok := r.Sums.Get("bins"); !ok {
		t.Error("the bins are not among the sums of a histogram that shows them all")
	}
	// The bin that holds the maximum has 21 beats.
	for k, absent := range map[uint64]bool{21: false, 22: true} {
		s.Patients = k
		r, err := stat.ComputeCohort(stat.Spec{Statistic: stat.Max, Signal: stat.RR}, s, k)
		if err != nil || r.Value.Absent() != absent {
			t.Errorf("maximum in a bin of 21 beats, k = %d: absent = %v, %v, want %v", k, r.Value.Absent(), err, absent)
		}
		all := compute(t, stat.Spec{Statistic: stat.Summary, Signal: stat.RR}, s, k)
		if q, _ := all.Value.Object.(stat.Members).Get("max"); q.Value.Absent() != absent {
			t.Errorf("maximum in the summary, k = %d: %q, want absent = %v", k, q.Value, absent)
		}
	}
	r = compute(t, stat.Spec{Statistic: stat.Histogram, Signal: stat.RR, Bins: 8}, s, 3)
	if _, ok := r.Sums.Get("bins"); ok {
		t.Error("fine bins are shown beside wide ones: their difference shows hidden cells")
	}
}

// TestWideBinsHoldTheBeatsBetweenTheirEdges counts the beats again.
func TestWideBinsHoldTheBeatsBetweenTheirEdges(t *testing.T) {
	for _, n := range []int{2, 8, 63} {
		r := compute(t, stat.Spec{Statistic: stat.Histogram, Signal: stat.RR, Bins: n}, ward(t), 1)
		bins := r.Value.Object.(stat.HistogramValue).Bins
		if len(bins) != n || bins[0].From != "200" || bins[n-1].To != "3000" {
			t.Errorf("%d bins from %s to %s, want %d from 200 to 3000", len(bins), bins[0].From, bins[len(bins)-1].To, n)
		}
		for i, b := range bins {
			from, _ := b.From.Float()
			to, _ := b.To.Float()
			want := uint64(0)
			for _, rr := range slices.Concat(wardBeats()...) {
				if float64(rr) >= from && float64(rr) < to {
					want++
				}
			}
			if b.Count.Count != want {
				t.Errorf("bin %d of %d, [%s, %s) = %s, want %d", i, n, b.From, b.To, b.Count, want)
			}
		}
	}
}

// TestFineBinsBesideWideOnes checks that from k = 2 on, the fine bins are withheld from a histogram
// with wide bins, because they would reveal the suppressed counts.
func TestFineBinsBesideWideOnes(t *testing.T) {
	s := ward(t)
	for _, tt := range []struct {
		bins  int
		k     uint64
		shown bool
	}{{8, 1, true}, {8, 2, false}, {stat.NumBins, 2, true}, {0, 2, true}} {
		r := compute(t, stat.Spec{Statistic: stat.Histogram, Signal: stat.RR, Bins: tt.bins}, s, tt.k)
		if _, ok := r.Sums.Get("bins"); ok != tt.shown {
			t.Errorf("%d bins, k = %d: the fine ones are among the sums: %t, want %t", tt.bins, tt.k, ok, tt.shown)
		}
	}
}
