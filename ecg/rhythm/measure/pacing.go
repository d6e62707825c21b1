package measure

import "slices"

// A pacing spike lasts two milliseconds at most, so the low-pass removes much of it and leaves its own
// impulse response. If the spike captures the heart, a QRS complex and a T wave follow.
const (
	spikeReach   = 6       // half the length of that response, samples
	spikeWidth   = One / 2 // a shape's width; the narrowest QRS complexes are below it, too
	minSpike     = 100     // µV that the low-pass removes
	maxPWave     = 300     // µV; P waves go on, and may fall behind any one spike
	minCapture   = 60      // µV, in the mean of several spikes
	sharpSamples = Hz / 5  // the resolution of sharpness
	minGap       = 3 * Hz  // spikes are sought in a longer time without another beat
)

// sharpness holds the largest magnitude that the low-pass removed in each fifth of a second, µV.
type sharpness [samples / sharpSamples]int16

func (s *sharpness) at(position int) int32 {
	position = clamp(position, 1, samples-2)
	return int32(max(s[(position-1)/sharpSamples], s[(position+1)/sharpSamples]))
}

// isBareSpike reports whether a detection is brief enough for a spike, and nothing larger than a P wave follows it.
func (s *sharpness) isBareSpike(d detection) bool {
	return d.shape.width < spikeWidth && s.at(d.centre) > max(minSpike, d.shape.size/4) && d.shape.wave.response() < maxPWave
}

// excludesQRS reports whether some detections are sharper on average than any QRS complex. A single spike
// may not be, if it falls between two samples at 130 Hz.
func (s *sharpness) excludesQRS(spikes []detection) bool {
	var removed, size int32
	for _, d := range spikes {
		removed, size = removed+s.at(d.centre), size+d.shape.size
	}
	return 2*removed > size
}

// response returns the amplitude of what follows a spike, or of the ST segment and T wave of a beat.
func (v *waveform) response() int32 { return PeakToPeak(v.part(spikeReach, wholeTo)) }

// dropUncaptured removes pacing spikes without capture from the detections and from the signal.
func (w *Window) dropUncaptured(found []detection, sharp *sharpness, dominant *Template) (beats []detection) {
	beats = found[:0]
	for from, first, i := 0, 0, 0; i <= len(found); i++ {
		to := samples
		if i < len(found) {
			if to = found[i].centre; sharp.isBareSpike(found[i]) {
				continue
			}
		}
		if between := (Span{from, to}); between.Len() > minGap {
			if spikes := w.bareSpikes(between, sharp); sharp.excludesQRS(spikes) && uncaptured(spikes, usualResponse(beats, dominant)) {
				w.erase(spikes)
				first = i
			}
		}
		beats = append(beats, found[first:min(i+1, len(found))]...)
		from, first = to, i+1
	}
	return beats
}

// bareSpikes returns those between two beats, whether or not the detector has found them.
func (w *Window) bareSpikes(between Span, sharp *sharpness) (spikes []detection) {
	curvature := func(i int) int32 { return abs(w.sample(i-2) - 2*w.sample(i) + w.sample(i+2)) }
	for i := between.From + wholeTo; i < between.To+pFrom; i++ {
		peak := sharp.at(i) > minSpike
		for k := 1; peak && k <= 2*spikeReach; k++ {
			peak = curvature(i) > curvature(i-k) && curvature(i) >= curvature(i+k)
		}
		if !peak {
			continue
		}
		if d := w.detect(w.Time(i)); sharp.isBareSpike(d) {
			spikes = append(spikes, d)
		}
	}
	return spikes
}

// usualResponse returns the smallest response of the last beats, or else that of the dominant beat.
func usualResponse(beats []detection, dominant *Template) int32 {
	const n = 4
	if len(beats) < n {
		return dominant.wave.response()
	}
	var responses [n]int32
	for i, d := range beats[len(beats)-n:] {
		responses[i] = d.shape.wave.response()
	}
	return slices.Min(responses[:])
}

// uncaptured reports whether nothing follows the mean of some spikes, in which P waves have averaged out. In
// some leads paced beats are almost flat, so the response must also have fallen far below the usual one.
func uncaptured(spikes []detection, usual int32) bool {
	var sum waveform
	for _, d := range spikes {
		for i, x := range &d.shape.wave {
			sum[i] += x
		}
	}
	return len(spikes) >= 2 && sum.response() < int32(len(spikes))*min(minCapture, usual/8)
}

// erase draws a straight line through each spike.
func (w *Window) erase(spikes []detection) {
	for _, d := range spikes {
		from, to := max(d.centre-spikeReach, 0), min(d.centre+spikeReach, samples-1)
		for _, v := range [][]int32{w.Raw, w.Signal} {
			for i := from + 1; i < to; i++ {
				v[i] = v[from] + (v[to]-v[from])*int32(i-from)/int32(to-from)
			}
		}
	}
}
