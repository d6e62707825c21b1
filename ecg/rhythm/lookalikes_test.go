package rhythm_test

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"statnet/ecg/event"
	"statnet/ecg/wfdb"
	"statnet/test/ecgtest"
	"statnet/test/level"
	"statnet/test/must"
)

// oscillating returns a resting heart that a pure wave of 3 mV hides from 60.4 s to 72.4 s.
func oscillating(hz float64) *heart {
	sine := func(ms int) int32 { return int32(3000 * math.Sin(2*math.Pi*hz*float64(ms)/1000)) }
	return resting().replace(12, sine).rest()
}

func TestAnOscillatingAmplifierIsArtefact(t *testing.T) {
	level.SkipIfQuick(t)
	for hz, want := range map[float64]event.Kind{
		8:  event.VentricularFibrillation,
		14: event.Artefact,
		16: event.Artefact,
	} {
		for _, rate := range []int64{130, 250} {
			t.Run(fmt.Sprintf("%g Hz sampled at %d Hz", hz, rate), func(t *testing.T) {
				r := patch{hz: rate}.record(t, oscillating(hz))
				r.only(want, event.VentricularTachycardia, event.VentricularFibrillation).expect(t, found{want, 60.4, 72.4, 2.5, 0})
			})
		}
	}
}

// By its labels, this record of the Supraventricular database has bigeminy over 100/min and no run.
func TestFastBigeminyIsNoRun(t *testing.T) {
	r := analyse(t, openAt(t, ecgtest.File(t, "external", "801.hea"), 0), 0)
	must.Equal(t, r.ventricular > 100, true)
	r.only(event.VentricularTachycardia).expect(t)
}

// In this labelled VT, only every second beat scores as ventricular.
func TestALongVTOfAlternatingShapesIsNoBigeminy(t *testing.T) {
	const from, to = 1045 * second, 1069 * second
	covers := func(e event.Event) bool { return e.From <= from && e.To >= to }
	for _, hz := range []int{360, 130} {
		r := analyse(t, openAt(t, ecgtest.File(t, "events", "mitdb", "223.hea"), hz), 0)
		if got := r.only(event.VentricularTachycardia).events; !slices.ContainsFunc(got, covers) {
			t.Errorf("%d Hz: got %v, want a VT from 1045 s to 1069 s", hz, got)
		}
	}
}

func TestALostFrameHidesNoVTOfAlternatingShapes(t *testing.T) {
	const hz = 360
	counts, err := openAt(t, ecgtest.File(t, "events", "mitdb", "223.hea"), 0).First(0, 1140*hz)
	must.OK(t, err)
	copy(counts[1057*hz:], slices.Repeat([]int32{wfdb.Missing}, 200))
	record, err := wfdb.NewRecord(wfdb.OneSignal("223", hz*1000, 200, "MLII"), [][]int32{counts[900*hz:]})
	must.OK(t, err)
	runs := analyse(t, record, 0).only(event.VentricularTachycardia).events
	for _, at := range []int64{150 * second, 165 * second} {
		must.Equal(t, slices.ContainsFunc(runs, func(e event.Event) bool { return e.From < at && at < e.To }), true)
	}
}

func TestARegularTachycardiaWithEqualRAndSIsNoAF(t *testing.T) {
	h := new(heart)
	for x := uint32(1); h.now < 290_000; {
		x = x*1664525 + 1013904223
		breath := int64(x>>24) - 128
		h.beat([]wave{{-140, 50, 100}, {0, 28, 900 + breath}, {35, 28, -900 + breath}, {200, 100, 300}}, 444, 1)
	}
	patch{}.record(t, h).only(event.AtrialFibrillation).expect(t)
}
