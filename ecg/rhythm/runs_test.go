package rhythm_test

import (
	"math"
	"testing"

	"statnet/ecg"
	"statnet/ecg/event"
	"statnet/ecg/rhythm"
	"statnet/test/level"
)

func TestARunIsJudgedAsAWhole(t *testing.T) {
	level.SkipIfQuick(t)
	const vt = event.VentricularTachycardia
	low, similar := scaled(ventricular, 25), []wave{{0, 50, 1300}, {50, 30, -200}, {230, 110, 250}}
	flutter := []wave{{0, 100, 450}}
	expectAll(t, map[string]scenario{
		"beats too low for the detector": {resting().beat(low, 480, 5).rest(), []found{{vt, 60.5, 62.4, .1, 125}}},
		"eight of them are no pause":     {resting().beat(low, 400, 8).rest(), []found{{vt, 60.4, 63.2, .1, 150}}},
		"three of them":                  {resting().beat(low, 480, 3).rest(), nil},
		"wider beats of a similar shape": {resting().beat(similar, 450, 6).rest(), []found{{vt, 60.45, 62.7, .1, 133}}},
		"the same at 92/min":             {resting().beat(similar, 650, 6).rest(), nil},
		"narrow beats":                   {resting().beat(normal, 400, 8).rest(), nil},
		"smaller narrow beats":           {resting().beat(scaled(normal, 30), 400, 4).rest(), nil},
		"atrial flutter without beats":   {resting().wait(200).beat(flutter, 220, 7).rest(), nil},
		"fast P waves without beats":     {resting().beat(scaled(pWaveOnly, 180), 500, 9).rest(), []found{{event.Pause, 60, 65.5, .1, 0}}},
		"a wide rhythm at 92/min":        {resting().beat(ventricular, 650, 20).rest(), nil},
		"one that reaches 103/min": {resting().beat(ventricular, 650, 8).beat(ventricular, 584, 4).beat(ventricular, 650, 8).rest(),
			[]found{{vt, 65.2, 67.5, .1, 103}}},
	}, vt, event.Pause)
}

// The detector times the first and the last beat of this run at 103/min by their other waves, which gives 95/min.
func TestAMovedWideBeatHidesNoRun(t *testing.T) {
	a := rhythm.NewAnalyzer(250_000, nil)
	h, moves := resting().beat(ventricular, 584, 4).rest(), map[int64]int16{onTime(60_584): -70, onTime(62_336): 70}
	feed(h, a.Put, func(b ecg.Beat) {
		b.MovedMS = moves[b.At]
		b.At += 1000 * int64(b.MovedMS)
		a.Beat(b)
	}, onTime)
	r := result{epochs: a.Take(math.MaxInt64)}
	r.join(t, t0, onTime(len(h.signal)))
	r.expect(t, found{event.VentricularTachycardia, 60.58, 62.34, .02, 103})
}
