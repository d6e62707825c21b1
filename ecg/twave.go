package ecg

// At a slow rate or with a long QT interval, a tall T wave comes too late for the test of Pan and Tompkins.
// Like the ectopic beat of a bigeminy, it follows each beat at a fixed delay. Unlike that beat, it is blunt,
// and the signal is back at its baseline afterwards, because it has no T wave of its own.
const (
	tEarliestMS, tLatestMS = 300, 600 // from the R peak to that of the T wave

	tJitterMS  = 50  // of that delay, from beat to beat
	tEndMS     = 200 // from the peak of a T wave to its end
	tRiseMS    = 55  // least height over steepest slope; ventricular beats mostly rise faster
	diastoleMS = 500 // least time from its peak to the next beat
	tallUV     = 200 // least height
	tMemory    = 30  // seconds for which a known T wave holds without another

	contourMS                = 140      // a wave is measured within this time of its peak
	behindFromMS, behindToMS = 180, 280 // and the signal behind it here
)

// contour describes a candidate on the low-passed signal, which keeps the slow waves that the band-pass
// removes. Levels are in microvolts.
type contour struct {
	peak, before int64 // levels at the R peak and ahead of the wave
	height       int64 // peak to peak
	behind       span
	slope        int64 // the steepest, per second
}

// contourAt measures the wave whose peak is at a sample of the raw signal.
func (f *filter) contourAt(index int64) contour {
	centre := index + f.lengths.low - 1
	at := func(i int64) int64 { return f.low[min(centre+i, f.n-1)&f.mask] }
	step, gain, reach := 2*f.k, f.lengths.low*f.lengths.low, contourMS*f.second/1000
	scan := func(from, to int64) (s span, slope int64) {
		s, slope = f.scanLow(centre+from, centre+to-(to-from)%step, int(step))
		return span{s.low / gain, s.high / gain}, slope * f.second / (step * gain)
	}
	wave, slope := scan(-reach, reach)
	behind, _ := scan(behindFromMS*f.second/1000, behindToMS*f.second/1000)
	return contour{at(0) / gain, at(-reach) / gain, wave.high - wave.low, behind, slope}
}

// scanLow returns the extremes and the largest change of every step-th low-passed sample in
// [lo, hi]. The newest sample stands in for later ones.
func (f *filter) scanLow(lo, hi int64, step int) (s span, change int64) {
	low := f.low.between(min(lo, f.n-1), min(hi, f.n-1))
	last, end := low[0], len(low)-1
	least, most := last, last
	for i := 0; i < end; {
		i = min(i+step, end)
		v := low[i]
		least, most, change, last = min(least, v), max(most, v), max(change, v-last, last-v), v
	}
	return span{least, most}, change
}

// isTallTWaveOf reports whether w has the shape of a T wave, and rivals the beat before it without being as steep.
func (w *contour) isTallTWaveOf(qrs *contour) bool {
	height, remainder, overshoot := w.peak-qrs.before, w.behind.high-qrs.before, qrs.before-w.behind.low
	if height < 0 {
		height, remainder, overshoot = -height, overshoot, remainder
	}
	return w.slope < qrs.slope && 20*w.slope > 9*qrs.slope && w.height > max(tallUV, qrs.height/2) &&
		1000*height > tRiseMS*w.slope && 3*remainder < height && 6*overshoot < height
}

// isSteeper reports whether c is steeper than o both with and without the slow waves.
func (c *candidate) isSteeper(o *candidate) bool {
	return c.contour.slope > o.contour.slope && c.slope > o.slope
}

// tallTWaves learns where a patient's tall T waves lie. It sees every candidate before that is classified,
// so what it learns in the learning period applies to that period, too.
type tallTWaves struct {
	qrs           candidate // the steepest of the last tLatestMS
	last, known   tWave
	steep         int   // candidates since the last T wave that were steeper
	large, rested int64 // the last candidate as large as known, and the last such one after a diastole
	until         int64 // the sample at which known expires
}

// tWave is a tall T wave. Times are samples.
type tWave struct {
	beat, cycle   int64 // its R peak, and the time since that of the T wave before it
	delay         int64 // from the R peak
	height, slope int64 // of its contour; the height is the beat's if that is lower
}

// observe takes the next candidate. A T wave is known once it has repeated.
func (t *tallTWaves) observe(c *candidate, second int64) {
	w := tWave{t.qrs.index, t.qrs.index - t.last.beat, c.index - t.qrs.index, min(c.contour.height, t.qrs.contour.height), c.contour.slope}
	switch ms := 1000 * w.delay / second; {
	case ms > tLatestMS || c.isSteeper(&t.qrs):
		t.qrs = *c
	case ms >= tEarliestMS && w.beat != t.last.beat && c.contour.isTallTWaveOf(&t.qrs.contour):
		if t.repeats(w, second) {
			t.known, t.rested, t.until = w, w.beat, c.index+tMemory*second
		} else if c.index < t.until && w.resembles(t.known, second) {
			t.until = c.index + tMemory*second
		}
		t.last, t.steep = w, 0
	}
	if 4*w.slope > 3*t.last.slope && 1000*(c.index-t.last.beat-t.last.delay) > tEndMS*second {
		t.steep++
	}
	t.forgetWithoutDiastole(c, second)
}

// forgetWithoutDiastole ends the known T wave when large waves follow each other without rest, as in a tachycardia.
func (t *tallTWaves) forgetWithoutDiastole(c *candidate, second int64) {
	if 4*c.contour.height < 3*t.known.height {
		return
	}
	if 1000*(c.index-t.large) > tLatestMS*second {
		t.rested = c.index
	}
	if t.large = c.index; c.index-t.rested > 2*second {
		t.until = 0
	}
}

// repeats reports whether w is like the last T wave, with a diastole and a single beat between them. The
// waves of a ventricular rhythm follow each other without rest.
func (t *tallTWaves) repeats(w tWave, second int64) bool {
	return t.steep == 1 && 1000*(w.cycle-w.delay) >= diastoleMS*second && 4*w.cycle > 9*w.delay && 1000*w.cycle <= MaxRR*second &&
		w.resembles(t.last, second)
}

func (w tWave) resembles(o tWave, second int64) bool {
	return 1000*abs(w.delay-o.delay) <= tJitterMS*second && 3*abs(w.slope-o.slope) <= w.slope
}

// excludes reports whether c is the known T wave of a beat, or a small wave before the next beat is due: the
// thresholds of a lead in which T waves rival the beats let P waves and noise pass, too.
func (t *tallTWaves) excludes(c, beat *candidate, second int64) bool {
	w, known, after := &c.contour, &t.known, c.index-beat.index
	switch {
	case c.index >= t.until || c.isSteeper(beat) || 2*w.slope >= 3*known.slope:
		return false
	case 1000*(after-known.delay) < tEndMS*second && 2*w.height > known.height:
		return true
	}
	return 10*after < 9*known.cycle && w.height < min(faintUV, known.height*3/4)
}
