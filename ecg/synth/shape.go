package synth

import "math"

// gaussian is one bump of a beat: offset and sigma in ms, height in mV. With a positive skew it
// falls faster than it rises, as a T wave does.
type gaussian struct{ offset, sigma, height, skew float64 }

func (b *gaussian) at(ms float64) float64 {
	z := (ms - b.offset) / b.sigma
	if z > 0 {
		z *= 1 + b.skew
	}
	if z > 6 || z < -6 {
		return 0
	}
	return b.height * math.Exp(-z*z/2)
}

// qrst is the three deflections of a QRS complex, followed by the T wave.
type qrst [4]gaussian

// morphology holds the waveforms of one heart in one lead.
type morphology struct {
	p, ectopicP  gaussian
	narrow, wide qrst
}

// testMorphology is that of the test signal. Its waves do not change with the rate.
var testMorphology = morphology{
	p:        gaussian{-200, 25, 0.12, 0},
	ectopicP: gaussian{-150, 20, -0.08, 0},
	narrow:   qrst{{-28, 9, -0.12, 0}, {0, 11, 1.10, 0}, {30, 10, -0.25, 0}, {280, 45, 0.28, 0}},
	wide:     qrst{{-60, 22, -0.15, 0}, {0, 30, 1.30, 0}, {75, 28, -0.35, 0}, {330, 60, -0.30, 0}},
}

// drawMorphology returns normal waveforms at 60/min, and ventricular beats of a single focus: a
// slurred complex of about 150 ms, upright or inverted, with a discordant T wave.
func drawMorphology(d dice) morphology {
	r, width := d.between(0.7, 1.6), d.between(8.5, 11.5)
	v, wide := r*d.between(1.1, 1.5), d.between(22, 27)
	if d.IntN(2) == 0 {
		v = -v
	}
	return morphology{
		p:        gaussian{-d.between(130, 175), d.between(18, 24), d.between(0.08, 0.17), 0},
		ectopicP: gaussian{-d.between(115, 140), 17, -d.between(0.06, 0.10), 0},
		narrow: qrst{
			{-2.4 * width, 0.7 * width, -r * d.between(0.02, 0.13), 0},
			{0, width, r, 0},
			{2.6 * width, 0.9 * width, -r * d.between(0.06, 0.45), 0},
			{d.between(265, 305), d.between(46, 58), r * d.between(0.15, 0.32), 0.5},
		},
		wide: qrst{
			{-1.9 * wide, 0.7 * wide, v * d.between(0.10, 0.25), 0},
			{0, wide, v, 0},
			{1.9 * wide, 0.6 * wide, v * d.between(0.10, 0.35), 0},
			{d.between(290, 320), 75, -v * d.between(0.28, 0.40), 0.5},
		},
	}
}

// wave is a beat with its shape.
type wave struct {
	Beat
	qrst qrst
	p    gaussian // of height 0 if the beat has no P wave
}

// newWave returns the waveform of a beat. Ventricular beats and fibrillating atria have no P wave.
func (m *morphology) newWave(b Beat, fibrillation bool) wave {
	switch {
	case b.Wide:
		return wave{Beat: b, qrst: m.wide}
	case fibrillation:
		return wave{Beat: b, qrst: m.narrow}
	case b.Supraventricular:
		return wave{Beat: b, qrst: m.narrow, p: m.ectopicP}
	}
	return wave{Beat: b, qrst: m.narrow, p: m.p}
}

// adapt shortens the QT interval with the cube root of the cycle length (Fridericia's formula), and
// lets breathing, from -1 to 1, change the size of the QRS complex.
func (w *wave) adapt(cycleMS, breath float64) {
	k, t := math.Cbrt(min(cycleMS, 1400)/1000), &w.qrst[3]
	t.offset, t.sigma = k*t.offset, k*t.sigma
	for i := range 3 {
		w.qrst[i].height *= 1 + 0.05*breath
	}
}

// at returns the wave's millivolts ms after its R time.
func (w *wave) at(ms float64) (mv float64) {
	for i := range w.qrst {
		mv += w.qrst[i].at(ms)
	}
	if w.p.height != 0 {
		mv += w.p.at(ms)
	}
	return mv
}

// fibrillatoryWaves returns the atrial activity of AF in microvolts: about 6 Hz, of changing
// frequency and size.
func fibrillatoryWaves(ns int64) float64 {
	turns := 2 * math.Pi * float64(ns) / 1e9
	return (35 + 12*math.Sin(0.37*turns)) * math.Sin(6.2*turns+1.5*math.Sin(0.83*turns))
}
