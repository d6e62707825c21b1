package measure

import "statnet/ecg"

// The parts of a beat, in samples from the middle of its QRS complex.
const (
	pFrom, pTo         = -36, -10
	qrsFrom, qrsTo     = -12, 13
	wholeFrom, wholeTo = -10, 42
	maxShift           = 3 // by which two complexes are moved against each other

	qrsLen, pLen, wholeLen = qrsTo - qrsFrom, pTo - pFrom, wholeTo - wholeFrom
)

// waveform is the signal around one beat, or the mean of several, µV.
type waveform [wholeTo - pFrom + 2*(maxShift+1)]int32

func (v *waveform) part(from, to int) []int32 { return v[from-pFrom+maxShift+1 : to-pFrom+maxShift+1] }

// shape is a beat's waveform with the features that need no comparison with other beats. The fields
// marked ln are natural logarithms in fixed point, where [One] stands for 1.
type shape struct {
	wave waveform
	qrs  [qrsLen]int16 // normalised

	size, steep    int32 // peak-to-peak amplitude, µV, and steepest slope, µV in two samples
	width          int32 // ln of amplitude over slope, both as RMS: a time, in samples
	blunt          int32 // ln of slope over curvature
	spread         int32 // ln of the standard deviation in time of the slope's energy
	repolarisation int32 // ln of the area of the ST segment and T wave over that of the complex
	discordance    int32 // positive if QRS and T point in opposite directions
	duration       int32 // ln of the samples between the first and the last steep part
}

// cutBeats places the detected beats in the window and returns their shapes.
func (w *Window) cutBeats(detected []ecg.Beat, sharp *sharpness, dominant *Template) []*shape {
	found := make([]detection, 0, len(detected))
	for _, b := range detected {
		if b.At >= w.Time(0) && b.At < w.Time(samples) {
			d := w.detect(b.At)
			d.beat.First = b.Flags&ecg.First != 0
			found = append(found, d)
		}
	}
	found = w.addMissed(w.dropUncaptured(found, sharp, dominant), dominant)
	shapes := make([]*shape, len(found))
	for i, d := range found {
		w.Beats, shapes[i] = append(w.Beats, d.beat), d.shape
	}
	return shapes
}

// detect measures the beat at a time within the window.
func (w *Window) detect(at int64) detection {
	position := int((at - w.Time(0)) / Step)
	centre := w.centre(position)
	w.shapes = append(w.shapes, newShape(w.cut(centre)))
	s := &w.shapes[len(w.shapes)-1]
	return detection{Beat{At: at, Position: position, Size: s.size, Steep: s.steep, Width: s.width}, (centre + One/2) >> 8, s}
}

func (w *Window) sample(i int) int32 { return w.Signal[clamp(i, 0, samples-1)] }

// stretch returns as many samples from a position on as edge holds. It copies them to edge if they
// reach beyond an end of the window.
func (w *Window) stretch(from int, edge []int32) []int32 {
	if from >= 0 && from+len(edge) <= samples {
		return w.Signal[from : from+len(edge)]
	}
	for k := range edge {
		edge[k] = w.sample(from + k)
	}
	return edge
}

// centre returns the centroid of the slope's energy near an R peak, in 1/One samples. Unlike the peak,
// it does not jump between the R and the S wave.
func (w *Window) centre(position int) (centre int) {
	var edge [25]int32
	for range 2 {
		v := (*[len(edge)]int32)(w.stretch(position-12, edge[:]))
		sum, moment := int64(1), int64(0)
		for k := -11; k <= 11; k++ {
			d := int64(v[k+13] - v[k+11])
			sum, moment = sum+d*d, moment+d*d*int64(k)
		}
		centre = position*One + int(moment*One/sum)
		nearest := (centre + One/2) >> 8
		if nearest == position { // the second round would find the same
			break
		}
		position = nearest
	}
	return centre
}

// cut returns the waveform around a centre.
func (w *Window) cut(centre int) (v waveform) {
	w.interpolate(v[:], centre+(pFrom-maxShift-1)*One)
	return v
}

