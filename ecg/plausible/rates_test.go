package plausible_test

import (
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"statnet/ecg/plausible"
	"statnet/ecg/wfdb"
	"statnet/test/ecgtest"
	"statnet/test/level"
	"statnet/test/must"
)

// full selects the long form of the measurements, whose figures are in docs/accuracy.md.
var full = level.Long

func choose(short, long int) int {
	if full {
		return long
	}
	return short
}

// errorRates counts errors by class.
type errorRates map[string]*struct{ wrong, all int }

func (e errorRates) add(class string, wrong bool) {
	if e[class] == nil {
		e[class] = &struct{ wrong, all int }{}
	}
	if e[class].all++; wrong {
		e[class].wrong++
	}
}

// check logs every rate, and fails if the errors exceed the limit, rounded up to a whole case.
func (e errorRates) check(t *testing.T, limit float64) {
	t.Helper()
	for _, class := range slices.Sorted(maps.Keys(e)) {
		report, c := t.Logf, e[class]
		if float64(c.wrong) > math.Ceil(limit*float64(c.all)) {
			report = t.Errorf
		}
		report("%s: %d of %d wrong, limit %g %%", class, c.wrong, c.all, 100*limit)
	}
}

func sharedFiles(t *testing.T, patterns ...string) (paths []string) {
	for _, pattern := range patterns {
		found := ecgtest.Glob(t, pattern)
		paths = append(paths, found[:choose(min(2, len(found)), len(found))]...)
	}
	return paths
}

// intervalsOf returns the intervals between the beats of an annotation file.
func intervalsOf(t *testing.T, path string) (list []float64) {
	header, err := wfdb.ReadHeader(strings.TrimSuffix(path, "atr") + "hea")
	labels, err2 := wfdb.ReadAnnotations(path)
	if err != nil || err2 != nil {
		t.Fatal(err, err2)
	}
	beats := slices.DeleteFunc(labels, func(a wfdb.Annotation) bool { return !a.IsBeat() })
	for i := 1; i < len(beats); i++ {
		list = append(list, float64(beats[i].Sample-beats[i-1].Sample)*1e6/float64(header.RateMilliHz))
	}
	return list
}

// labelledIntervals returns the intervals of the annotated records by the files' names.
func labelledIntervals(t *testing.T) map[string][]float64 {
	lists := map[string][]float64{}
	for _, path := range sharedFiles(t, "ecg/mitdb/*.atr", "ecg/cinc2014/*.atr", "events/mitdb/*.atr", "events/cudb/*.atr") {
		lists[path] = intervalsOf(t, path)
	}
	for _, path := range sharedFiles(t, "af/?????.csv") {
		text, err := os.ReadFile(path)
		must.OK(t, err)
		for line := range strings.FieldsSeq(string(text)) {
			if ms, err := strconv.ParseFloat(line[strings.IndexByte(line, ',')+1:], 64); err == nil {
				lists[path] = append(lists[path], ms)
			}
		}
	}
	return lists
}

func TestLabelledIntervalsPass(t *testing.T) {
	lists, rates := labelledIntervals(t), errorRates{}
	var joined []float64
	for _, path := range slices.Sorted(maps.Keys(lists)) {
		list := lists[path]
		joined = append(joined, list...)
		if got := findingOf(list); got != plausible.None {
			t.Errorf("%s: the intervals %s", path, got)
		}
		for _, n := range []int{5, 20, 100, 300, 1000, 3000} {
			for i := 0; i+n <= len(list); i += n {
				got := findingOf(list[i : i+n])
				rates.add(fmt.Sprintf("%4d intervals", n), got != plausible.None)
				if got != plausible.None {
					t.Logf("%s, %d from %d: %s", filepath.Base(path), n, i, got)
				}
			}
		}
	}
	if got := findingOf(joined); got != plausible.None {
		t.Errorf("all %d intervals in one list %s", len(joined), got)
	}
	t.Logf("%d records, %d intervals", len(lists), len(joined))
	rates.check(t, 0.002)
}

func TestSyntheticIntervalsPass(t *testing.T) {
	rates := errorRates{}
	for name, heart := range hearts {
		for _, n := range []int{2, 3, 5, 20, 100, 400, 2000, 10_000} {
			for seed := range choose(3, 50) {
				rates.add(name, findingOf(heart(seeded(seed), n)) != plausible.None)
			}
		}
	}
	rates.check(t, 0.01)
}

var samplingRates = []float64{100, 130, 250, 500, 1000, 2000}

