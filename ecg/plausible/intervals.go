package plausible

import (
	"math"

	"statnet/ecg"
)

// Finding says why a series is not a list of intervals between heartbeats. It completes the
// sentence "the numbers ...".
type Finding string

// The findings of [Intervals].
const (
	None       Finding = ""
	OutOfRange Finding = "lie mostly outside 0.2 to 3 s"
	Complexes  Finding = "contain QRS complexes, as the samples of an ECG do"
	SlowECG    Finding = "look like an ECG that is sampled too slowly to be read: a spike recurs every few dozen values"
	Spikes     Finding = "have a spike every few dozen values, as an ECG has that is sampled too slowly to be read"
	Repeats    Finding = "repeat, as they do if a logger writes the current interval at a fixed rate"
	Wave       Finding = "rise and fall as smoothly and regularly as the samples of a pulse wave or of respiration"
	Drift      Finding = "keep their direction for dozens of values, as a counter or a sampled waveform does"
	Rates      Finding = "are all 60 s divided by a whole number, as values computed from an averaged heart rate are"
)

// Intervals checks that a series behaves like intervals between heartbeats. It looks for positive
// evidence of something else, so a short, constant or irregular series passes. One goroutine may
// use it.
type Intervals struct {
	count, outside int
	impossible     int
	scales         []scale
	drift          drift
	slow           slowECG
	steps          steps
	seen           [ecg.MaxRR + 1]bool // by milliseconds
}

// scale views the series as a waveform that was sampled at one rate.
type scale struct {
	window
	complexes, waves tally
}

// NewIntervals returns a check without values.
func NewIntervals() *Intervals {
	c := &Intervals{}
	for rateHz := 125.0; rateHz <= 8000; rateHz *= 2 { // the last windows hold several breaths at 2,000 Hz
		c.scales = append(c.scales, scale{window: newWindow(rateHz)})
	}
	return c
}

// Add takes the next interval in milliseconds. It ignores 0, which stands for an unknown interval.
func (c *Intervals) Add(ms int32) {
	if ms == 0 {
		return
	}
	if c.count++; ms < ecg.MinRR || ms > ecg.MaxRR {
		c.outside++
	} else {
		c.seen[ms] = true
		c.steps.add(ms)
	}
	c.drift.add(float64(ms))
	c.slow.add(float64(ms))
	for i := range c.scales {
		if s := &c.scales[i]; s.add(float64(ms)) {
			s.complexes.add(s.hasSampledComplexes())
			s.waves.add(s.oscillates())
			s.empty()
		}
	}
}

// AddImpossible counts n numbers that were left out of the series because they cannot be intervals.
func (c *Intervals) AddImpossible(n int) { c.impossible += n }

// Refuted reports that the series has behaved like a waveform for so long that further values
// cannot make it pass.
func (c *Intervals) Refuted() bool {
	for i := range c.scales {
		if s := &c.scales[i]; max(s.complexes.longest, s.waves.longest) >= maxRefuting {
			return true
		}
	}
	return c.drift.furthest > maxAhead
}

// maxRefuting is the number of consecutive windows of a waveform that refutes a list of any length.
const maxRefuting = 6

// refuting returns that number for the list so far. It grows with the list, because the heart rate of
// a whole day may resemble a waveform for an hour.
func (s *scale) refuting() int { return min(2+s.complexes.windows*s.perBin/20, maxRefuting) }

// LikeECG reports whether the values so far contain QRS complexes, in whatever range they lie.
func (c *Intervals) LikeECG() bool {
	complexes, _ := c.waveforms()
	return complexes
}

// waveforms reports whether the values so far have QRS complexes, and whether they oscillate.
func (c *Intervals) waveforms() (complexes, waves bool) {
	for _, s := range c.scales { // a copy, so the last window is counted once
		if s.hasSampledComplexes() {
			s.complexes.add(true)
		}
		if s.oscillates() {
			s.waves.add(true)
		}
		complexes, waves = complexes || s.complexes.holds(s.refuting()), waves || s.waves.holds(s.refuting())
	}
	return complexes, waves
}

// Finding judges the intervals so far.
func (c *Intervals) Finding() Finding {
	complexes, waves := c.waveforms()
	switch spikes := c.slow.judge(); {
	case 2*(c.outside+c.impossible) > c.count+c.impossible:
		return OutOfRange
	case complexes:
		return Complexes
	case waves:
		return Wave
	case c.drift.found(c.count):
		return Drift
	case c.fromRates():
		return Rates
	case spikes == withTWaves:
		return SlowECG
	case spikes == regular:
		return Spikes
	case c.steps.repeat():
		return Repeats
	}
	return None
}

