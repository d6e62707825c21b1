package measure

import (
	"math"
	"testing"

	"statnet/test/must"
)

// rippleRMS is the RMS of the slope of the wave of [ripple], µV in two samples. The difference of
// A sin(2πk/T) over three samples has the amplitude 2A sin(3π/T), and its RMS is 1/√2 of that.
var rippleRMS = 2 * 100 * math.Sin(3*math.Pi/6.5) / math.Sqrt2 * 2 / 3

// A signal returns µV at a sample, which is counted from the R peak.
type signal func(k int) float64

// ripple is a sine with an amplitude of 100 µV and four periods where a P wave would be.
func ripple(degrees float64) signal {
	return func(k int) float64 { return 100 * math.Sin(2*math.Pi*(float64(k)/6.5+degrees/360)) }
}

// within is s in the samples [from, to), and flat elsewhere.
func within(from, to int, s signal) signal {
	return func(k int) float64 {
		if k < from || k >= to {
			return 0
		}
		return s(k)
	}
}

// aheadOf returns a window with one beat a second, and these beats, which are usual and follow no T
// wave. Their R peaks are so tall that the signals do not move their centres.
func aheadOf(signals ...signal) (*Window, []Ahead) {
	w := &Window{Signal: make([]int32, samples)}
	var beats []Ahead
	for i, s := range signals {
		peak := (i + 1) * Hz
		for k := -Hz / 2; k < Hz/2; k++ {
			w.Signal[peak+k] = int32(math.Round(s(k)))
		}
		w.Signal[peak] += maxAmplitude
		beats = append(beats, Ahead{Beat: &Beat{Position: peak, Like: Unit}, SinceT: 600})
	}
	return w, beats
}

func expectNear(t *testing.T, name string, got int32, want, slack float64) {
	t.Helper()
	if value := float64(got) / One; math.Abs(value-want) > slack {
		t.Errorf("%s: got %.3f, want %.3f ± %g", name, value, want, slack)
	}
}

// Two sines correlate as the cosine of the angle between them.
func TestCompareAheadMeasuresLikenessAndActivity(t *testing.T) {
	for _, degrees := range []float64{0, 60, 90, 120, 180} {
		w, beats := aheadOf(ripple(degrees), ripple(0), ripple(0), ripple(0))
		w.CompareAhead(beats)
		must.Equal(t, beats[0].Visible, true)
		expectNear(t, "likeness", beats[0].Like, math.Cos(degrees*math.Pi/180), 0.03)
		expectNear(t, "activity", beats[0].Activity, rippleRMS, 0.03*rippleRMS)
		expectNear(t, "its logarithm", beats[0].LogActivity(), math.Log(1+rippleRMS), 0.04)
	}
}

func TestCompareAheadLeavesOutWhatRepeatsInAnyRhythm(t *testing.T) {
	bend := func(k int) float64 { return float64(k * k / 2) }
	tWave := within(-60, -26, ripple(0)) // ends 216 ms before the R peak
	onset := within(-14, -10, ripple(0))
	for name, c := range map[string]struct {
		signal  signal
		sinceT  int32
		width   int32
		counted bool
	}{
		"a bent baseline":                {bend, 600, narrow, false},
		"a T wave":                       {tWave, 192, narrow, false},
		"the same wave after a T wave":   {tWave, 600, narrow, true},
		"the onset of a wide complex":    {onset, 600, borderline, false},
		"the same ahead of a narrow one": {onset, 600, borderline - 1, true},
	} {
		t.Run(name, func(t *testing.T) {
			w, beats := aheadOf(c.signal, c.signal, c.signal, c.signal)
			w.Dominant.width = c.width
			for i := range beats {
				beats[i].SinceT = c.sinceT
			}
			w.CompareAhead(beats)
			must.Equal(t, beats[0].Visible, true)
			if c.counted {
				expectNear(t, "likeness", beats[0].Like, 1, 0.01)
			} else {
				expectNear(t, "activity", beats[0].Activity, 0, 0.5) // of rounding to microvolts
			}
		})
	}
}

// Twelve samples last 96 ms. They end 80 ms before a narrow complex, and 120 ms before a wide one.
func TestCompareAheadNeedsEnoughSignalAndBeats(t *testing.T) {
	for name, c := range map[string]struct {
		sinceT, width, like int32 // of the last of four beats
		want                bool
	}{
		"twelve samples":             {176, narrow, Unit, true},
		"eleven samples":             {175, narrow, Unit, false},
		"twelve ahead of a wide one": {216, wide, Unit, true},
		"eleven ahead of a wide one": {215, wide, Unit, false},
		"a beat within the T wave":   {-100, narrow, Unit, false},
		"only three usual beats":     {600, narrow, Unit * 85 / 100, false},
		"four just usual beats":      {600, narrow, Unit*85/100 + 1, true},
	} {
		t.Run(name, func(t *testing.T) {
			w, beats := aheadOf(ripple(0), ripple(0), ripple(0), ripple(0))
			w.Dominant.width = c.width
			beats[3].SinceT, beats[3].Beat.Like = c.sinceT, c.like
			w.CompareAhead(beats)
			for _, b := range beats {
				must.Equal(t, b.Visible, c.want)
			}
		})
	}
}

func TestUnusualBeatsAreComparedButStayOutOfTheMean(t *testing.T) {
	w, beats := aheadOf(ripple(180), ripple(180), ripple(180), ripple(180), ripple(0), ripple(0), ripple(0), ripple(0))
	for i := range 4 {
		beats[i].Beat.Like = Unit / 2
	}
	w.CompareAhead(beats)
	expectNear(t, "an unusual beat", beats[0].Like, -1, 0.01)
	expectNear(t, "a usual beat", beats[4].Like, 1, 0.01)
}
