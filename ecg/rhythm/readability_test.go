package rhythm_test

import (
	"math"
	"slices"
	"testing"

	"statnet/ecg"
	"statnet/ecg/event"
	"statnet/ecg/rhythm"
	"statnet/ecg/synth"
	"statnet/test/level"
	"statnet/test/must"
)

func TestTheReadabilityAnalyzerOmitsOnlyRatesAndAtrialRhythms(t *testing.T) {
	level.SkipIfQuick(t)
	const hz = 125
	var x []int32
	for _, r := range []synth.Rhythm{synth.AF, synth.Pause, synth.Flat, "vt", synth.Tachy} {
		g, err := synth.New(synth.Config{RateMilliHz: hz * 1000, Rhythm: r, Seed: 1})
		must.OK(t, err)
		for range 200 * hz {
			x = append(x, g.Next())
		}
	}
	eventsOf := func(a *rhythm.Analyzer) (all []event.Event) {
		line, err := ecg.NewLine(ecg.Config{RateMilliHz: hz * 1000, NanovoltPerCount: 1000, Tuning: ecg.DefaultTuning()}, 0)
		must.OK(t, err)
		must.OK(t, line.PutAll(x, sinkOf(a)))
		for _, epoch := range a.Take(math.MaxInt64) {
			all = append(all, epoch.Events...)
		}
		return all
	}
	kinds := []event.Kind{event.Artefact, event.SignalLost, event.Pause, event.Asystole, event.VentricularTachycardia, event.VentricularFibrillation}
	all := eventsOf(rhythm.NewAnalyzer(hz*1000, nil))
	want := slices.DeleteFunc(slices.Clone(all), func(e event.Event) bool { return !slices.Contains(kinds, e.Kind) })
	must.Equal(t, len(want) > 0, true)
	must.Equal(t, len(want) < len(all), true)
	must.Equal(t, eventsOf(rhythm.NewReadabilityAnalyzer(hz*1000)), want)
}
