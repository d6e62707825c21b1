package file

import (
	"cmp"
	"errors"
	"fmt"
	"math"

	"statnet/ecg"
	"statnet/ecg/plausible"
	"statnet/ecg/table"
)

// verdict is the result of checking one reading of a file.
type verdict struct {
	problem string // what speaks against the reading, as a clause; "" if nothing does
	weight  weight // of the problem

	facts       table.Facts
	samples     int64 // of an ECG in a table, with the missing ones
	rateMilliHz int64
	cache       *sampleCache // of an ECG
	heightUV    float64      // of the QRS complexes; without any, the range of a table's samples if it is too small for them
	unusual     string       // see [plausible.Intervals.Unusual]
	tail        string       // how much of the end of the series is constant; "" if little is

	partial    bool // the check ended before the last row
	short      bool // an ECG is too short to be judged
	broad      bool // see [plausible.QRS.Possible]
	wide       bool // see [plausible.QRS.OnlyWide]
	flat       bool // all samples of an ECG are equal
	outOfRange bool // most intervals are impossible in the chosen unit
}

// fits reports whether the check confirms the reading. Every decision goes through it.
func (v verdict) fits() bool { return v.problem == "" }

// object records a problem, unless a heavier one is known or the reading is already impossible.
func (v *verdict) object(w weight, problem string) {
	if w >= v.weight && v.weight < impossible {
		v.weight, v.problem = w, problem
	}
}

// errSettled ends a pass whose verdict is known.
var errSettled = errors.New("the verdict is known")

// depth says how much of a file a check reads.
type depth int

const (
	whole   depth = iota // everything, because the reading may be accepted
	settled              // until the verdict is known, because the reading is only a rival
	glance               // the beginning at most, because the reading can only be offered
)

// rivalSamples bounds the search for QRS complexes in a table's other columns, each of
// which costs a pass over the text: several minutes at the usual rates.
const rivalSamples = 1 << 17

// checkTable reads a table and judges it. It adds the samples of an ECG to cache.
func checkTable(t *table.Table, d depth, cache *sampleCache) (v verdict, err error) {
	if t.Intervals() {
		v, err = checkIntervals(t, d)
	} else {
		v, err = checkSamples(t, d, cache)
		v.cache = cache
	}
	if v.partial = errors.Is(err, errSettled); v.partial {
		err = nil
	}
	if v.facts = t.Facts(); v.facts.Contradiction != "" {
		v.object(impossible, v.facts.Contradiction)
	}
	if used, passed := v.facts.Used, v.facts.Passed; passed > maxPassed && 10*passed > used+passed {
		w := strong
		if 4*passed > used+passed {
			w = impossible
		}
		v.object(w, fmt.Sprintf("only %d of its %d values can be used", used, used+passed))
		v.short = false
	}
	return v, err
}

// maxPassed is the number of unusable values that even the shortest series may have. A longer
// one may have a tenth.
const maxPassed = 2

var weights = map[plausible.Finding]weight{
	plausible.Spikes: weak, plausible.Repeats: weak,
	plausible.SlowECG: strong, plausible.Wave: strong, plausible.Drift: strong, plausible.Rates: strong,
	plausible.Complexes:  grave,
	plausible.OutOfRange: impossible,
}

func checkIntervals(t *table.Table, d depth) (v verdict, err error) {
	check := plausible.NewIntervals()
	err = t.Beats(0, func(b ecg.Beat) error {
		if check.Add(b.RR); d != whole && check.Refuted() {
			return errSettled
		}
		return nil
	})
	check.AddImpossible(t.Facts().Impossible)
	if v.unusual = check.Unusual(); check.ConstantTail() > 0 {
		v.tail = fmt.Sprint(check.ConstantTail(), " intervals")
	}
	finding := check.Finding()
	// The times of the beats outweigh any resemblance to a sampled signal.
	if finding == plausible.OutOfRange || finding == plausible.Rates || finding != plausible.None && !t.Facts().Timed {
		v.object(weights[finding], "the intervals "+string(finding))
		v.outOfRange = finding == plausible.OutOfRange
	}
	return v, err
}

