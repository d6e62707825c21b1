package file_test

import (
	"fmt"
	"math"
	"math/rand/v2"

	"statnet/ecg"
	"statnet/ecg/file"
)

// dice makes the random choices of one round and records them for its report.
type dice struct {
	*rand.Rand
	choices []string
}

func oneOf[T any](d *dice, values ...T) T { return values[d.IntN(len(values))] }

// choose picks one of the values and records it under a name.
func choose[T any](d *dice, name string, values ...T) T {
	v := oneOf(d, values...)
	d.choices = append(d.choices, fmt.Sprintf("%s=%v", name, v))
	return v
}

// series is the known content of a generated file.
type series struct {
	rr     []float64 // milliseconds
	rateHz float64   // of an ECG; 0 for a list
	uv     []float64 // the samples of an ECG
	spanUV float64   // their range, if the file states its unit
}

// drawIntervals returns n intervals of a random rhythm, in whole milliseconds.
func drawIntervals(d *dice, n int) []float64 {
	rhythm, mean := choose(d, "rhythm", "sinus", "sinus", "steady", "af", "bigeminy"), choose(d, "mean", 480., 640, 850, 1000, 1300)
	rr, drift := make([]float64, n), 0.0
	for i := range rr {
		drift = 0.95*drift + 0.008*d.NormFloat64()
		factor := 1 + drift + 0.03*math.Sin(float64(i)*mean/650) + 0.01*d.NormFloat64()
		switch rhythm {
		case "steady": // the low variability of old age or of exercise
			factor = 1 + drift/3 + 0.004*d.NormFloat64()
		case "af":
			factor = 0.7 + 0.3*min(d.ExpFloat64(), 3)
		case "bigeminy":
			factor *= 0.7 + 0.6*float64(i%2)
		}
		rr[i] = math.Round(mean * factor)
	}
	return rr
}

// firstBeat is the time of an ECG's first R peak, in milliseconds.
const firstBeat = 400

// peaks returns the times of the heartbeats in milliseconds.
func (s series) peaks() []float64 {
	at := []float64{firstBeat}
	for _, rr := range s.rr {
		at = append(at, at[len(at)-1]+rr)
	}
	return at
}

// bump is a Gaussian that follows each heartbeat; its times are milliseconds.
type bump struct{ delay, width, height float64 }

var (
	pqrst     = []bump{{-150, 20, 110}, {-28, 8, -110}, {0, 11, 1100}, {28, 9, -240}, {210, 40, 260}}
	pulseWave = []bump{{300, 75, 1000}, {520, 100, 380}}
)

// sample returns the sum of the bumps and of white noise at the rate of the series.
func (s series) sample(d *dice, bumps []bump, noise float64) []float64 {
	peaks, perMS := s.peaks(), s.rateHz/1000
	out := make([]float64, int((peaks[len(peaks)-1]+firstBeat)*perMS))
	for _, at := range peaks {
		for _, b := range bumps {
			for i := max(0, int((at+b.delay-4*b.width)*perMS)); i < min(len(out), int((at+b.delay+4*b.width)*perMS)); i++ {
				x := (float64(i)/perMS - at - b.delay) / b.width
				out[i] += b.height * math.Exp(-x*x/2)
			}
		}
	}
	for i := range out {
		out[i] += noise * d.NormFloat64()
	}
	return out
}

// compare reads a recording to its end. It returns how that differs from the series,
// "" if it does not, or the error that ended the reading.
func (s series) compare(r *file.Recording) (difference string, err error) {
	if (r.ECG != nil) != (s.uv != nil) {
		return "it is taken for the wrong content", nil
	}
	if r.ECG != nil {
		return s.compareECG(r)
	}
	var got []float64
	err = r.Beats(0, func(b ecg.Beat) error {
		if b.RR > 0 {
			got = append(got, float64(b.RR))
		}
		return nil
	})
	if len(got) != len(s.rr) {
		return fmt.Sprintf("%d intervals, want %d", len(got), len(s.rr)), err
	}
	for i := range got {
		if math.Abs(got[i]-s.rr[i]) > 1.5 {
			return fmt.Sprintf("interval %d is %g ms, want %g", i, got[i], s.rr[i]), err
		}
	}
	return "", err
}

// compareECG requires the heartbeats at their times, which another column or rate would miss.
func (s series) compareECG(r *file.Recording) (difference string, err error) {
	peaks, found, hits := s.peaks(), 0, 0
	err = r.ECG.Beats(r.Signal, 0, ecg.DefaultTuning(), ecg.Sink{Beat: func(_ ecg.Peak, b ecg.Beat) error {
		found++
		for _, at := range peaks {
			if math.Abs(float64(b.At)/1000-at) < 20 {
				hits++
			}
		}
		return nil
	}})
	if hits < len(peaks)-2 || found > hits+1 {
		return fmt.Sprintf("%d heartbeats, %d of them among the %d written", found, hits, len(peaks)), err
	}
	if err != nil || s.spanUV == 0 {
		return "", err
	}
	low, high := int32(math.MaxInt32), int32(math.MinInt32)
	err = r.ECG.Read(r.Signal, func(c int32) error { low, high = min(low, c), max(high, c); return nil })
	config, _ := r.ECG.Config(r.Signal, ecg.DefaultTuning())
	if span := float64(high-low) * float64(config.NanovoltPerCount) / 1000; math.Abs(span/s.spanUV-1) > 0.2 {
		return fmt.Sprintf("a range of %.0f uV, want %.0f", span, s.spanUV), err
	}
	return "", err
}
