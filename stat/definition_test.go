package stat_test

import (
	"math"
	"math/big"
	"slices"
	"testing"

	"statnet/stat"
)

// definition computes every statistic from the single beats, with exact
// fractions and by the textbook: Σ(x−mean)², not Σx²−(Σx)²/n. It shares no code
// with Compute, whose printed values must agree.
type definition struct {
	patients [][]int32 // intervals in ms; those of one patient follow each other
	rejected int64
	observed int64 // seconds
	signal   stat.Signal
}

// expected is the exact value, or the square of a value that is a root.
type expected struct {
	value *big.Rat
	root  bool
}

// printedAs tells whether d is the value rounded to six places. A root is
// checked by squaring the ends of the interval that rounds to d.
func (e expected) printedAs(d stat.Decimal) bool {
	got, ok := new(big.Rat).SetString(string(d))
	if !ok {
		return false
	}
	half := big.NewRat(1, 2_000_000)
	lo, hi := new(big.Rat).Sub(got, half), new(big.Rat).Add(got, half)
	if e.root {
		lo, hi = lo.Mul(lo, lo), hi.Mul(hi, hi)
	}
	return lo.Cmp(e.value) <= 0 && e.value.Cmp(hi) <= 0
}

func rat(v int64) *big.Rat { return big.NewRat(v, 1) }

func quo(a, b *big.Rat) *big.Rat { return new(big.Rat).Quo(a, b) }

// heartRate is 600,000/rr rounded half up, in 0.1/min.
func heartRate(rr int32) int64 { return int64(math.Floor(600_000/float64(rr) + 0.5)) }

// values returns the intervals in ms, or the heart rates in 1/min.
func (d definition) values(rrs []int32) (out []*big.Rat) {
	for _, rr := range rrs {
		if d.signal == stat.HR {
			out = append(out, big.NewRat(heartRate(rr), 10))
		} else {
			out = append(out, rat(int64(rr)))
		}
	}
	return out
}

func sumOf(values []*big.Rat) *big.Rat {
	sum := new(big.Rat)
	for _, v := range values {
		sum.Add(sum, v)
	}
	return sum
}

// deviations returns Σ(x−mean)².
func deviations(values []*big.Rat) *big.Rat {
	mean, out := quo(sumOf(values), rat(int64(len(values)))), new(big.Rat)
	for _, v := range values {
		diff := new(big.Rat).Sub(v, mean)
		out.Add(out, diff.Mul(diff, diff))
	}
	return out
}

// differences counts the pairs, those above 50 ms and those above 6.25 % of the
// earlier interval, and adds the squares.
func (d definition) differences() (pairs, above50, irregular, squares int64) {
	for _, rrs := range d.patients {
		for i := 1; i < len(rrs); i++ {
			diff := math.Abs(float64(rrs[i] - rrs[i-1]))
			pairs, squares = pairs+1, squares+int64(diff*diff)
			if diff > 50 {
				above50++
			}
			if diff/float64(rrs[i-1]) > 0.0625 {
				irregular++
			}
		}
	}
	return pairs, above50, irregular, squares
}

// edges are the 65 edges of the histogram, ms.
func edges() []int32 {
	out := []int32{200}
	for _, run := range []struct{ until, width int32 }{{400, 40}, {1200, 20}, {1500, 30}, {2000, 100}, {3000, 250}} {
		for out[len(out)-1] < run.until {
			out = append(out, out[len(out)-1]+run.width)
		}
	}
	return out
}

type bin struct {
	from, to *big.Rat
	count    int64
}

// bins counts the beats between the edges, in the order of the signal's values.
func (d definition) bins() (out []bin) {
	e := edges()
	for i := range e[1:] {
		b := bin{from: rat(int64(e[i])), to: rat(int64(e[i+1]))}
		for _, rr := range slices.Concat(d.patients...) {
			if rr >= e[i] && (rr < e[i+1] || rr == stat.MaxRR && e[i+1] == stat.MaxRR) {
				b.count++
			}
		}
		if d.signal == stat.HR {
			b.from, b.to = quo(rat(60_000), b.to), quo(rat(60_000), b.from)
		}
		out = append(out, b)
	}
	if d.signal == stat.HR {
		slices.Reverse(out)
	}
	return out
}

// quantile moves linearly through the bin in which the share is reached.
func (d definition) quantile(share *big.Rat) expected {
	rank := new(big.Rat).Mul(share, rat(int64(len(slices.Concat(d.patients...)))))
	for _, b := range d.bins() {
		if b.count > 0 && rank.Cmp(rat(b.count)) <= 0 {
			step := new(big.Rat).Sub(b.to, b.from)
			step.Mul(step, quo(rank, rat(b.count)))
			return expected{value: step.Add(step, b.from)}
		}
		rank.Sub(rank, rat(b.count))
	}
	return expected{}
}

// sustained is the rate of the shortest or longest intervals that fill five minutes, each
// counted as the middle of its bin.
func (d definition) sustained(longest bool) expected {
	var middles []float64
	for _, b := range (definition{patients: d.patients, signal: stat.RR}).bins() {
		from, _ := b.from.Float64()
		to, _ := b.to.Float64()
		middles = append(middles, slices.Repeat([]float64{(from + to) / 2}, int(b.count))...)
	}
	if longest {
		slices.Reverse(middles)
	}
	sum, n := 0.0, int64(0)
	for ; sum < 300_000 && int(n) < len(middles); n++ {
		sum += middles[n]
	}
	return expected{value: big.NewRat(60_000*n, int64(sum))} // middles are whole
}

