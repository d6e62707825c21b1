package ecg

// Limits of "there is no signal".
const (
	deadUV  = 5  // raw range of a second below it, less than any amplifier's noise: no signal
	noiseUV = 50 // filtered signal below it is weak, once it was found to be bad
	railRun = 3  // samples in a row at a rail: the input is saturated
	deadOff = 3  // dead seconds in a row: the lead is off
	restOff = 4  // weak seconds in a row, as of a slow heart between beats: from then on no signal
	weakOff = 8  // weak seconds in a row: it is, too
)

// tally is what is known about one second.
type tally struct {
	low, high        int32 // raw range, uV
	topB, topD, topM int64
	railed           bool
	small            bool // far below the usual beat
	wave             bool // it had a candidate that was neither faint nor below the floor
	distrusted       bool // after an overload
	noSignal         bool // set when the second is complete
}

// leadCheck decides, second by second, whether there is a signal.
//
// A saturated or dead lead is off: the detector stops, and the signal that comes
// back is learned anew, because an interval across it would be invented. After
// saturation that is as soon as the filters have forgotten it, otherwise with
// the first second with a signal. Seconds that are merely weak may be a heart
// that pauses, so the interval over them remains, though from the fifth in a row
// on they are not observed; eight mean that the lead is off. A lead that hangs in
// the air has small noise: what was of bad quality is weak until it is larger.
type leadCheck struct {
	off                bool
	noisy              bool  // of bad quality, and small since
	railed             bool  // off because of saturation
	lastRail           int64 // sample that was the third or later in a row at a rail
	complete, observed int64
	rail               int64 // samples in a row at a rail
	weakSeconds        int64 // weak seconds in a row
	deadSeconds        int64 // dead seconds in a row
	now, last          tally
}

// put looks at the newest sample; it reports whether a second is complete.
func (c *leadCheck) put(d *Detector, count int32) bool {
	f := &d.f
	n := f.n - 1
	at := n & f.mask
	if n == c.complete*f.second {
		c.now = tally{low: f.x[at], high: f.x[at], railed: c.rail >= railRun}
	}
	t := &c.now
	t.low, t.high = min(t.low, f.x[at]), max(t.high, f.x[at])
	t.topB = max(t.topB, abs(int64(f.b[at])))
	t.topD = max(t.topD, abs(int64(f.d[at])))
	t.topM = max(t.topM, f.m[at])
	if d.railed(count) {
		c.rail++
		if c.rail >= railRun {
			t.railed, c.lastRail = true, n
		}
	} else {
		c.rail = 0
	}
	return n+1 == (c.complete+1)*f.second
}

// settled reports that the filters have forgotten the last saturated sample.
func (c *leadCheck) settled(f *filter) bool {
	return f.n-1-c.lastRail > 2*f.lengths.low+f.high+f.window+4*f.k
}

// railed reports a count at a rail. One beyond it proves that there is none: the
// converter has more bits than was declared.
func (d *Detector) railed(count int32) bool {
	cfg := &d.cfg
	if count < cfg.RailLow || count > cfg.RailHigh {
		cfg.RailLow, cfg.RailHigh = 0, 0
	}
	return cfg.RailLow != cfg.RailHigh && (count == cfg.RailLow || count == cfg.RailHigh)
}

// close completes the second and says whether it had a signal. It is weak if its
// filtered signal stays below floor, or if it has only faint waves.
func (c *leadCheck) close(floor int64) {
	t := &c.now
	dead := t.high-t.low < deadUV
	c.deadSeconds = inARow(dead, c.deadSeconds)
	c.noisy = c.noisy && t.topB < 8*noiseUV
	c.weakSeconds = inARow(dead || c.noisy || t.topB < floor || t.small && !t.wave, c.weakSeconds)
	t.noSignal = t.railed || t.distrusted || dead || c.weakSeconds > restOff
	c.complete++
	if !t.noSignal {
		c.observed++
	}
	c.last = *t
}

// lost reports that there was no signal for so long that the lead must be off.
func (c *leadCheck) lost() bool { return c.deadSeconds >= deadOff || c.weakSeconds >= weakOff }

func inARow(yes bool, n int64) int64 {
	if yes {
		return n + 1
	}
	return 0
}
