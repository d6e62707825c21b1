package main

import (
	"math"
	"math/rand/v2"
	"path/filepath"
	"slices"

	"statnet/ecg/rhythm/measure"
	"statnet/ecg/synth"
	"statnet/ecg/wfdb"
	"statnet/test/rhythm/evaluate"
)

// augmentation makes a copy of a record that could come from another patient or patch. Every copy is
// at about 130 Hz and has a random polarity, gain, speed and position of the epochs' bounds.
type augmentation struct {
	databases []evaluate.Database
	turn      float64 // the lead is a mix of the record's two, turned from the first by up to this angle
	late      bool    // it begins with the first sustained ventricular rhythm, so no dominant beat is known
	noisy     bool    // stretches of recorded noise are added
}

var (
	hearts = []evaluate.Database{evaluate.Arrhythmia, evaluate.Malignant, evaluate.Creighton}
	beats  = []evaluate.Database{evaluate.Arrhythmia}

	augmentations = []augmentation{
		{databases: append([]evaluate.Database{evaluate.NoiseOnly}, hearts...), turn: math.Pi / 2},
		{databases: append([]evaluate.Database{evaluate.NoiseOnly}, hearts...), turn: math.Pi / 2},
		{databases: beats, turn: math.Pi / 4},
		{databases: []evaluate.Database{evaluate.Malignant, evaluate.Creighton}, late: true},
		{databases: beats, noisy: true},
		{databases: beats, turn: math.Pi / 4, noisy: true},
	}
)

// loadLeads returns the first two signals of a record at patchHz, in microvolts.
func loadLeads(path string) (leads [][]float64, _ error) {
	record, err := wfdb.Open(path)
	if err != nil {
		return nil, err
	}
	for signal := range min(2, len(record.Signals)) {
		r, err := evaluate.Resample(record, signal, strapHz)
		if err != nil {
			return nil, err
		}
		var lead []float64
		if err := r.Read(0, func(c int32) error { lead = append(lead, 1000*r.Signals[0].Millivolts(c)); return nil }); err != nil {
			return nil, err
		}
		leads = append(leads, lead)
	}
	return leads, nil
}

// loadNoises returns recorded electrode motion, twice because it is what imitates beats, and muscle noise.
func loadNoises(dataDir string) (noises [][]float64, _ error) {
	for _, name := range []string{"em", "em", "ma"} {
		leads, err := loadLeads(filepath.Join(dataDir, "events", "nstdb", name))
		if err != nil {
			return nil, err
		}
		noises = append(noises, leads...)
	}
	for _, kind := range syntheticNoises {
		noise, err := synth.Noise(kind, strapHz, noiseSeconds*strapHz, 1)
		if err != nil {
			return nil, err
		}
		noises = append(noises, noise)
	}
	return noises, nil
}

var syntheticNoises = []synth.Kind{synth.Electrode, synth.Wander}

const noiseSeconds = 900

// noiseOnly returns recordings without a heart, one of each noise. They are in the training set of every fold.
func noiseOnly(noises [][]float64) (out []*recording, _ error) {
	for i, noise := range noises {
		random := rand.New(rand.NewPCG(uint64(i), 2))
		var x []float64
		for range noiseSeconds / 100 {
			level := logUniform(random, 50, 1500) // µV
			for _, v := range standardised(excerpt(noise, 50*strapHz, random)) {
				x = append(x, v*level)
			}
		}
		r, err := augmentation{}.apply(&evaluate.Labels{Database: evaluate.NoiseOnly}, [][]float64{x}, nil, uint64(i))
		if err != nil {
			return nil, err
		}
		out = append(out, r)
	}
	return out, nil
}

func (a augmentation) apply(labels *evaluate.Labels, leads, noises [][]float64, seed uint64) (*recording, error) {
	random := rand.New(rand.NewPCG(seed, 1))
	rate := int64(strapHz * 1000 * logUniform(random, 0.85, 1.2))
	r := &recording{labels: labels, hz: strapHz, augmented: true, otherLead: a.turn > 0 && len(leads) > 1,
		start: random.Int64N(measure.Epoch * 1e6), speed: float64(rate) / (strapHz * 1000)}
	x := a.mix(leads, random)
	if a.noisy {
		r.noise = addNoise(x, noises, random)
	}
	if a.late && len(labels.Sustained) > 0 {
		first := int(labels.Sustained[0].From * strapHz)
		x, r.skipped = x[first:min(len(x), first+120*strapHz)], float64(first)/strapHz
	}
	gain := logUniform(random, 0.35, 1.5) * float64(1-2*random.IntN(2))
	return r, r.measure(wfdb.Microvolts(labels.Name, rate, int64(len(x)), func(sink func(int32) error) error {
		for _, v := range x {
			if err := sink(int32(v * gain)); err != nil {
				return err
			}
		}
		return nil
	}))
}

// mix returns a combination of the leads that changes every ten minutes, as if the patient had turned over.
func (a augmentation) mix(leads [][]float64, random *rand.Rand) []float64 {
	const stretch, change = 600 * strapHz, 2 * strapHz
	x := slices.Clone(leads[0])
	var angle, next, sin, cos float64
	for i := 0; i < len(x) && len(leads) > 1; i++ {
		if i%stretch == 0 {
			if next = a.turn * (2*random.Float64() - 1); i == 0 {
				angle = next
			}
		}
		if left := change - i%stretch; left > 0 {
			angle += (next - angle) / float64(left)
			sin, cos = math.Sincos(angle)
		}
		x[i] = cos*leads[0][i] + sin*leads[1][i]
	}
	return x
}

// addNoise disturbs a part of every minute, and returns the noise's relative strength by second.
func addNoise(x []float64, noises [][]float64, random *rand.Rand) []float64 {
	var ranges []float64
	for part := range slices.Chunk(x, 2*strapHz) {
		ranges = append(ranges, slices.Max(part)-slices.Min(part))
	}
	slices.Sort(ranges)
	strength := make([]float64, len(x)/strapHz+1)
	for from := 15; from+50 < len(strength); from += 60 {
		n, noise, level := 8+random.IntN(40), noises[random.IntN(len(noises))], logUniform(random, 0.05, 1.2)
		part := standardised(excerpt(noise, n*strapHz, random))
		for i, v := range part {
			fade := min(1, float64(min(i, len(part)-i))/(strapHz/2))
			x[from*strapHz+i] += v * fade * level * ranges[len(ranges)/2]
			strength[from+i/strapHz] = level
		}
	}
	return strength
}

// excerpt returns n samples from a random place, played at a random speed.
func excerpt(v []float64, n int, random *rand.Rand) []float64 {
	out, speed, first := make([]float64, n), logUniform(random, 0.7, 1.4), random.IntN(len(v)-2*n)
	for i := range out {
		k, fraction := math.Modf(float64(i) * speed)
		out[i] = v[first+int(k)]*(1-fraction) + v[first+int(k)+1]*fraction
	}
	return out
}

// standardised returns v with the mean 0 and the standard deviation 1.
func standardised(v []float64) []float64 {
	mean, deviation := meanAndDeviation(v)
	out := make([]float64, len(v))
	for i, x := range v {
		out[i] = (x - mean) / deviation
	}
	return out
}

func meanAndDeviation(v []float64) (mean, deviation float64) {
	var squares float64
	for _, x := range v {
		mean, squares = mean+x/float64(len(v)), squares+x*x/float64(len(v))
	}
	return mean, math.Sqrt(max(squares-mean*mean, 1e-9))
}

func logUniform(random *rand.Rand, low, high float64) float64 {
	return low * math.Pow(high/low, random.Float64())
}