// A premature or missed beat also is a brief deflection, but it crosses its whole range in one step.
// A short tachycardia may take several steps, but it recurs less often than a heartbeat does.
const (
	maxJump      = 0.8 // the largest step within a complex over its range, at the lowest rate
	maxJumpOfFew = 0.45
	few          = 3   // complexes
	minPerSecond = 0.4 // complexes
)

// hasSampledComplexes reports QRS complexes whose flanks take several values.
func (w *window) hasSampledComplexes() bool {
	var jumps []float64
	k := w.span(halfWidth)
	for _, d := range w.complexes(w.deflections) {
		all := w.bins[d.at]
		for _, b := range w.bins[d.at-k : d.at+2*k] {
			all.low, all.high, all.jump = min(all.low, b.low), max(all.high, b.high), max(all.jump, b.jump)
		}
		jumps = append(jumps, all.jump/(all.high-all.low))
	}
	limit := maxJump
	if len(jumps) <= few {
		limit = maxJumpOfFew
	}
	// The higher the assumed rate, the more steps a flank must take.
	return float64(len(jumps)) > minPerSecond*w.seconds() && median(jumps) <= limit/math.Sqrt(float64(w.perBin))
}

// Breathing modulates intervals regularly, but even slow breathing repeats within minPeriod beats.
// Slower modulations of a heart are irregular, and beat-to-beat variation roughens them.
const (
	minPeriod    = 30   // values
	minCycles    = 3    // in a window
	maxIrregular = 0.12 // difference of successive periods over the period, for three quarters of them
	maxRough     = 0.35 // mean of the bins' largest steps over the standard deviation
)

// oscillates reports a smooth, regular oscillation that is slower than breathing.
func (w *window) oscillates() bool {
	x := w.smooth()
	if len(x) < minPeriod {
		return false
	}
	var variance, jumps float64
	centre := mean(x)
	for i, v := range x {
		variance, jumps = variance+float64((v-centre)*(v-centre)), jumps+w.bins[i].jump
	}
	deviation := math.Sqrt(variance / float64(len(x)))
	if jumps/float64(len(x)) >= maxRough*deviation {
		return false
	}
	periods, regular := periodsOf(x, 1.5*deviation), 0
	for i := 1; i < len(periods); i++ {
		if math.Abs(periods[i]-periods[i-1]) <= maxIrregular*periods[i] {
			regular++
		}
	}
	return len(periods) >= minCycles && 4*regular >= 3*(len(periods)-1) && median(periods)*float64(w.perBin) >= minPeriod
}

// periodsOf returns the distances between the rises of x. A rise or a fall counts once it exceeds swing.
func periodsOf(x []float64, swing float64) (periods []float64) {
	extreme, direction, rise := x[0], 1.0, -1
	for i, v := range x {
		switch back := (extreme - v) * direction; {
		case back < 0:
			extreme = v
		case back > swing:
			if extreme, direction = v, -direction; direction < 0 {
				continue
			}
			if rise >= 0 {
				periods = append(periods, float64(i-rise))
			}
			rise = i
		}
	}
	return periods
}

// Breathing reverses the trend of intervals every few beats, also during exercise.
const (
	minRun   = 32  // steps in one direction that make a long run
	maxAhead = 500 // values by which long runs may outnumber the others in any stretch
)

// drift measures how much of a series lies in long runs. Equal values do not end a run.
type drift struct {
	last, direction float64
	steps, length   int // of the current run, without and with equal values
	long            int // values in long runs
	ahead, furthest int // values in long runs less those in others, over the worst stretch
}

func (d *drift) add(v float64) {
	step := v - d.last
	if step*d.direction < 0 {
		d.endRun()
	}
	if d.length++; step != 0 {
		d.steps, d.direction = d.steps+1, step
	}
	d.last = v
}

func (d *drift) endRun() {
	if d.steps >= minRun {
		d.long, d.ahead = d.long+d.length, d.ahead+d.length
	} else {
		d.ahead = max(d.ahead-d.length, 0)
	}
	d.furthest, d.steps, d.length = max(d.furthest, d.ahead), 0, 0
}

func (d *drift) found(count int) bool {
	ended := *d
	ended.endRun()
	return 2*ended.long > count || ended.furthest > maxAhead
}

// fromRates reports that every value is 60 s over a whole number, beyond a chance of one in 10^9.
func (c *Intervals) fromRates() bool {
	chance := 1.0
	for i, seen := range c.seen {
		if !seen {
			continue
		}
		ms := float64(i)
		if math.Abs(60_000/math.Round(60_000/ms)-ms) >= 1 {
			return false
		}
		chance *= min(2*60_000/(ms*ms), 1) // such values lie ms²/60,000 apart
	}
	return chance < 1e-9
}