// statistics returns every number that a result may print, by its name.
func (d definition) statistics() map[string]expected {
	all := slices.Concat(d.patients...)
	values, n := d.values(all), rat(int64(len(all)))
	rate := big.NewRat(60*(int64(len(all))+d.rejected), d.observed) // all beats per time
	average := quo(sumOf(values), n)
	variance := quo(deviations(values), rat(int64(len(all)-1)))
	pairs, above50, irregular, squares := d.differences()
	mean := average
	if d.signal == stat.HR {
		mean = rate
	}
	filled := slices.DeleteFunc(d.bins(), func(b bin) bool { return b.count == 0 })
	lowest, highest := expected{value: filled[0].to}, expected{value: filled[len(filled)-1].from} // rejected beats may lie beyond
	if d.signal == stat.HR {
		lowest, highest = d.sustained(true), d.sustained(false)
	}
	return map[string]expected{
		"count": {value: n}, "sum": {value: sumOf(values)}, "mean": {value: mean}, "heart_rate": {value: rate},
		"mean of instantaneous heart rates": {value: average}, "instantaneous_mean": {value: average},
		"variance": {value: variance}, "instantaneous_variance": {value: variance},
		"stddev": {variance, true}, "pooled_stddev": {variance, true}, "sdnn": {d.ownVariance(), true}, "instantaneous_stddev": {variance, true},
		"rmssd": {big.NewRat(squares, pairs), true},
		"pnn50": {value: big.NewRat(above50, pairs)},
		"cv":    {quo(variance, new(big.Rat).Mul(mean, mean)), true},
		"min":   lowest, "max": highest,
		"quartile1": d.quantile(big.NewRat(1, 4)), "median": d.quantile(big.NewRat(1, 2)),
		"quartile3": d.quantile(big.NewRat(3, 4)), "quantile": d.quantile(big.NewRat(9, 10)),
		"rejected_share": {value: big.NewRat(d.rejected, int64(len(all))+d.rejected)},
		"irregular":      {value: big.NewRat(irregular+d.rejected, pairs+d.rejected)},
	}
}

// ownVariance is that of beats about their patient's mean: SDNN squared of one patient.
func (d definition) ownVariance() *big.Rat {
	sum, beats := new(big.Rat), 0
	for _, rrs := range d.patients {
		sum.Add(sum, deviations(d.values(rrs)))
		beats += len(rrs)
	}
	return quo(sum, rat(int64(beats-len(d.patients))))
}

// within is the within-patient variance. Each patient's squares are rounded up to whole units, ms²
// or 0.01/min², as in a gateway's commitment.
func (d definition) within() expected {
	unit := rat(1)
	if d.signal == stat.HR {
		unit = rat(100)
	}
	sum := new(big.Rat)
	for _, rrs := range d.patients {
		squares := new(big.Rat).Mul(deviations(d.values(rrs)), unit)
		whole, rest := new(big.Int).QuoRem(squares.Num(), squares.Denom(), new(big.Int))
		sum.Add(sum, new(big.Rat).SetInt(whole.Add(whole, big.NewInt(int64(rest.Sign())))))
	}
	return expected{value: quo(sum, unit.Mul(unit, rat(int64(len(slices.Concat(d.patients...))-1))))}
}

// printed lists the numbers of a result by name.
func printed(r stat.Result) map[string]stat.Decimal {
	out := map[string]stat.Decimal{}
	list := r.Also
	switch v := r.Value.Object.(type) {
	case nil:
		out[string(r.Statistic)] = r.Value.Number
	case stat.Members:
		list = append(list, v.Quantities...)
		for _, f := range v.Flags {
			out["irregular"] = f.Value
		}
	case stat.SeriesPoint:
		out["mean"], out["stddev"] = v.Mean.Value, v.StdDev.Value
	}
	for _, l := range list {
		out[l.Label] = l.Value
	}
	return out
}

// TestResultsFollowTheDefinitions is the independent source of the golden file,
// which has the results of the same beats.
func TestResultsFollowTheDefinitions(t *testing.T) {
	s := ward(t)
	for _, spec := range specs() {
		if spec.Statistic == stat.Burden || spec.Statistic == stat.Profile {
			continue // rhythm_test.go, profile_test.go
		}
		d := definition{patients: wardBeats(), rejected: 80, observed: 590, signal: spec.Signal}
		r := compute(t, spec, s, 1)
		want := d.statistics()
		for name, got := range printed(r) {
			if e, ok := want[name]; !ok || !e.printedAs(got) {
				t.Errorf("%s of %s: %s = %s, want %v", spec.Statistic, spec.Signal, name, got, e)
			}
		}
		if r.Parts != nil && !d.within().printedAs(r.Parts.Within) {
			t.Errorf("%s of %s: within patients = %s, want %v", spec.Statistic, spec.Signal, r.Parts.Within, d.within())
		}
		if h, ok := r.Value.Object.(stat.HistogramValue); ok {
			compareBins(t, spec.Signal, h.Bins, d.bins())
		}
	}
}

func compareBins(t *testing.T, signal stat.Signal, got []stat.HistogramBin, want []bin) {
	t.Helper()
	if len(got) != len(want) {
		t.Fatalf("histogram of %s: %d bins, want %d", signal, len(got), len(want))
	}
	for i, b := range want {
		if !(expected{value: b.from}).printedAs(got[i].From) || !(expected{value: b.to}).printedAs(got[i].To) || got[i].Count.Count != uint64(b.count) {
			t.Errorf("histogram of %s: bin %d = %+v, want %v", signal, i, got[i], b)
		}
	}
}
