package table

import (
	"cmp"
	"errors"
	"fmt"
	"time"
)

// kind is what numbers may be.
type kind int

const (
	asIntervals kind = iota // between heartbeats
	asTimes                 // of heartbeats, also as numbers of samples
	asVoltages              // samples of an ECG
)

// reading is one way to read a table, with what speaks for it.
type reading struct {
	kind   kind
	values column
	times  *column // beside them; nil without
	clock  clock   // what the times of intervals mean
	rateHz float64 // of an ECG

	points int
	why    []string
	cause  error // why nobody can read it so
	doubt  error // why somebody should say that it is so
}

// What the user or the file says about numbers outweighs what they look like.
const (
	asked  = 1000
	called = 50
	fits   = 20
)

// add counts a sign for a reading if it is there, or else against it.
func (r *reading) add(there bool, points int, why string) bool {
	if !there {
		r.points -= points
		return false
	}
	r.points += points
	r.why = append(r.why, why)
	return true
}

// refuse names why a reading fails, if it is the best one all the same.
func (r *reading) refuse(format string, args ...any) {
	r.points -= fits / 2
	r.cause = cmp.Or(r.cause, fmt.Errorf(format, args...))
}

// ask names why a reading is right only if somebody says so, by Options.Unit.
func (r *reading) ask(format string, args ...any) {
	r.points -= fits / 2
	r.doubt = cmp.Or(r.doubt, fmt.Errorf(format, args...))
}

// score is how well a column can be read as a kind of numbers. It is the one place that
// decides; others is how many columns there are beside it.
func score(k kind, c column, times *column, a above, o Options, others int) reading {
	r := reading{kind: k, values: c, clock: noTimes}
	if times != nil && times.places[0] != c.places[0] {
		beside := *times
		beside.sample = nil
		for _, row := range c.rows {
			beside.sample = append(beside.sample, times.sample[row])
		}
		r.times = &beside
	}
	wanted, said := unit(o.Unit), cmp.Or(c.unit, a.unit)
	if wanted != "" && wanted.volts() != (k == asVoltages) || c.role == isTime && k != asTimes {
		r.points = -asked
		return r
	}
	if wanted != "" {
		r.points += called
	}
	if c.role != unknown {
		means := map[role]kind{isInterval: asIntervals, isECG: asVoltages, isTime: asTimes, isPeak: asTimes, isPlace: asTimes}
		r.add(means[c.role] == k, called, "its heading says so")
	}
	switch rate := cmp.Or(o.RateHz, a.rateHz); k {
	case asIntervals:
		r.intervals(wanted, said, rate)
	case asTimes:
		r.beats(wanted, said, rate, others)
	case asVoltages:
		r.ecg(cmp.Or(wanted, said), a, o.RateHz)
	}
	if wanted != "" {
		r.doubt = nil
	}
	return r
}

// intervals judges numbers as intervals between heartbeats.
func (r *reading) intervals(wanted, said unit, rate float64) {
	c, series := &r.values, sorted(r.values.sample)
	r.measure(series, wanted, said)
	if n := float64(len(series)); c.rises() && (n >= 10 || c.step()*c.scale >= 0.2e9 || c.isDate("s")) || rate > 0 && (n >= 10*rate || n >= 1000) {
		r.points -= called // times; or samples, which last longer than a few seconds
	}
	if r.times != nil && c.unit != "" {
		r.fill(wanted)
	}
}

// beats judges numbers as times of heartbeats, or as those of the samples with them.
func (r *reading) beats(wanted, said unit, rate float64, others int) {
	c := &r.values
	r.clock, r.times = timesOnly, nil
	steps := sorted(c.steps())
	if len(steps) == 0 || steps[0] <= 0 || c.counts() || others > 0 && c.role < isPeak {
		r.points = -asked // those of rows, or of what stands beside them
		return
	}
	step := at(steps, 0.5)
	counted := wanted == "" && said == "" && c.role != isTime && (c.role >= isPeak || whole(c.sample) && !c.isDate("ms"))
	switch {
	case !counted || rate == 0 && (step < 0.2*minRate || step > 3*maxRate):
		r.measure(steps, wanted, said)
	case rate > 0:
		c.scale = 1e9 / rate
		if !r.add(share(steps, c.scale) >= 0.5, fits, fmt.Sprintf("they rise as heartbeats do at %.6g Hz", rate)) {
			r.points = -asked
		}
	default:
		r.points += fits
		if c.unit, c.scale = "ms", in["ms"]; c.role == isPlace || step < 200 {
			r.refuse("column %d: the numbers of the samples with heartbeats: %w", c.places[0]+1, ErrRate)
		}
		r.ask("column %d: whole numbers that rise may count samples up to each heartbeat: %w", c.places[0]+1, ErrRate)
	}
}