// excerpts yields parts of the first signal of records, resampled to each of ratesHz in turn.
func excerpts(t *testing.T, seconds int, ratesHz []float64, patterns []string, yield func(x []float64, rateHz float64)) {
	turn := 0
	for _, path := range sharedFiles(t, patterns...) {
		record, err := wfdb.Open(path)
		must.OK(t, err)
		from := float64(record.Rate(0)) / 1000
		counts, err := record.First(0, int64(from)*int64(choose(2*seconds+1, 300)))
		must.OK(t, err)
		counts = slices.DeleteFunc(counts, func(c int32) bool { return c == wfdb.Missing })
		for n := seconds * int(from); len(counts) > n+1; counts = counts[max(n, 15*int(from)):] {
			to := ratesHz[turn%len(ratesHz)]
			turn++
			yield(series(seconds*int(to), func(i float64) float64 {
				at := i * from / to
				k := int(at)
				return float64(counts[k]) + (at-float64(k))*float64(counts[k+1]-counts[k])
			}), to)
			if len(counts) < 15*int(from) {
				break
			}
		}
	}
}

func TestRecordedECGsAreRecognised(t *testing.T) {
	for _, set := range []struct {
		name     string
		patterns []string
		limit    float64
	}{
		{"arrhythmia", []string{"ecg/mitdb/*.hea", "events/mitdb/*.hea", "events/polar/*.hea"}, 0.15},
		{"disturbed or malignant", []string{"ecg/cinc2014/*.hea", "events/vfdb/*.hea", "events/cudb/*.hea"}, 0.35},
	} {
		rates, r := errorRates{}, seeded(1)
		for _, seconds := range []int{5, 10, 60} {
			excerpts(t, seconds, samplingRates, set.patterns, func(x []float64, rateHz float64) {
				rates.add(fmt.Sprintf("%s, %2d s: no QRS complexes", set.name, seconds), !hasQRS(x, rateHz))
				passes := findingOf(asIntervals(r, x)) == plausible.None
				rates.add(fmt.Sprintf("%s, %2d s: pass as intervals", set.name, seconds), passes)
				if full {
					rates.add(fmt.Sprintf("%s, %4g Hz: pass as intervals", set.name, rateHz), passes)
				}
			})
		}
		rates.check(t, set.limit)
	}
}

// The record of electrode motion is left out: it has small deflections that recur once a second, like a residual ECG.
func TestRecordedNoiseHasNoQRS(t *testing.T) {
	rates := errorRates{}
	for _, seconds := range []int{10, 60} {
		excerpts(t, seconds, samplingRates, []string{"events/nstdb/ma.hea"}, func(x []float64, rateHz float64) {
			rates.add(fmt.Sprintf("%d s", seconds), hasQRS(x, rateHz))
		})
	}
	rates.check(t, 0.1)
}

func TestSyntheticWaveformsAreRecognised(t *testing.T) {
	rates := errorRates{}
	for seed := range choose(6, 180) {
		r, rateHz := seeded(seed), samplingRates[seed%len(samplingRates)]
		n := int(rateHz * between(r, 15, 40))
		x := syntheticECG(t, seed, n, rateHz)
		rates.add("ECG: no QRS complexes", !hasQRS(x, rateHz))
		rates.add("ECG: passes as intervals", findingOf(asIntervals(r, x)) == plausible.None)
		for name, waveform := range waveforms {
			r := seeded(seed)
			x := waveform(r, n, rateHz)
			rates.add(name+": QRS complexes", hasQRS(x, rateHz))
			rates.add(name+": passes as intervals", findingOf(asIntervals(r, x)) == plausible.None)
		}
		for name, noise := range noises {
			rates.add(name+": QRS complexes", hasQRS(noise(seeded(seed), n, rateHz), rateHz))
		}
	}
	rates.check(t, 0.1)
}

func TestSlowECGsAreNoIntervals(t *testing.T) {
	rates, r := errorRates{}, seeded(1)
	excerpts(t, 60, []float64{25, 33, 45, 50, 64, 80}, []string{"ecg/mitdb/*.hea", "events/mitdb/*.hea", "events/polar/*.hea"}, func(x []float64, rateHz float64) {
		c := checkOf(asIntervals(r, x))
		rates.add("pass as intervals", c.Finding() == plausible.None)
		rates.add("are only doubted", c.Finding() == plausible.Spikes)
		rates.add("pass, and are not unusual", c.Finding() == plausible.None && c.Unusual() == "")
	})
	rates.check(t, 0.3)
}

func TestDaysOfIntervalsPass(t *testing.T) {
	rates, unusual := errorRates{}, errorRates{}
	for _, path := range sharedFiles(t, "atrial/ltafdb/24.atr", "atrial/ltafdb/*.atr")[choose(0, 1):] {
		list := intervalsOf(t, path)
		if got := findingOf(list); got != plausible.None {
			t.Errorf("%s: the intervals %s", path, got)
		}
		for _, n := range []int{100, 1000} {
			for part := range slices.Chunk(list[:choose(10_000, len(list))], n) {
				c, class := checkOf(part), fmt.Sprintf("%4d intervals", n)
				rates.add(class, c.Finding() != plausible.None)
				unusual.add(class+" are unusual", c.Unusual() != "")
			}
		}
	}
	rates.check(t, 0.005)
	unusual.check(t, 0.1)
}
