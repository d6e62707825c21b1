package synth

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// Rhythm names a cardiac rhythm or a lead fault that a [Generator] simulates.
type Rhythm string

// The rhythms. Flat, Rail and Drop are sinus rhythm whose lead falls off for ten
// seconds of every minute.
const (
	Sinus Rhythm = "sinus" // 850 ms or the patient's rate, with breathing and jitter
	AF    Rhythm = "af"    // irregular, no P waves
	PVC   Rhythm = "pvc"   // every eighth beat early and wide, then a pause
	Brady Rhythm = "brady" // 1400 ms
	Tachy Rhythm = "tachy" // 480 ms
	Pause Rhythm = "pause" // every 20th interval lasts 4 s
	Flat  Rhythm = "flat"  // constant from 30 to 40 s of every minute
	Rail  Rhythm = "rail"  // saturated there
	Drop  Rhythm = "drop"  // missing there
	Off   Rhythm = "off"   // sinus rhythm for ten minutes, then the patch has fallen off
	SSS   Rhythm = "sss"   // sick sinus: AF for ten minutes, pauses of 3 to 6 s for five, then sinus, in every 24 hours

	Ectopy Rhythm = "ectopy" // sinus rhythm with up to 1 % of isolated ventricular and supraventricular beats
	VT     Rhythm = "vt"     // Ectopy, with one run of ventricular tachycardia after seven minutes: 32 beats at 167/min
	PAF    Rhythm = "paf"    // paroxysmal AF: sinus rhythm with episodes of 40 s, 10 minutes and 3 hours in every 24 hours
)

// paroxysms are the episodes of PAF in each day of a recording. Two lie within the demo's history.
var paroxysms = [...]struct{ onset, length time.Duration }{
	{4*time.Minute + 40*time.Second, 40 * time.Second},
	{8 * time.Minute, 10 * time.Minute},
	{13*time.Hour + 42*time.Minute, 3 * time.Hour},
}

// Rhythms returns all rhythms.
func Rhythms() []Rhythm {
	return []Rhythm{Sinus, AF, PVC, Brady, Tachy, Pause, Flat, Rail, Drop, Off, SSS, Ectopy, VT, PAF}
}

// rhythm draws R times one after the other.
type rhythm struct {
	kind    Rhythm
	mean    float64 // ms; 0 follows the person's day
	person  *person // nil for the test signal
	shape   *morphology
	ectopy  ectopy
	rand    *rand.Rand
	elapsed time.Duration // see Config

	n           int64   // beats so far
	at          int64   // of the last beat, ns
	owed        float64 // ms that the next interval is longer, after an early beat
	lastEctopic int64   // number of the last ectopic beat
	vtDone      int     // beats of the VT run so far
}

// ectopy describes the premature beats of the rhythms Ectopy and VT.
type ectopy struct {
	ventricular, supraventricular float64 // probability for each beat
	coupling                      float64 // interval before a ventricular beat, as a fraction of the sinus interval
}

const (
	pvcEvery   = 8
	pauseEvery = 20
	pauseMS    = 4000
	sssEvery   = 12
	sssPauses  = 10 * time.Minute // when they begin
	sssSinus   = 15 * time.Minute

	// ectopySpacing is the least number of beats from one ectopic beat to the next. Each costs three
	// rejected intervals, and a result calls more than 10 % of those a reason to look at the ECG.
	ectopySpacing = 40
	minCouplingMS = 440 // a ventricular beat does not fall on the T wave

	vtStart   = 7 * 60_000_000_000 // ns; within the shortest history of the demo
	vtLeadIn  = 10                 // sinus beats before the run, at least
	vtBeats   = 32
	vtCycleMS = 360
)

func newRhythm(cfg Config) (rhythm, error) {
	r := rhythm{kind: cmp.Or(cfg.Rhythm, Sinus), shape: &testMorphology, ectopy: ectopy{0.006, 0.002, 0.65},
		rand: rand.New(rand.NewPCG(cfg.Seed, 1)), elapsed: cfg.Elapsed}
	if !slices.Contains(Rhythms(), r.kind) {
		return r, fmt.Errorf("synth: rhythm %q: want one of %s", cfg.Rhythm, strings.Trim(fmt.Sprint(Rhythms()), "[]"))
	}
	if cfg.MeanMS != 0 && !(cfg.MeanMS >= 200 && cfg.MeanMS <= 5000) {
		return r, fmt.Errorf("synth: mean RR %g ms: want 200 to 5000, e.g. 850", cfg.MeanMS)
	}
	r.mean = cmp.Or(cfg.MeanMS, map[Rhythm]float64{Brady: 1400, Tachy: 480}[r.kind])
	if cfg.Patient == nil {
		r.mean = cmp.Or(r.mean, 850)
		return r, nil
	}
	r.person = newPerson(*cfg.Patient)
	r.shape, r.ectopy = &r.person.shape, r.person.ectopy
	return r, nil
}

