package measure

const (
	minAheadSamples = 12              // that must lie after the last T wave
	minAheadBeats   = 4               // in the mean with which a beat is compared
	wideOnset       = 5               // samples by which a wide complex begins earlier
	usualFrom       = Unit * 85 / 100 // likeness to the dominant beat from which a beat enters that mean
)

// Ahead is the signal ahead of a beat, where a P wave would be.
type Ahead struct {
	Beat   *Beat
	SinceT int32 // the time from the end of the last T wave to the beat, ms

	// [Window.CompareAhead] sets the rest.
	Visible  bool  // enough of the signal lies after that T wave, and enough beats can be compared
	Like     int32 // correlation with the mean of the other beats, 1/One
	Activity int32 // RMS of the slope, 1/One µV in two samples

	slope    [pLen]int64 // µV in three samples
	from, to int         // the part of slope between the T wave and the QRS complex
}

// IsWide reports whether the complex begins earlier than a narrow one, and repolarises later.
func (t *Template) IsWide() bool { return t.width >= borderline }

// CompareAhead compares the signal ahead of each beat with that ahead of the others. It leaves out
// what repeats in any rhythm: the last T wave, the onset of a wide complex, and the parabola by
// which filters bend the baseline.
func (w *Window) CompareAhead(beats []Ahead) {
	var usual slopeSum
	for i := range beats {
		a := &beats[i]
		w.cutAhead(a)
		if a.Visible && a.isUsual() {
			usual.add(a)
		}
	}
	for i := range beats {
		a := &beats[i]
		a.Visible = a.Visible && usual.beats[a.to-1] >= minAheadBeats
		if a.Visible {
			others := usual.meanWithout(a)
			a.compare(&others)
		}
	}
}

// cutAhead sets the slope of a, and whether enough of it is visible.
func (w *Window) cutAhead(a *Ahead) {
	afterT := int(floorDiv(int64(a.SinceT)*Hz, 1000)) // samples
	a.from = max(-pFrom-afterT, 0)
	a.to = pLen
	if w.Dominant.IsWide() {
		a.to -= wideOnset
	}
	a.Visible = a.to-a.from >= minAheadSamples
	if !a.Visible {
		return
	}
	var v [pLen + 3]int32
	w.interpolate(v[:], w.centre(a.Beat.Position)+(pFrom-2)*One)
	for k := a.from; k < a.to; k++ {
		a.slope[k] = int64(v[k+3] - v[k])
	}
}

func (a *Ahead) isUsual() bool { return a.Beat.Like > usualFrom }

// compare sets Like and Activity.
func (a *Ahead) compare(mean *[pLen]int64) {
	own, others := a.slope[a.from:a.to], mean[a.from:a.to]
	energy := aroundTrend(own, own)
	norm := sqrt(energy)*sqrt(aroundTrend(others, others)) + 1
	a.Like = int32(clamp(One*aroundTrend(own, others)/norm, -One, One))
	rms := sqrt(energy * One * One / int64(len(own)))
	a.Activity = int32(rms * 2 / 3) // from three samples to two
}

// LogActivity returns the logarithm of 1 µV more than the activity, in 1/One.
func (a *Ahead) LogActivity() int32 { return ln(a.Activity+One) - ln(One) }

// slopeSum adds up the slopes ahead of the usual beats. It counts the beats for each sample,
// because T waves hide a different part of each slope.
type slopeSum struct{ sum, beats [pLen]int64 }

func (s *slopeSum) add(a *Ahead) {
	for k := a.from; k < a.to; k++ {
		s.sum[k] += a.slope[k]
		s.beats[k]++
	}
}

// meanWithout returns the mean slope of the beats other than a, which would correlate with itself.
// Its unit is 1/16 of a slope's, because the mean may be a fraction of a microvolt.
func (s *slopeSum) meanWithout(a *Ahead) (mean [pLen]int64) {
	for k := a.from; k < a.to; k++ {
		sum, beats := s.sum[k], s.beats[k]
		if a.isUsual() {
			sum -= a.slope[k]
			beats--
		}
		mean[k] = 16 * sum / max(beats, 1)
	}
	return mean
}

// aroundTrend returns the inner product of two slopes, each without its least-squares line. The
// slope of a parabola is such a line.
func aroundTrend(a, b []int64) int64 {
	n := int64(len(a))
	var product, sumA, sumB, momentA, momentB int64
	b = b[:len(a)]
	at, norm := 1-n, n*(n*n-1)/3 // half samples from the middle, and the sum of their squares
	for i := range a {
		product += a[i] * b[i]
		sumA += a[i]
		sumB += b[i]
		momentA += at * a[i]
		momentB += at * b[i]
		at += 2
	}
	return product - sumA*sumB/n - momentA*momentB/norm
}
