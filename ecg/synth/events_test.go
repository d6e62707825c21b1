package synth_test

import (
	"math"
	"slices"
	"testing"
	"time"

	"statnet/ecg"
	"statnet/ecg/event"
	"statnet/ecg/rhythm"
	"statnet/ecg/synth"
	"statnet/test/level"
	"statnet/test/must"
)

// firstSeed is the seed of patient p-0001 of the demo. The other patients' seeds follow it.
const firstSeed = 220_071

// analysis holds a gateway's findings for a synthetic patient, and the ground truth. Times are Unix
// microseconds.
type analysis struct {
	events      []event.Event
	ventricular []int64
	truth       []int64 // ventricular beats
}

// analyse runs the detector and the rhythm analysis over whole epochs of a patient of the demo.
func analyse(t *testing.T, kind synth.Rhythm, patient uint64, hour int, span time.Duration) (a analysis) {
	t.Helper()
	const hz = 250
	seed, start := firstSeed+patient-1, time.Date(2026, 11, 20, hour, 0, 0, 0, time.UTC)
	g, err := synth.New(synth.Config{RateMilliHz: hz * 1000, Rhythm: kind, Seed: seed, Patient: &synth.Patient{Seed: seed, Start: start}})
	must.OK(t, err)
	line, err := ecg.NewLine(ecg.Config{RateMilliHz: hz * 1000, NanovoltPerCount: 1000, Tuning: ecg.DefaultTuning()}, start.UnixMicro())
	must.OK(t, err)
	analyzer := rhythm.NewAnalyzer(hz*1000, nil)
	sink := ecg.Sink{Samples: analyzer.PutAll, Beat: func(_ ecg.Peak, b ecg.Beat) error { analyzer.Beat(b); return nil }}
	const delay = 15 * time.Second // until the detector has reported every beat
	for at := time.Second; at <= span+delay; at += time.Second {
		for range hz {
			must.OK(t, line.Put(g.Next(), sink))
		}
		for _, e := range analyzer.Take(start.Add(at - delay).UnixMicro()) {
			a.events, a.ventricular = append(a.events, e.Events...), append(a.ventricular, e.VentricularBeats...)
		}
		for _, b := range g.Truth(nil) {
			if b.Wide && b.AtNs < int64(span) {
				a.truth = append(a.truth, start.UnixMicro()+b.AtNs/1000)
			}
		}
	}
	a.events = event.Join(a.events)
	return a
}

// checkBeats requires the ventricular beats that were found to be those of the truth.
func (a analysis) checkBeats(t *testing.T, patient uint64) {
	t.Helper()
	if !slices.EqualFunc(a.ventricular, a.truth, func(x, y int64) bool { return math.Abs(float64(x-y)) < 100_000 }) {
		t.Errorf("patient %d: %d ventricular beats found, which differ from the %d generated", patient, len(a.ventricular), len(a.truth))
	}
}

// TestAnalysisFindsNoEventInHealthyPatients covers whole days in a long run.
func TestAnalysisFindsNoEventInHealthyPatients(t *testing.T) {
	level.SkipIfQuick(t)
	span := 10 * time.Minute
	if level.Long {
		span = 24 * time.Hour
	}
	for patient := uint64(1); patient <= 9; patient++ {
		a := analyse(t, []synth.Rhythm{synth.Sinus, synth.Ectopy}[patient%2], patient, 3*int(patient), span)
		if len(a.events) > 0 {
			t.Errorf("patient %d: events %+v, want none", patient, a.events)
		}
		a.checkBeats(t, patient)
	}
}

func TestAnalysisFindsTheVTRunOfTheDemoAtAnyHour(t *testing.T) {
	level.SkipIfQuick(t)
	step := 6
	if level.Long {
		step = 1
	}
	for hour := 0; hour < 24; hour += step {
		a := analyse(t, synth.VT, 3, hour, 10*time.Minute)
		if len(a.events) != 1 || a.events[0].Priority() != event.PriorityNonSustainedVT {
			t.Fatalf("%d:00: events %+v, want one non-sustained VT", hour, a.events)
		}
		if e := a.events[0]; math.Abs(e.Duration().Seconds()-11) > 3 || e.Rate < 160 || e.Rate > 174 {
			t.Errorf("%d:00: VT of %v at %d/min, want 11 s at 167/min", hour, e.Duration(), e.Rate)
		}
		a.checkBeats(t, 3)
	}
}

// TestAnalysisOfTheOtherIllPatients: atrial fibrillation and sick sinus syndrome must not look
// ventricular, by day or by night.
func TestAnalysisOfTheOtherIllPatients(t *testing.T) {
	level.SkipIfQuick(t)
	for _, hour := range []int{3, 15} {
		af, sss := analyse(t, synth.AF, 5, hour, 10*time.Minute), analyse(t, synth.SSS, 2, hour, 15*time.Minute)
		if len(af.events) != 1 || !isAF(af.events[0], 10*time.Minute) {
			t.Errorf("%d:00: events %+v in atrial fibrillation, want one episode", hour, af.events)
		}
		if len(sss.events) < 10 || !isAF(sss.events[0], 10*time.Minute) ||
			slices.ContainsFunc(sss.events[1:], func(e event.Event) bool { return e.Kind != event.Pause }) {
			t.Errorf("%d:00: events %+v in sick sinus syndrome, want AF and then pauses", hour, sss.events)
		}
		af.checkBeats(t, 5)
		sss.checkBeats(t, 2)
	}
}

func isAF(e event.Event, length time.Duration) bool {
	return e.Kind == event.AtrialFibrillation && (e.Duration()-length).Abs() < 15*time.Second
}

func TestAnalysisFindsTheParoxysmsOfTheDemoAtAnyHour(t *testing.T) {
	level.SkipIfQuick(t)
	step := 12
	if level.Long {
		step = 1
	}
	for hour := 0; hour < 24; hour += step {
		a := analyse(t, synth.PAF, 5, hour, 20*time.Minute)
		if len(a.events) != 2 || !isAF(a.events[0], 40*time.Second) || !isAF(a.events[1], 10*time.Minute) {
			t.Errorf("%d:00: events %+v, want AF of 40 s and of 10 min", hour, a.events)
		}
	}
}
