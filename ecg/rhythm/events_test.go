package rhythm_test

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"statnet/ecg"
	"statnet/ecg/event"
	"statnet/ecg/rhythm"
	"statnet/ecg/synth"
	"statnet/ecg/wfdb"
	"statnet/test/ecgtest"
	"statnet/test/level"
	"statnet/test/must"
)

// resting returns a minute of sinus rhythm whose last beat is at 60 s.
func resting() *heart { return new(heart).rhythm(normal, 60, 60) }

func (h *heart) rest() *heart { return h.rhythm(normal, 60, 40) }

func constant(value int32) func(int) int32 { return func(int) int32 { return value } }

func hum(ms int) int32 { return int32(ms%20/10*2-1) * int32(ms%10*(10-ms%10)) * 40 }

// The bound between two epochs falls before, into and after each event.
func TestEventsDoNotDependOnWhereEpochsEnd(t *testing.T) {
	if testing.Short() {
		t.Skip("analyses each event at many offsets")
	}
	const vt, vf = event.VentricularTachycardia, event.VentricularFibrillation
	for name, tt := range map[string]struct {
		heart *heart
		want  []found
	}{
		"sinus rhythm":          {resting().rest(), nil},
		"an interval of 2.9 s":  {resting().beat(normal, 2900, 1).rest(), nil},
		"an interval of 3.1 s":  {resting().beat(normal, 3100, 1).rest(), []found{{event.Pause, 60, 63.1, .02, 0}}},
		"two pauses":            {resting().beat(normal, 6000, 2).rest(), []found{{event.Pause, 60, 66, .02, 0}, {event.Pause, 66, 72, .02, 0}}},
		"asystole":              {resting().beat(normal, 12_000, 1).rest(), []found{{event.Asystole, 60, 72, .02, 0}}},
		"P waves alone":         {resting().rhythm(pWaveOnly, 60, 70).rest(), []found{{event.Asystole, 60, 131, .02, 0}}},
		"missing samples":       {resting().drop(8000).rest(), []found{{event.SignalLost, 60, 69.4, .5, 0}}},
		"a lost packet":         {resting().drop(300).rest(), nil},
		"a dead lead":           {resting().replace(20, constant(0)).rest(), []found{{event.SignalLost, 60, 81.4, .5, 0}}},
		"a saturated lead":      {resting().replace(20, constant(9000)).rest(), []found{{event.SignalLost, 60, 81, 1, 0}}},
		"mains hum":             {resting().replace(20, hum).rest(), []found{{event.SignalLost, 60, 81, 1.5, 0}}},
		"39/min":                {resting().rhythm(normal, 39, 60).rest(), []found{{event.Bradycardia, 60, 120, 6, 39}}},
		"41/min":                {resting().rhythm(normal, 41, 60).rest(), nil},
		"160/min for 45 s":      {resting().rhythm(normal, 160, 45).rest(), []found{{svt, 60, 105, .5, 160}, {event.Tachycardia, 60, 105, 5, 160}}},
		"160/min for 20 s":      {resting().rhythm(normal, 160, 20).rest(), []found{{svt, 60, 80, .5, 160}}},
		"130/min for 4 min":     {resting().rhythm(normal, 130, 240).rest(), []found{{svt, 60, 300, .5, 130}}},
		"three wide beats":      {resting().beat(ventricular, 400, 3).rest(), nil},
		"four wide beats":       {resting().beat(ventricular, 400, 4).rest(), []found{{vt, 60.4, 61.6, .1, 150}}},
		"a slow wide rhythm":    {resting().beat(ventricular, 750, 8).rest(), nil},
		"sustained VT":          {resting().rhythm(ventricular, 180, 50).rest(), []found{{vt, 60, 110, 2, 180}}},
		"fibrillation":          {resting().fibrillate(40).rest(), []found{{vf, 61, 100, 2.5, 0}}},
		"VT, then fibrillation": {resting().rhythm(ventricular, 180, 50).fibrillate(40).rest(), []found{{vt, 60, 110, 3, 180}, {vf, 110, 150, 3, 0}}},
		"a burst in a long tachycardia": {resting().rhythm(normal, 125, 60).rhythm(normal, 160, 45).rhythm(normal, 125, 240).rest(),
			[]found{{event.SupraventricularTachycardia, 60, 405, 1, 130}, {event.Tachycardia, 60, 405, 9, 130}, {event.Tachycardia, 120, 165, 5, 160}}},
	} {
		for _, bound := range []float64{58, 60.9, 66, 97, 140} {
			t.Run(fmt.Sprintf("%s, bound at %g s", name, bound), func(t *testing.T) {
				patch{phase: time.Duration((300 - bound) * float64(time.Second))}.record(t, tt.heart).expect(t, tt.want...)
			})
		}
	}
}

