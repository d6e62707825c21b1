package synth

import (
	"math"
	"math/rand/v2"
	"time"
)

// Patient turns the test signal into the ECG of one person, with a resting rate, a day and a night,
// variability and waveforms that differ from those of other people.
type Patient struct {
	// Seed selects the person. [Config.Seed] selects only noise, jitter and the times of ectopic
	// beats, so a recording that resumes with another one still shows the same person.
	Seed uint64
	// Start is the time of sample 0. The patient sleeps at night in its location.
	Start time.Time
}

// The mean rate of a patient stays within these limits, in 1/min. They leave room for the
// beat-to-beat variability inside the normal range of 50 to 100/min.
const (
	minRate = 54
	maxRate = 92
)

// person holds the traits that the seed of a [Patient] selects.
type person struct {
	Patient

	restingRate       float64 // awake, 1/min
	nightDip          float64 // fraction by which the rate falls during sleep
	bedtime, wakeTime float64 // hours after midnight
	breathHz          float64
	sinusArrhythmia   float64 // respiratory modulation of the RR interval, as a fraction of it
	noiseUV, wanderUV float64

	ectopy ectopy
	shape  morphology
}

// Streams of the hash that [person.smoothNoise] draws from.
const (
	activityStream = iota + 1
	driftStream
	baroreflexStream
)

// goldenRatio is 2^64 divided by the golden ratio. Its multiples spread evenly over all uint64.
const goldenRatio = 0x9e3779b97f4a7c15

// dice draws traits.
type dice struct{ *rand.Rand }

func (d dice) between(low, high float64) float64 { return low + (high-low)*d.Float64() }

func newPerson(p Patient) *person {
	d := dice{rand.New(rand.NewPCG(mixBits(p.Seed), 4))}
	return &person{
		Patient: p,
		// A ward's seeds are consecutive, and this gives them rates that are far apart.
		restingRate:     62 + 22*unitFraction(p.Seed*goldenRatio),
		nightDip:        d.between(0.12, 0.20),
		bedtime:         d.between(21.5, 23.5),
		wakeTime:        d.between(5.5, 7.5),
		breathHz:        d.between(0.20, 0.30),
		sinusArrhythmia: d.between(0.014, 0.032),
		noiseUV:         d.between(6, 12),
		wanderUV:        d.between(30, 90),
		ectopy: ectopy{
			ventricular:      d.between(0.003, 0.010),
			supraventricular: d.between(0.001, 0.003),
			coupling:         d.between(0.60, 0.70),
		},
		shape: drawMorphology(d),
	}
}

// timeAt returns the time ns after sample 0.
func (p *person) timeAt(ns int64) time.Time { return p.Start.Add(time.Duration(ns)) }

// sleepDepth returns 0 by day and 1 at night. Falling asleep takes 90 minutes and waking up 45.
func (p *person) sleepDepth(t time.Time) float64 {
	h, m, s := t.Clock()
	hour := float64(h) + float64(m)/60 + float64(s)/3600
	if hour < 12 {
		hour += 24
	}
	return smoothStep((hour-p.bedtime)/1.5+0.5) - smoothStep((hour-24-p.wakeTime)/0.75+0.5)
}

// meanRate returns the heart rate around t in 1/min. It depends on the seed and t alone, so it
// continues across a restart.
func (p *person) meanRate(t time.Time) float64 {
	sleep := p.sleepDepth(t)
	asleep := max(p.restingRate*(1-p.nightDip), minRate+2)
	rate := p.restingRate + sleep*(asleep-p.restingRate)
	// Bouts of activity by day, and weaker arousals at night.
	bout := max(0, p.smoothNoise(activityStream, t, 14*time.Minute))
	rate += bout * bout * (1 - 0.7*sleep) * min(20, maxRate-2-p.restingRate)
	return rate + 2*p.smoothNoise(driftStream, t, 100*time.Second)
}

// breath returns the phase of breathing ns after sample 0, from -1 to 1.
func (p *person) breath(ns int64) float64 {
	return math.Sin(2 * math.Pi * p.breathHz * float64(ns) / 1e9)
}

// variability returns the fraction by which a sinus interval that begins ns after sample 0 differs
// from the mean: respiratory sinus arrhythmia, which is stronger during sleep, waves of about
// 0.1 Hz, and jitter, a standard normal number.
func (p *person) variability(ns int64, jitter float64) float64 {
	t := p.timeAt(ns)
	respiratory := (1 + 0.3*p.sleepDepth(t)) * p.breath(ns)
	return p.sinusArrhythmia * (respiratory + 1.2*p.smoothNoise(baroreflexStream, t, 5*time.Second) + 0.25*jitter)
}

// smoothNoise returns a number from -1 to 1 that moves to a new random value in every period.
func (p *person) smoothNoise(stream uint64, t time.Time, period time.Duration) float64 {
	x := float64(t.UnixMilli()) / float64(period.Milliseconds())
	key := mixBits(p.Seed+stream*goldenRatio) + uint64(int64(math.Floor(x)))
	from, to := unitFraction(mixBits(key)), unitFraction(mixBits(key+1))
	return 2*(from+(to-from)*smoothStep(x-math.Floor(x))) - 1
}

// smoothStep rises from 0 at x = 0 to 1 at x = 1, and is constant outside.
func smoothStep(x float64) float64 {
	x = min(max(x, 0), 1)
	return x * x * (3 - 2*x)
}

// mixBits is a hash in which neighbouring numbers have unrelated results.
func mixBits(x uint64) uint64 {
	for range 3 {
		x = (x ^ x>>32 + 1) * goldenRatio
	}
	return x
}

// unitFraction maps x to [0, 1).
func unitFraction(x uint64) float64 { return float64(x>>11) / (1 << 53) }