// fibrillates reports whether the atria fibrillate at time ns.
func (r *rhythm) fibrillates(ns int64) bool {
	if r.kind != PAF {
		return r.kind == AF || r.kind == SSS && intoDay(ns) < sssPauses
	}
	at := intoDay(int64(r.elapsed) + ns)
	for _, p := range paroxysms {
		if p.onset <= at && at < p.onset+p.length {
			return true
		}
	}
	return false
}

// intoDay returns how far a time of the recording lies into its 24 hours.
func intoDay(ns int64) time.Duration { return time.Duration(ns) % (24 * time.Hour) }

// next draws the next beat.
func (r *rhythm) next() wave {
	r.n++
	fibrillation, cycle := r.fibrillates(r.at), r.mean
	if cycle == 0 {
		cycle = 60_000 / r.person.meanRate(r.person.timeAt(r.at))
	}
	if fibrillation && r.kind == PAF {
		cycle = 340 + 0.3*cycle // untreated, the ventricles respond at about 100/min
	}
	rr, beat := r.placeBeat(r.interval(cycle))
	r.at += int64(math.Round(rr * 1e6))
	beat.AtNs = r.at
	w := r.shape.newWave(beat, fibrillation)
	if r.person != nil {
		if beat.Wide && r.vtDone > 0 && r.vtDone < vtBeats {
			cycle = vtCycleMS
		}
		w.adapt(cycle, r.person.breath(r.at))
	}
	return w
}

// placeBeat returns the interval in ms before the next beat, and the beat's type. rr is the
// interval of the underlying rhythm.
func (r *rhythm) placeBeat(rr float64) (float64, Beat) {
	switch {
	case r.kind == PVC && r.n%pvcEvery == 0:
		r.owed = 0.35 * rr // the sinus node keeps its beat
		return 0.65 * rr, Beat{Wide: true}
	case r.kind == Pause && r.n%pauseEvery == 0:
		return pauseMS, Beat{}
	case r.kind == SSS && r.n%sssEvery == 0 && intoDay(r.at) >= sssPauses && intoDay(r.at) < sssSinus:
		return 3000 + 3000*r.rand.Float64(), Beat{}
	case r.kind == VT && r.at >= vtStart && r.vtDone < vtBeats && (r.vtDone > 0 || r.n-r.lastEctopic > vtLeadIn):
		return r.placeVTBeat(rr), Beat{Wide: true}
	case (r.kind == Ectopy || r.kind == VT) && r.n-r.lastEctopic >= ectopySpacing:
		return r.drawEctopy(rr)
	}
	rr, r.owed = rr+r.owed, 0
	return rr, Beat{}
}

// drawEctopy is placeBeat for a beat that may be premature.
func (r *rhythm) drawEctopy(rr float64) (float64, Beat) {
	switch u := r.rand.Float64(); {
	case u < r.ectopy.ventricular:
		early := r.couplingInterval(rr)
		r.lastEctopic, r.owed = r.n, rr-early // the sinus node keeps its beat: a full compensatory pause
		return early, Beat{Wide: true}
	case u < r.ectopy.ventricular+r.ectopy.supraventricular:
		r.lastEctopic, r.owed = r.n, 0.08*rr // the beat resets the sinus node: less than compensatory
		return 0.72 * rr, Beat{Supraventricular: true}
	}
	return rr, Beat{}
}

// couplingInterval returns the ms from a sinus beat to a ventricular one.
func (r *rhythm) couplingInterval(rr float64) float64 {
	return min(max(r.ectopy.coupling*rr, minCouplingMS), 0.75*rr)
}

// placeVTBeat returns the interval in ms before the next beat of the VT run.
func (r *rhythm) placeVTBeat(rr float64) float64 {
	r.vtDone++
	r.lastEctopic, r.owed = r.n, 0.4*rr
	if r.vtDone == 1 {
		return r.couplingInterval(rr)
	}
	return vtCycleMS + 5*r.rand.NormFloat64()
}

// interval draws an RR interval in ms around mean.
func (r *rhythm) interval(mean float64) float64 {
	if r.fibrillates(r.at) {
		return max(300, mean*(1+0.22*r.rand.NormFloat64()))
	}
	if r.person != nil {
		return mean * (1 + r.person.variability(r.at, r.rand.NormFloat64()))
	}
	floor := min(400, 0.8*mean) // 400 unless a faster heart was asked for
	breath := 50 * mean / 850 * math.Sin(2*math.Pi*0.25*float64(r.at)/1e9)
	return max(floor, mean+breath+20*mean/850*r.rand.NormFloat64())
}

// isLeadOff reports whether the lead is off at time ns.
func isLeadOff(kind Rhythm, ns int64) bool {
	switch kind {
	case Flat, Rail, Drop:
		s := ns / 1_000_000_000 % 60
		return s >= 30 && s < 40
	case Off:
		return ns >= 600_000_000_000
	}
	return false
}

func offCount(kind Rhythm) int32 {
	switch kind {
	case Rail:
		return RailUV
	case Drop:
		return Missing
	}
	return 0
}