func TestEverySamplingRateFindsTheSame(t *testing.T) {
	level.SkipIfQuick(t)
	h := resting().beat(ventricular, 550, 1).beat(normal, 1450, 1).rest().beat(ventricular, 400, 5).rest().beat(normal, 5000, 1).rest()
	for _, hz := range []int64{100, 125, 256, 1000} {
		r := patch{hz: hz}.record(t, h)
		r.expect(t, found{event.VentricularTachycardia, 102.4, 104, .7, 150}, found{event.Pause, 144, 149, .02, 0})
		if r.ventricular != 6 {
			t.Errorf("%d Hz: got %d ventricular beats, want 6", hz, r.ventricular)
		}
	}
}

func TestARunIsFoundThoughTheDetectorLosesBeats(t *testing.T) {
	h := resting().beat(ventricular, 400, 6).rest()
	h.beats = slices.DeleteFunc(h.beats, func(ms int) bool { return ms > 60_000 && ms < 63_000 && ms != 60_800 && ms != 62_000 })
	a := rhythm.NewAnalyzer(250_000, nil)
	feed(h, a.Put, a.Beat, onTime)
	r := result{epochs: a.Take(math.MaxInt64)}
	r.join(t, t0, onTime(len(h.signal)))
	if r.expect(t, found{event.VentricularTachycardia, 60.4, 62.4, .05, 150}); r.ventricular != 6 {
		t.Errorf("got %d ventricular beats, want 6", r.ventricular)
	}
}

func TestAnEscapeBeatDoesNotTurnAsystoleIntoLostSignal(t *testing.T) {
	r := patch{phase: 150 * time.Second}.record(t, resting().beat(ventricular, 200_000, 1).wait(30_000).rest())
	r.expect(t, found{event.Asystole, 60, 260, .1, 0}, found{event.Asystole, 260, 291, .1, 0})
}

func TestAsystoleBecomesLostSignalAfterAnHour(t *testing.T) {
	level.SkipIfQuick(t)
	for name, h := range map[string]*heart{
		"live baseline": resting().fibrillate(40).wait(3_900_000),
		"flat line":     resting().fibrillate(40).replace(3900, constant(0)),
	} {
		t.Run(name, func(t *testing.T) {
			patch{hz: 100}.record(t, h).expect(t, found{event.VentricularFibrillation, 61, 100, 2.5, 0},
				found{event.Asystole, 100, 3700, 2, 0}, found{event.SignalLost, 3700, 4000, 2, 0})
		})
	}
}

func TestSwingsAfterAShockAreNoBeats(t *testing.T) {
	recovery := func(ms int) int32 { // a step of 3 mV that decays, with swings of 0.8 mV
		left := int64(6000 - ms)
		return int32(-3000*left*left/36_000_000) + int32(min(ms%750, 750-ms%750)*800/375+ms*7919%23)
	}
	h := resting().fibrillate(40)
	for i := range 5 { // detections that the swings cause
		h.beats = append(h.beats, h.now+400+750*i)
	}
	h.replace(6, recovery).rest()
	a := rhythm.NewAnalyzer(250_000, nil)
	feed(h, a.Put, a.Beat, onTime)
	r := result{epochs: a.Take(math.MaxInt64)}
	r.join(t, t0, onTime(len(h.signal)))
	r.expect(t, found{event.VentricularFibrillation, 61, 100, 2.5, 0}, found{event.Pause, 100, 107.5, 1, 0})
}

func TestAPatchOnATableHasNoAsystole(t *testing.T) {
	known := patch{}.record(t, resting()).state
	for _, state := range [][]byte{nil, known} {
		r := patch{state: state, phase: 200 * time.Second}.record(t, new(heart).wait(500_000))
		if len(r.events) == 0 || slices.ContainsFunc(r.events, func(e event.Event) bool { return !e.Kind.Unread() }) || r.ventricular > 0 {
			t.Errorf("got %v and %d ventricular beats, want only unread time", r.events, r.ventricular)
		}
	}
}