// measure finds the unit of intervals, which are a heart's in it.
func (r *reading) measure(series []float64, wanted, said unit) {
	c, typical := &r.values, at(series, 0.5)
	if c.unit = unitOf(typical, wanted, said); c.layout != "" {
		c.unit = "us"
	}
	c.scale = in[c.unit]
	switch {
	case c.unit != "":
		r.add(share(series, c.scale) >= 0.9, fits, "their intervals are between 0.2 and 3 s")
	case r.kind == asIntervals && typical >= 25 && typical < 200:
		r.refuse(heartRates, c.places[0]+1)
	case c.role == isTime:
		r.refuse("column %d holds times, but not those of heartbeats, and no column beside it RR intervals or an ECG", c.places[0]+1)
	default:
		r.refuse("column %d: its numbers are no intervals between heartbeats in ms or s", c.places[0]+1)
	}
	if c.role != isInterval && alike(series) {
		r.ask("column %d: its numbers do not vary, as intervals between heartbeats do", c.places[0]+1)
	}
}

// fill compares intervals with the times beside them, which they should fill.
func (r *reading) fill(wanted unit) {
	c, t := &r.values, r.times
	t.measure(c)
	r.clock = t.clockOf(c)
	filled, steps := t.filledBy(c)
	r.points += int(fits * filled)
	apart := time.Duration(t.step() * t.scale)
	switch {
	case filled >= 0.5:
		r.why = append(r.why, "they fill the times beside them")
	case wanted != "":
	case alike(sorted(c.sample)):
		r.refuse("column %d: its numbers neither vary nor fill the times beside them, as intervals between heartbeats do", c.places[0]+1)
	case steps >= 5 && apart >= time.Minute:
		r.refuse("column %d: one number in %s is no heartbeat, but an average", c.places[0]+1, apart.Round(time.Second/10))
	case steps >= 5:
		r.ask("column %d: one number in %s is perhaps an average, and no heartbeat", c.places[0]+1, apart.Round(time.Second/10))
	}
}

// ecg judges numbers as the samples of an ECG: their rate is known.
func (r *reading) ecg(said unit, a above, rate float64) {
	c := &r.values
	known := sorted(c.sample)
	if c.unit = said; !said.volts() {
		c.unit = voltsOf(known)
	}
	if c.scale = in[c.unit]; whole(known) && cmp.Or(c.perCount, a.perCount) > 0 {
		c.unit, c.scale = "uV", cmp.Or(c.perCount, a.perCount)
	}
	if known[0] < 0 {
		r.add(true, fits, "some are negative")
	}
	timed := 0.0
	if r.times != nil {
		timed = r.times.rate()
	}
	if timed == 0 {
		r.times = nil // they are those of messages
	} else {
		r.add(true, called, "the times beside them are those of samples")
	}
	switch r.rateHz = cmp.Or(rate, timed, a.rateHz); {
	case r.rateHz == 0 && known[0] >= 25 && known[len(known)-1] <= 250:
		r.refuse(heartRates, c.places[0]+1)
	case r.rateHz == 0:
		r.refuse("%w", ErrRate)
	case !(r.rateHz >= minRate && r.rateHz <= maxRate):
		r.refuse("sampled at %.4g Hz: want %d to %d Hz", r.rateHz, minRate, maxRate)
	case timed == 0:
		r.add(true, fits-1, "their sampling rate is known")
	}
}

// Sampling rates that the detector takes, in hertz.
const minRate, maxRate = 100, 1000

// The sampling rates that are read, in hertz.
const MinRateHz, MaxRateHz = 100, 2048

// ErrRate reports numbers that need a sampling rate which the file does not have.
var ErrRate = errors.New("the samples of an ECG need their sampling rate")

const heartRates = "column %d: its numbers look like heart rates; the intervals between the beats are needed"

// share is that of intervals a heart makes, 0.2 to 3 s; or 0, which straps write for an
// artefact.
func share(intervals []float64, scale float64) float64 {
	n := 0
	for _, v := range intervals {
		if v == 0 || v*scale >= 0.2e9 && v*scale <= 3e9 {
			n++
		}
	}
	return float64(n) / float64(len(intervals))
}

// unitOf is the unit in which a typical interval is one of a heart; "" if there
// is none. The one asked for is right, and that of the file if it can be.
func unitOf(typical float64, asked, said unit) unit {
	for _, u := range []unit{said, "ms", "s", "us", "ns"} {
		if ns := typical * in[u]; asked == "" && u.seconds() && ns >= 0.2e9 && ns <= 3e9 {
			return u
		}
	}
	return asked
}

// voltsOf is the unit of samples by how far they reach: whole numbers are
// microvolts or counts, an ECG of 20 mV is none.
func voltsOf(sorted []float64) unit {
	switch reach := sorted[len(sorted)-1] - sorted[0]; {
	case whole(sorted) || reach >= 20:
		return "uV"
	case reach >= 0.02:
		return "mV"
	}
	return "V"
}
