package ecg

// decide classifies a candidate: dropped, noise or beat, in the order of the
// papers. Only the last of them appends to out.
func (d *Detector) decide(c candidate, out []Peak) []Peak {
	switch {
	case d.refractory(c):
		return out
	case c.f < d.floor():
		d.toNoise(c)
	case c.faint || c.v <= d.v.threshold(d.t.ThresholdV) || c.f <= d.b.threshold(d.t.ThresholdF) || d.tWave(c):
		d.toNoise(c)
		d.noise.push(c)
	default:
		out = d.beat(c, d.t.SignalWeight, 0, out)
	}
	d.stale = false
	return out
}

// floor is what no beat stays below, in the filter's unit.
func (d *Detector) floor() int64 { return 8 * int64(d.t.FloorUV) }

// refractory reports a candidate too soon after the last beat: no heart
// contracts again within 200 ms. It moves no level.
func (d *Detector) refractory(c candidate) bool {
	return c.index < d.earliest || d.recent && 1000*(c.index-d.last.index) < int64(d.t.RefractoryMS)*d.f.second
}

// tWave reports a candidate that is close behind a beat and much less steep
// (Pan and Tompkins, "T-wave identification"): the closer, the steeper it must
// be. Without it record 108 is lost.
func (d *Detector) tWave(c candidate) bool {
	after, within := 1000*(c.index-d.last.index), int64(d.t.TWaveMS)*d.f.second
	return d.recent && after < within && 256*c.slope*after < int64(d.t.TWaveSlope)*d.last.slope*within
}

func (d *Detector) toNoise(c candidate) {
	towards(&d.v.noise, c.v, d.t.NoiseWeight)
	towards(&d.b.noise, c.f, d.t.NoiseWeight)
}

// beat accepts c with the given weight in the signal levels.
func (d *Detector) beat(c candidate, weight int32, how Flags, out []Peak) []Peak {
	d.v.beat(c.v, &d.topV, weight)
	d.b.beat(c.f, &d.topB, weight)
	d.distrust.steady = inARow(d.isSteady(c), d.distrust.steady)
	if d.distrust.holds(c.p) {
		how |= First | Quality
	}
	if d.recent {
		how |= d.putInterval(c)
	}
	d.recent, d.last, d.restart = true, c, c.p
	d.searchDelay = d.rate.searchDelay(d.t.SearchAfter, d.f.second)
	if d.confirm = d.f.confirm; d.rate.isFast(d.f.second) && c.p >= d.distrust.until { // movement after an overload is fast, too
		d.confirm = fastConfirmMS * d.f.second / 1000
	}
	d.noise.dropUntil(c.p)
	if d.fresh {
		how |= First
	}
	if d.replay {
		how |= Learned
	}
	if d.quality.bad {
		how |= Quality
	}
	d.fresh = false
	d.quality.beats.add(c.index)
	return append(out, Peak{Index: c.index, Frac: c.frac, Amp: c.amp, Flags: how})
}

// putInterval learns from the interval that ends in c. It returns Quality for a pause that may be none.
func (d *Detector) putInterval(c candidate) Flags {
	rr := c.index - d.last.index
	if rr >= 3*d.f.second {
		if d.missed(c) {
			return Quality
		}
		return 0
	}
	onTime := d.rate.repeats(rr, 1) || d.rate.repeats(rr, 2) // the latter in bigeminy
	if onTime && !d.quality.bad && !d.distrust.holds(c.p) {
		d.usual.add(c)
	}
	d.rate.put(rr)
	return 0
}

// missed reports that something between the last beat and c may have been one:
// then the heart did not pause. P and T waves are smaller.
func (d *Detector) missed(c candidate) bool {
	level := d.v.signal
	if d.restart > d.last.p { // the levels have restarted from the pause itself
		level = max(level, min(c.v, d.last.v))
	}
	for _, x := range d.noise.of[:d.noise.n] {
		if x.p < c.p && 16*x.v > level {
			return true
		}
	}
	return false
}

// searchBack returns to the rejected candidates when no beat came for 1.66
// expected intervals: the largest that passes the lower thresholds was one. It
// runs at every sample, not at the next beat, which never comes in a pause.
func (d *Detector) searchBack(n int64, out []Peak) []Peak {
	d.stale = true
	v := divRound(d.v.threshold(d.t.ThresholdV)*int64(d.t.SearchV), 256)
	f := divRound(d.b.threshold(d.t.ThresholdF)*int64(d.t.SearchF), 256)
	best := -1
	for i := range d.noise.n {
		c := &d.noise.of[i]
		if c.at <= n && !c.faint && c.v > v && c.f > f && !d.refractory(*c) && !d.tWave(*c) &&
			(best < 0 || c.v > d.noise.of[best].v) {
			best = i
		}
	}
	if best < 0 {
		return out
	}
	d.stale = false
	return d.beat(d.noise.of[best], d.t.SearchWeight, SearchBack, out)
}
