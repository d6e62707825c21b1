package ecg

// Thresholds of lead-off detection.
const (
	deadUV  = 5    // raw range of a second below it, less than any amplifier's noise: no signal
	noiseUV = 50   // filtered signal below it is weak, once it was found to be bad
	railMS  = 40   // at a rail for so long, after a swing of railUV: the input is saturated
	railUV  = 5000 // raw range that a heartbeat does not reach
	clipRun = 3    // samples in a row at a rail: a wave is clipped
	waveUV  = 200  // distance from the rail that separates two clipped waves; the noise on the crest of one is less
	burstMS = 250  // four clipped waves within so long are no QRS complex, but hum or noise that saturates the input
	deadOff = 3    // dead seconds in a row: the lead is off
	restOff = 4    // weak seconds in a row, as of a slow heart between beats: from then on no signal
	weakOff = 8    // weak seconds in a row: the lead is off
)

// MaxClippedMS is the longest time for which a clipped wave, such as a wide ventricular beat, stays
// at a rail. A longer stay is saturation.
const MaxClippedMS = 250

// secondStats summarises one second of signal.
type secondStats struct {
	low, high        int32 // raw range, uV
	topB, topD, topM int64
	railed           bool
	small            bool // far below the reference beat
	wave             bool // it had a candidate that was neither faint nor below the floor
	recovering       bool // after an overload
	noSignal         bool // set when the second is complete
}

// leadCheck detects lead-off, second by second.
//
// A saturated or flat lead is off. The detector then stops and relearns its
// levels when the signal returns, because an interval across the outage would
// be false. It restarts as soon as the filters have settled after saturation,
// and otherwise with the first second that has a signal.
//
// Weak seconds may be a true pause, so the interval across them is kept. From
// the fifth in a row they do not count as observed, and eight in a row mean
// lead-off. A detached electrode picks up low-amplitude noise, so a signal of
// bad quality counts as weak until its amplitude grows.
type leadCheck struct {
	off                bool
	noisy              bool  // of bad quality, and small since
	railed             bool  // off because of saturation
	lastRail           int64 // sample that was saturated
	complete, observed int64
	rail               int64    // samples in a row at a rail
	saturated          bool     // the newest sample
	clips              [4]int64 // the last samples at which a wave was found to be clipped, oldest first; 0 for none
	clipLevel          int32    // of the last of them, uV
	hasLeft            bool     // the signal has since been waveUV away from that level
	weakSeconds        int64    // weak seconds in a row
	deadSeconds        int64    // dead seconds in a row
	now, last          secondStats
}

// put processes the newest samples and reports whether they complete a second. One at a rail must
// come alone.
func (c *leadCheck) put(d *Detector, counts []int32) bool {
	f := &d.f
	n := f.n - 1
	at, first := n&f.mask, f.n-int64(len(counts))
	low, high := extent(f.x.between(first, n))
	if first == c.complete*f.second {
		c.now = secondStats{low: low, high: high, railed: c.saturated}
	}
	t := &c.now
	t.low, t.high = min(t.low, low), max(t.high, high)
	t.topB, t.topD, t.topM = max(t.topB, f.topB), max(t.topD, f.topD), max(t.topM, f.topM)
	c.rail = extendRun(d.isAtRail(counts[0]), c.rail)
	c.hasLeft = c.hasLeft || max(high-c.clipLevel, c.clipLevel-low) >= waveUV
	if c.rail == clipRun && c.hasLeft {
		c.clips = [4]int64{c.clips[1], c.clips[2], c.clips[3], n}
		c.clipLevel, c.hasLeft = f.x[at], false
	}
	clippedAt := n - c.rail + clipRun
	isBurst := c.rail >= clipRun && c.clips[0] > 0 && clippedAt-c.clips[0] <= f.second*burstMS/1000
	if c.saturated = isBurst || c.isStuck(d); c.saturated {
		t.railed, c.lastRail = true, n
	}
	return n+1 == (c.complete+1)*f.second
}

// isStuck reports whether the input has been at a rail for longer than a clipped wave explains.
func (c *leadCheck) isStuck(d *Detector) bool {
	f, cfg := &d.f, &d.cfg
	if c.rail < f.railRun() {
		return false
	}
	swing := int64(max(c.now.high, c.last.high)) - int64(min(c.now.low, c.last.low))
	span := int64(cfg.Microvolts(cfg.RailHigh)) - int64(cfg.Microvolts(cfg.RailLow))
	isArtefact := swing >= railUV && span > 2*railUV // a tall heartbeat may cross a narrower range
	return c.saturated || isArtefact || c.rail > f.second*MaxClippedMS/1000
}

// railRun returns the least number of samples in a row at a rail that mean saturation.
func (f *filter) railRun() int64 { return f.second * railMS / 1000 }

// settled reports whether the last saturated sample has left the filters.
func (c *leadCheck) settled(f *filter) bool {
	return f.n-1-c.lastRail > 2*f.lengths.low+f.high+f.window+4*f.k
}

// isAtRail reports whether count is at a rail. A count beyond a rail shows that
// the converter has more bits than declared, and disables the rails.
func (d *Detector) isAtRail(count int32) bool {
	cfg := &d.cfg
	if count < cfg.RailLow || count > cfg.RailHigh {
		cfg.RailLow, cfg.RailHigh = 0, 0
	}
	return cfg.RailLow != cfg.RailHigh && (count == cfg.RailLow || count == cfg.RailHigh)
}

// withinRails returns the number of counts before the first that is at or beyond a rail.
func (c *Config) withinRails(counts []int32) int {
	if low, high := c.RailLow, c.RailHigh; low != high {
		for i, count := range counts {
			if count <= low || count >= high {
				return i
			}
		}
	}
	return len(counts)
}

// endSecond completes the second and records whether it had a signal. A second
// is weak if its filtered signal stays below floor or it has only faint waves.
func (c *leadCheck) endSecond(floor int64) {
	t := &c.now
	dead := t.high-t.low < deadUV
	c.deadSeconds = extendRun(dead, c.deadSeconds)
	c.noisy = c.noisy && t.topB < 8*noiseUV
	c.weakSeconds = extendRun(dead || c.noisy || t.topB < floor || t.small && !t.wave, c.weakSeconds)
	t.noSignal = t.railed || t.recovering || dead || c.weakSeconds > restOff
	c.complete++
	if !t.noSignal {
		c.observed++
	}
	c.last = *t
}

// isLeadOff reports whether the signal has been flat or weak for so long that
// the lead must be off.
func (c *leadCheck) isLeadOff() bool { return c.deadSeconds >= deadOff || c.weakSeconds >= weakOff }

func extendRun(yes bool, n int64) int64 {
	if yes {
		return n + 1
	}
	return 0
}
