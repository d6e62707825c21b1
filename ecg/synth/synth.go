// Package synth generates synthetic ECG whose R-peak times are known exactly.
//
//	seed ─▶ rhythm ─▶ R times ─▶ Gaussians P Q R S T ─▶ + wander + noise ─▶ counts (1 uV)
//	                    └──────────────▶ truth, nanoseconds
//
// A [Generator] runs indefinitely in constant memory, and a seed gives the same
// R times at every sampling rate. Without a [Patient] it produces a test signal
// with one waveform and a fixed mean rate. With one it imitates a person, well
// enough for a demonstration but not for measuring a detector's accuracy.
//
// Floating-point functions may differ in the last bit between platforms.
// Samples agree within 1 µV, and R times agree exactly unless that difference
// affects the sines or square roots from which a rhythm is drawn.
package synth

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"time"

	"statnet/ecg"
)

// Missing is the value of a sample lost in a dropout.
const Missing int32 = -1 << 31

// RailUV is where the rhythm Rail saturates, in microvolts.
const RailUV int32 = 10_000

// Beat is one heartbeat of the ground truth.
type Beat struct {
	AtNs int64 // R time, nanoseconds after sample 0
	Wide bool  // a ventricular beat

	Supraventricular bool // a premature atrial beat
}

// Config describes the signal to generate. It alone determines every sample.
type Config struct {
	RateMilliHz int64  // any rate from 1 to 10,000 Hz
	Rhythm      Rhythm // "" is Sinus
	Seed        uint64
	MeanMS      float64 // mean RR; 0 is the rhythm's own, or else the patient's
	NoiseUV     float64 // white noise, rms; 0 means 10 or the patient's, negative none
	WanderUV    float64 // amplitude of baseline wander; 0 means 200 or the patient's, negative none

	Elapsed time.Duration // of the recording before sample 0; the episodes of PAF count from its start

	Patient *Patient // nil for the test signal
}

// Generator produces an endless synthetic ECG. It is not safe for concurrent
// use.
type Generator struct {
	cfg      Config
	rhythm   rhythm
	noise    *rand.Rand
	wanderHz float64
	next     int64  // sample that comes next
	beats    []wave // near the next sample, rising
	truth    []Beat // passed, not yet fetched
}

// maxTruth bounds the beats buffered for [Generator.Truth], so that memory
// stays bounded if it is never called.
const maxTruth = 1 << 16

// New returns a generator at time 0.
func New(cfg Config) (*Generator, error) {
	if cfg.RateMilliHz < 1000 || cfg.RateMilliHz > 10_000_000 {
		return nil, fmt.Errorf("synth: rate %d mHz: want 1 to 10000 Hz, e.g. 250", cfg.RateMilliHz)
	}
	r, err := newRhythm(cfg)
	if err != nil {
		return nil, err
	}
	noiseUV, wanderUV, wanderHz := 10.0, 200.0, 0.2
	if p := r.person; p != nil {
		noiseUV, wanderUV, wanderHz = p.noiseUV, p.wanderUV, p.breathHz
	}
	cfg.NoiseUV, cfg.WanderUV = cmp.Or(cfg.NoiseUV, noiseUV), cmp.Or(cfg.WanderUV, wanderUV)
	return &Generator{cfg: cfg, rhythm: r, wanderHz: wanderHz, noise: rand.New(rand.NewPCG(cfg.Seed, 2))}, nil
}

// A beat's waveform extends this many nanoseconds before and after its R peak:
// P begins at -325 ms, and T ends at 280+5*45 ms.
const (
	reachBefore = 400_000_000
	reachAfter  = 600_000_000
)

// Next returns the next sample in microvolts, or Missing.
func (g *Generator) Next() int32 {
	now := g.timeOf(g.next)
	g.next++
	for len(g.beats) == 0 || g.beats[len(g.beats)-1].AtNs-reachBefore <= now {
		g.beats = append(g.beats, g.rhythm.next())
	}
	g.recordTruth(now)
	for g.beats[0].AtNs+reachAfter < now {
		g.beats = append(g.beats[:0], g.beats[1:]...)
	}
	uv := 1000 * g.sumWaves(now)
	if g.cfg.Patient != nil && g.rhythm.fibrillates(now) {
		uv += fibrillatoryWaves(now)
	}
	if g.cfg.WanderUV > 0 {
		uv += g.cfg.WanderUV * math.Sin(2*math.Pi*g.wanderHz*float64(now)/1e9)
	}
	if g.cfg.NoiseUV > 0 {
		uv += g.cfg.NoiseUV * g.noise.NormFloat64()
	}
	if isLeadOff(g.cfg.Rhythm, now) {
		return offCount(g.cfg.Rhythm)
	}
	return int32(math.Round(uv))
}

// sumWaves returns the noise-free signal in millivolts at time now.
func (g *Generator) sumWaves(now int64) float64 {
	var mv float64
	for i := range g.beats {
		mv += g.beats[i].at(float64(now-g.beats[i].AtNs) / 1e6)
	}
	return mv
}

// recordTruth adds each beat up to now to the ground truth once. It skips beats
// hidden by a flat, saturated or missing signal, which no detector could find.
func (g *Generator) recordTruth(now int64) {
	for i := range g.beats {
		b := &g.beats[i]
		if b.AtNs > now || b.AtNs <= g.previousSampleTime() {
			continue
		}
		if !isLeadOff(g.cfg.Rhythm, b.AtNs) && len(g.truth) < maxTruth {
			g.truth = append(g.truth, b.Beat)
		}
	}
}

// previousSampleTime returns the time of the sample before the newest.
func (g *Generator) previousSampleTime() int64 {
	if g.next < 2 {
		return -1
	}
	return g.timeOf(g.next - 2)
}

// Truth appends the beats whose R time Next has passed since the last call. It
// keeps at most 65,536 of them: call it at least every few hours of signal.
func (g *Generator) Truth(out []Beat) []Beat {
	out = append(out, g.truth...)
	g.truth = g.truth[:0]
	return out
}

// timeOf returns the time of sample i in nanoseconds, rounded.
func (g *Generator) timeOf(i int64) int64 { return ecg.SampleTime(i, g.cfg.RateMilliHz) }