func TestALongVTNeverBecomesTheDominantBeat(t *testing.T) {
	level.SkipIfQuick(t)
	before := patch{}.record(t, resting()).state
	r := patch{state: before}.record(t, new(heart).rhythm(ventricular, 130, 960))
	r.expect(t, found{event.VentricularTachycardia, 0, 960, 3, 130})
	if !slices.Equal(r.state, before) {
		t.Error("the dominant beat changed")
	}
}

func TestARecordingThatBeginsInVTRecovers(t *testing.T) {
	h := new(heart).rhythm(ventricular, 170, 420).rhythm(normal, 60, 120).beat(ventricular, 400, 5).rest()
	patch{}.record(t, h).expect(t, found{event.VentricularTachycardia, 0, 420, 3, 170}, found{event.VentricularTachycardia, 539.3, 540.9, .1, 150})
}

func TestAPatchInAnotherPositionIsLearned(t *testing.T) {
	before := patch{}.record(t, resting()).state
	for name, shape := range map[string][]wave{"another shape": elsewhere, "much smaller": tiny} {
		for _, rate := range []int{60, 110} {
			r := patch{state: before}.record(t, new(heart).rhythm(shape, rate, 120))
			if len(r.events) > 0 || r.ventricular > 0 || slices.Equal(r.state, before) {
				t.Errorf("%s at %d/min: got %v and %d ventricular beats, want none and a new dominant beat", name, rate, r.events, r.ventricular)
			}
		}
	}
}

func TestHealthySyntheticPatientsStayQuiet(t *testing.T) {
	for seed := range uint64(8) {
		const n = 600 * 130
		g, err := synth.New(synth.Config{RateMilliHz: 130_000, Rhythm: synth.Ectopy, Seed: seed, Patient: &synth.Patient{Seed: seed, Start: time.Unix(int64(seed)*3*3600, 0).UTC()}})
		must.OK(t, err)
		r := analyse(t, wfdb.Microvolts("synthetic", 130_000, n, func(sink func(int32) error) (err error) {
			for i := 0; i < n && err == nil; i++ {
				err = sink(g.Next())
			}
			return err
		}), 0)
		wide := len(slices.DeleteFunc(g.Truth(nil), func(b synth.Beat) bool { return !b.Wide }))
		if r.expect(t); r.ventricular != wide {
			t.Errorf("patient %d: got %d ventricular beats, want %d", seed, r.ventricular, wide)
		}
	}
}

func analyse(t *testing.T, record *wfdb.Record, phase time.Duration) (r result) {
	t.Helper()
	a, start := rhythm.NewAnalyzer(record.Rate(0), nil), t0+phase.Microseconds()
	must.OK(t, record.Beats(0, start, ecg.DefaultTuning(), sinkOf(a)))
	r.epochs = a.Take(math.MaxInt64)
	r.join(t, start, start+record.Length(0).Microseconds())
	return r
}

func TestRecordedCases(t *testing.T) {
	for name, want := range map[string][]found{
		"pause7":       {{event.Pause, 150.7, 157.7, .1, 0}},
		"pause8":       {{event.Pause, 150.7, 158.7, .1, 0}},
		"pause15":      {{event.Asystole, 150.7, 165.7, .1, 0}},
		"pause40":      {{event.Asystole, 150.7, 190.7, .1, 0}},
		"standstill25": {{event.Asystole, 150.7, 175.7, .1, 0}},
		"q1804":        nil,
		"asystole607":  {{event.VentricularTachycardia, 82, 214, 2, 0}, {event.Asystole, 214, 294, 2, 0}, {event.Pause, 294, 301.5, 1, 0}},
	} {
		for _, phase := range []time.Duration{0, 80 * time.Second, 146 * time.Second} {
			t.Run(fmt.Sprint(name, " from ", phase), func(t *testing.T) {
				record, err := wfdb.Open(ecgtest.Case(t, name))
				must.OK(t, err)
				r := analyse(t, record, phase)
				r.events = slices.DeleteFunc(r.events, func(e event.Event) bool {
					return e.Kind.Unread() || name == "asystole607" && e.Priority() == event.PriorityNonSustainedVT // salvos follow
				})
				for i := range r.events {
					r.events[i].Rate = 0 // that of this VT falls from 270 to 140/min
				}
				r.expect(t, want...)
			})
		}
	}
}
