package intake

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"statnet/ecg"
	"statnet/ecg/wfdb"
	"statnet/store"
	"statnet/test/ecgtest"
	"statnet/test/must"
)

// ecgSignal is an ECG in microvolts. A missing sample is NaN.
type ecgSignal struct {
	hz      int
	samples []float64
}

// readSignal returns the first lead of a record.
func readSignal(t *testing.T, path string) ecgSignal {
	t.Helper()
	rec, err := wfdb.Open(path)
	must.OK(t, err)
	counts, err := rec.Counts(0)
	must.OK(t, err)
	s := ecgSignal{hz: int(rec.Rate(0) / 1000)}
	for _, c := range counts {
		v := float64(c-int32(rec.Signals[0].Baseline)) * 1000 / rec.Signals[0].Gain
		if c == wfdb.Missing {
			v = math.NaN()
		}
		s.samples = append(s.samples, v)
	}
	return s
}

// at resamples s by averaging, or by repeating samples.
func (s ecgSignal) at(hz int) ecgSignal {
	out, width := ecgSignal{hz: hz}, (s.hz+hz-1)/hz
	for i := range len(s.samples)*hz/s.hz - 1 {
		sum := 0.0
		for _, v := range s.samples[i*s.hz/hz:][:width] {
			sum += v
		}
		out.samples = append(out.samples, sum/float64(width))
	}
	return out
}

// looped repeats s until it has lasted so many seconds.
func (s ecgSignal) looped(seconds int) ecgSignal {
	n := seconds * s.hz
	return ecgSignal{s.hz, slices.Repeat(s.samples, n/len(s.samples)+1)[:n]}
}

// then appends so many seconds of a wave.
func (s ecgSignal) then(seconds int, w wave) ecgSignal {
	s.samples = slices.Clone(s.samples)
	for i := range seconds * s.hz {
		s.samples = append(s.samples, w(float64(i)/float64(s.hz)))
	}
	return s
}

// analyse returns what a source delivers for s, with every epoch closed.
func (s ecgSignal) analyse(t *testing.T) store.PatientBatch {
	t.Helper()
	rate, start := int64(s.hz)*1000, listStart.UnixMicro()
	rec := wfdb.MicrovoltsWithGaps("signal", rate, int64(len(s.samples)), func(sample func(int32) error, gap func(int64) error) (err error) {
		for i := 0; i < len(s.samples) && err == nil; i++ {
			if math.IsNaN(s.samples[i]) {
				err = gap(1)
			} else {
				err = sample(int32(math.Round(s.samples[i])))
			}
		}
		return err
	})
	b := batcher{ecg: newAnalysis(ecg.DetectorRate(rate), nil)}
	must.OK(t, rec.Beats(0, start, ecg.DefaultTuning(), b.sink("missing")))
	return b.takeBatch(closingMark(start+int64(len(s.samples)/s.hz)*microsPerSecond), sourceState{}, false)
}

// wave returns the microvolts at a time in seconds.
type wave func(at float64) float64

func sumOf(waves ...wave) wave {
	return func(at float64) (v float64) {
		for _, w := range waves {
			v += w(at)
		}
		return v
	}
}

func whiteNoise(rms float64) wave {
	random := rand.New(rand.NewPCG(1, 1))
	return func(float64) float64 { return rms * random.NormFloat64() }
}

func sine(hz, amplitude float64) wave {
	return func(at float64) float64 { return amplitude * math.Sin(2*math.Pi*hz*at) }
}

// pWaves are those of a ventricular standstill, at 75/min.
func pWaves(amplitude float64) wave {
	return func(at float64) float64 {
		x := (math.Mod(at, 0.8) - 0.4) / 0.025
		return amplitude * math.Exp(-x*x/2)
	}
}

// played returns s as a wave that repeats.
func (s ecgSignal) played(gain float64) wave {
	return func(at float64) float64 { return gain * s.samples[int(math.Round(at*float64(s.hz)))%len(s.samples)] }
}

// recordedNoise returns a noise record of nstdb above 0.7 Hz, with an RMS of 1 µV.
func recordedNoise(t *testing.T, name string, hz int) ecgSignal {
	t.Helper()
	s := readSignal(t, ecgtest.File(t, "events", "nstdb", name+".hea")).at(hz)
	level, energy := s.samples[0], 0.0
	for i, v := range s.samples {
		level += (v - level) * 2 * math.Pi * 0.7 / float64(hz)
		s.samples[i] = v - level
		energy += s.samples[i] * s.samples[i]
	}
	for i := range s.samples {
		s.samples[i] /= math.Sqrt(energy / float64(len(s.samples)))
	}
	return s
}

// collapse is the movement of a body from 2 to 6 s, made from recorded electrode motion.
func collapse(motion ecgSignal) wave {
	move := motion.samples[5000:][:4*motion.hz]
	gain := 2500 / (slices.Max(move) - slices.Min(move))
	return func(at float64) float64 {
		i := int(math.Round((at - 2) * float64(motion.hz)))
		if i < 0 || i >= len(move) {
			return 0
		}
		return gain * move[i] * math.Sin(math.Pi*float64(i)/float64(len(move)))
	}
}

// withLostFrames drops the last seconds of every period.
func withLostFrames(w wave, lost, period float64) wave {
	return func(at float64) float64 {
		if math.Mod(at, period) >= period-lost {
			return math.NaN()
		}
		return w(at)
	}
}

// heartUntilArrest returns the first 401 s of a Polar H10.
func heartUntilArrest(t *testing.T, hz int) ecgSignal {
	t.Helper()
	s := readSignal(t, ecgtest.File(t, "events", "polar", "h10.hea"))
	s.samples = s.samples[:52170]
	if hz == s.hz {
		return s
	}
	return s.at(hz)
}