// interpolate fills out, at most a waveform, with the signal from a position in 1/One samples on.
// The interpolation is cubic (Catmull-Rom).
func (w *Window) interpolate(out []int32, from int) {
	t := int32(from & (One - 1))
	t2, t3 := t*t/One, t*t*t/(One*One)
	c0, c2, c3 := -t3+2*t2-t, -3*t3+4*t2+t, t3-t2
	c1 := 2*One - c0 - c2 - c3
	var edge [len(waveform{}) + 3]int32
	v := (*[len(edge)]int32)(w.stretch(from>>8-1, edge[:]))
	for i := range min(len(out), len(waveform{})) {
		out[i] = (c0*v[i] + c1*v[i+1] + c2*v[i+2] + c3*v[i+3] + One) >> 9
	}
}

func newShape(v waveform) shape {
	s := shape{wave: v}
	qrs, wider := v.part(qrsFrom, qrsTo), v.part(qrsFrom-1, qrsTo+1)
	normalise(s.qrs[:], qrs)
	var sum, energy, slopes, curves, moment int64
	for i, x := range qrs {
		slope, curve, k := int64(wider[i+2]-wider[i]), int64(wider[i+2]-2*x+wider[i]), int64(i+qrsFrom)
		sum, energy = sum+int64(x), energy+int64(x)*int64(x)
		slopes, curves, moment = slopes+slope*slope, curves+curve*curve, moment+slope*slope*k*k
		s.steep = max(s.steep, int32(abs(slope)))
	}
	s.size = PeakToPeak(qrs)
	s.width = (ln(4*(energy-sum*sum/qrsLen)) - ln(slopes)) / 2
	s.blunt = (ln(slopes/4) - ln(curves)) / 2
	s.spread = (ln(moment) - ln(slopes)) / 2
	s.duration = ln(steepSamples(v.part(qrsFrom-3, qrsTo+3), s.steep/4))
	s.measureT()
	return s
}

// measureT compares the ST segment and T wave with the QRS complex, from the level just before that.
func (s *shape) measureT() {
	onset := s.wave.part(qrsFrom-2, qrsFrom+2)
	level := (onset[0] + onset[1] + onset[2] + onset[3]) / 4
	sums := func(v []int32) (sum, magnitude int64) {
		for _, x := range v {
			sum, magnitude = sum+int64(x-level), magnitude+int64(abs(x-level))
		}
		return sum, magnitude + 1
	}
	qrs, qrsMagnitude := sums(s.wave.part(qrsFrom, qrsTo-3))
	t, tMagnitude := sums(s.wave.part(qrsTo, wholeTo-6))
	s.repolarisation = ln(tMagnitude) - ln(qrsMagnitude)
	s.discordance = int32(-qrs * t * One / (qrsMagnitude * tMagnitude))
}

// steepSamples counts the samples from the first to the last slope above a limit.
func steepSamples(v []int32, limit int32) int {
	first, last := len(v), 0
	for i := 2; i < len(v); i++ {
		if abs(v[i]-v[i-2]) > limit {
			first, last = min(first, i), i
		}
	}
	return last - first + 1
}

// match returns the best correlation of the complex with a normalised one, and the shift that gives it.
func (s *shape) match(other *[qrsLen]int16, reach int) (best int32, shift int) {
	var own [qrsLen + 2*maxShift]int16
	*(*[qrsLen]int16)(own[maxShift:]) = s.qrs
	best = -Unit
	for k := -reach; k <= reach; k++ {
		if r := correlation(own[maxShift+k:][:qrsLen], other[:]); r > best {
			best, shift = r, k
		}
	}
	return best, shift
}

// pWave returns the normalised slope ahead of the complex; the slope ignores what is left of a T wave.
func (s *shape) pWave(shift int) (out [pLen]int16) {
	var slope [pLen]int32
	v := s.wave.part(pFrom+shift-1, pTo+shift+1)
	for i := range slope {
		slope[i] = v[i+2] - v[i]
	}
	normalise(out[:], slope[:])
	return out
}

// whole returns the normalised QRS complex with its T wave.
func (s *shape) whole(shift int) (out [wholeLen]int16) {
	normalise(out[:], s.wave.part(wholeFrom+shift, wholeTo+shift))
	return out
}