func checkSamples(t *table.Table, d depth, cache *sampleCache) (verdict, error) {
	qrs, present, missing := plausible.NewQRS(float64(t.RateMilliHz())/1000), int64(0), int64(0)
	least, most := int32(math.MaxInt32), int32(math.MinInt32)
	last, changed := int32(0), int64(0)
	err := t.Runs(func(uv int32) error {
		if cache.addSample(uv); uv != last {
			last, changed = uv, present
		}
		qrs.Add(float64(uv))
		least, most = min(least, uv), max(most, uv)
		if present++; d != whole && (qrs.Established() || present > rivalSamples) {
			return errSettled
		}
		return nil
	}, func(n int64) error { cache.addGap(n); missing += n; return nil })
	v := judgeQRS(qrs)
	v.samples, v.rateMilliHz, v.flat = present+missing, t.RateMilliHz(), least == most
	if reach := float64(most) - float64(least); v.fits() {
		v.heightUV = qrs.Height()
	} else if reach < minHeightUV && !v.short {
		v.heightUV = reach
	}
	if seconds := (present - changed) * 1000 / v.rateMilliHz; seconds >= 2 && !v.flat {
		v.tail = fmt.Sprint(seconds, " s")
	}
	return v, err
}

// findQRS looks for QRS complexes in a signal of a record, until they are established.
func (r *Recording) findQRS(signal int) (verdict, error) {
	qrs := plausible.NewQRS(cmp.Or(r.o.RateHz, hertz(r.ECG, signal)))
	err := r.ECG.Scan(signal, func(count int32) error {
		if qrs.Add(float64(count)); qrs.Established() {
			return errSettled
		}
		return nil
	}, func(int64) error { return nil })
	if errors.Is(err, errSettled) {
		err = nil
	}
	v, s := judgeQRS(qrs), r.ECG.Signals[signal]
	if v.fits() {
		v.heightUV = qrs.Height() * 1000 * math.Abs(s.Millivolts(1)-s.Millivolts(0))
	}
	return v, err
}

func judgeQRS(qrs *plausible.QRS) verdict {
	switch {
	case qrs.Found():
		return verdict{wide: qrs.OnlyWide()}
	case qrs.TooShort():
		return verdict{problem: "it is too short to show QRS complexes", weight: strong, short: true}
	}
	return verdict{problem: noQRS, weight: strong, broad: qrs.Possible()}
}

const (
	noQRS = "it contains no recognisable QRS complexes"
	// widePeaks is the doubt about a guessed ECG without narrow complexes.
	widePeaks = "nothing declares these numbers as an ECG, and their peaks are wide; they may be a pulse wave or movement"
	// noQRSCauses follows noQRS in the doubt about a declared ECG.
	noQRSCauses = " (ventricular fibrillation, asystole, noise, a wrong sampling rate, or not an ECG), so any heartbeats found in it are unreliable"
)

// doubt is what the user is told about a declared reading that does not fit.
func (v verdict) doubt(reading string) string {
	text := fmt.Sprintf("read as declared (%s), but %s", reading, v.problem)
	if v.problem == noQRS {
		text += noQRSCauses
	}
	return text
}

// The heights of QRS complexes beyond which the unit is taken to be wrong, in microvolts.
const minHeightUV, maxHeightUV = 50, 50_000

// checkAmplitude warns of an amplitude that no ECG has. It scales one that is too large to a millivolt,
// because the detector would clip it. The samples stay as they are, and so does the digest of an import.
func (r *Recording) checkAmplitude(heightUV float64) {
	const text = "an amplitude of %.4g mV is too %s for an ECG, so %s; if the unit is wrong, declare it with --unit"
	switch mv := heightUV / 1000; {
	case heightUV > maxHeightUV:
		r.ECG.Signals[r.Signal].Excess = mv
		r.Warnings = append(r.Warnings, fmt.Sprintf(text, mv, "large", "it is analysed as 1 mV"))
	case heightUV > 0 && heightUV < minHeightUV:
		r.Warnings = append(r.Warnings, fmt.Sprintf(text, mv, "small", "heartbeats may be missed"))
	}
}
