package rhythm_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"statnet/ecg/event"
	"statnet/test/level"
)

// scaled returns a shape with a percentage of its height.
func scaled(shape []wave, percent int64) []wave {
	shape = slices.Clone(shape)
	for i := range shape {
		shape[i].height = shape[i].height * percent / 100
	}
	return shape
}

// only keeps the events of some kinds.
func (r result) only(kinds ...event.Kind) result {
	r.events = slices.DeleteFunc(r.events, func(e event.Event) bool { return !slices.Contains(kinds, e.Kind) })
	return r
}

// scenario is a heart with the events that it must give.
type scenario struct {
	heart *heart
	want  []found
}

// expectAll records each heart at 130 Hz, and at 250 Hz with a bound between epochs at 61 s.
func expectAll(t *testing.T, scenarios map[string]scenario, kinds ...event.Kind) {
	t.Helper()
	for name, s := range scenarios {
		for _, p := range []patch{{hz: 130}, {hz: 250, phase: 239 * time.Second}} {
			t.Run(fmt.Sprintf("%s, %d Hz", name, p.hz), func(t *testing.T) { p.record(t, s.heart).only(kinds...).expect(t, s.want...) })
		}
	}
}

func TestAGapIsComparedWithThePatientsOwnBeats(t *testing.T) {
	level.SkipIfQuick(t)
	small, blocked := scaled(normal, 14), []wave{{0, 100, 700}}
	pause := []found{{event.Pause, 60, 66, .1, 0}}
	expectAll(t, map[string]scenario{
		"a wide tachycardia": {new(heart).beat(blocked, 480, 125).beat(blocked, 6000, 1), pause},
		"beats of 0.2 mV":    {new(heart).rhythm(small, 60, 60).beat(small, 6000, 1), pause},
		"beats of 0.2 mV, then waves as large": {new(heart).rhythm(small, 60, 60).beat([]wave{{0, 200, 190}}, 1000, 5).beat(small, 1000, 9),
			[]found{{event.SignalLost, 60, 66, .1, 0}}},
		"two ectopic beats": {new(heart).rhythm(normal, 60, 59).beat(ventricular, 500, 1).beat(scaled(blocked, 250), 500, 1).beat(normal, 6000, 1), pause},
	}, event.Pause, event.Asystole, event.SignalLost)
}

func TestPacingSpikesAreBeatsOnlyWithCapture(t *testing.T) {
	level.SkipIfQuick(t)
	spike := []wave{{-80, 8, 3000}, {-70, 8, -1200}} // as an amplifier's low-pass leaves it
	with := func(waves []wave) []wave { return slices.Concat(spike, waves) }
	paced, needle := with(ventricular), []wave{{0, 20, 1200}}
	between := func(shape []wave, n int) *heart {
		return new(heart).beat(paced, 857, 70).beat(shape, 857, n).beat(paced, 857, 20)
	}
	blockedP := new(heart).beat(paced, 857, 70).beat(spike, 857, 2).beat(with([]wave{{100, 55, 150}}), 857, 1).beat(spike, 857, 2).beat(paced, 857, 9)
	expectAll(t, map[string]scenario{
		"four without capture":          {between(spike, 4), []found{{event.Pause, 60, 64.3, .15, 0}}},
		"four small ones":               {between(scaled(spike, 30), 4), []found{{event.Pause, 60, 64.3, .15, 0}}},
		"a P wave behind one of five":   {blockedP, []found{{event.Pause, 60, 65.1, .15, 0}}},
		"ten minutes without capture":   {between(spike, 700), []found{{event.Asystole, 60, 660.7, .15, 0}}},
		"all capture":                   {between(paced, 10), nil},
		"the paced beats become small":  {between(with(scaled(ventricular, 6)), 10), nil},
		"a lead that shows only spikes": {new(heart).beat(spike, 857, 100), nil},
		"atrial pacing":                 {between(with([]wave{{100, 36, 1200}}), 10), nil},
		"narrow beats without T waves":  {between(needle, 10), nil},
	}, event.Pause, event.Asystole, event.SignalLost)
}
