package rhythm_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"statnet/ecg"
	"statnet/ecg/event"
	"statnet/ecg/rhythm"
	"statnet/test/level"
	"statnet/test/must"
)

const af, svt = event.AtrialFibrillation, event.SupraventricularTachycardia

var (
	withoutP     = normal[1:]
	ectopicP     = append([]wave{{-140, 50, -130}}, withoutP...)
	bundleBranch = []wave{{-70, 40, 300}, {0, 75, -1300}, {270, 110, 350}} // and no P wave
)

// irregular adds beats whose intervals lie at random within a third of their mean.
func (h *heart) irregular(shape []wave, rate, seconds int) *heart {
	random, rr := rand.New(rand.NewPCG(uint64(h.now), 1)), 60_000/rate
	for end := h.now + 1000*seconds; h.now < end; {
		h.beat(shape, rr*2/3+random.IntN(rr*2/3), 1)
	}
	return h
}

// near keeps the events of one kind. Rates within a tenth of the given one count as that.
func (r result) near(kind event.Kind, rate int) result {
	r.events = slices.Clone(r.events)
	r = r.only(kind)
	for i, e := range r.events {
		if 10*max(e.Rate-rate, rate-e.Rate) <= rate {
			r.events[i].Rate = rate
		}
	}
	return r
}

func (r result) supraventricular() (n int) {
	for _, e := range r.epochs {
		n += len(e.SupraventricularBeats)
	}
	return n
}

// list plays the true beats of a heart as a source without ECG, and takes epochs as they become due.
func list(t testing.TB, h *heart, phase time.Duration) (r result) {
	t.Helper()
	a, start := rhythm.NewIntervalAnalyzer(), t0+phase.Microseconds()
	for i, ms := range h.beats {
		at := start + int64(ms)*1000
		a.Beat(ecg.Beat{At: at, RR: int32(ms - h.beats[max(i-1, 0)])})
		r.epochs = append(r.epochs, a.Take(at-15*second)...)
	}
	r.epochs = append(r.epochs, a.Take(math.MaxInt64)...)
	r.join(t, start, start+int64(h.now)*1000)
	return r
}

func TestAFIsFoundWhereverTheEpochEnds(t *testing.T) {
	level.SkipIfQuick(t)
	for _, seconds := range []int{40, 400} {
		h := resting().irregular(withoutP, 110, seconds).rest()
		want := found{af, 60, float64(60 + seconds), 2.5, 110}
		for _, phase := range []time.Duration{0, 198, 203, 220, 237, 243} {
			t.Run(fmt.Sprintf("%d s from %d", seconds, phase), func(t *testing.T) {
				patch{phase: phase * time.Second}.record(t, h).near(af, 110).expect(t, want)
				list(t, h, phase*time.Second).near(af, 110).expect(t, want)
			})
		}
	}
}

func TestAFInAnECG(t *testing.T) {
	ectopy, random := resting(), rand.New(rand.NewPCG(1, 1))
	for range 60 {
		ectopy.beat(ventricular, 400+random.IntN(300), 1).beat(withoutP, 900+random.IntN(400), 1).beat(withoutP, 800, random.IntN(3))
	}
	for name, tt := range map[string]struct {
		heart *heart
		rate  int // 0 for no AF
	}{
		"slow":                             {new(heart).irregular(withoutP, 50, 120), 50},
		"so rapid that T waves repeat":     {new(heart).irregular(withoutP, 160, 120), 160},
		"with a bundle branch block":       {new(heart).irregular(bundleBranch, 70, 120), 70},
		"across lost signal":               {new(heart).irregular(withoutP, 90, 25).drop(70_000).irregular(withoutP, 90, 25), 90},
		"not if every beat has a P wave":   {new(heart).irregular(normal, 60, 120), 0},
		"not if ventricular beats disturb": {ectopy, 0},
		"not for 20 s":                     {resting().irregular(withoutP, 110, 20).rest(), 0},
	} {
		t.Run(name, func(t *testing.T) {
			r := patch{}.record(t, tt.heart).near(af, tt.rate)
			if tt.rate == 0 {
				r.expect(t)
				return
			}
			r.expect(t, found{af, 0, 120, 7 * 60 / float64(tt.rate), tt.rate}) // within seven beats
			must.Equal(t, r.supraventricular(), 0)
		})
	}
}

func TestFalseDetectionsInAListAreNoAF(t *testing.T) {
	h, random := resting(), rand.New(rand.NewPCG(1, 1))
	for range 100 {
		part := 200 + random.IntN(400)
		h.beat(nil, 780+random.IntN(40), 1).beat(nil, part, 1).beat(nil, 800-part, 1)
	}
	list(t, h, 0).expect(t)
}

// TestWhatAListCannotTellFromAF documents two losses: an ECG shows that these hearts are in AF.
func TestWhatAListCannotTellFromAF(t *testing.T) {
	for name, interval := range map[string]func(*rand.Rand) int{
		"slow and nearly regular": func(r *rand.Rand) int { return 850 + r.IntN(300) },
		"as scattered as noise":   func(r *rand.Rand) int { return 280 + r.IntN(150) + r.IntN(2)*r.IntN(550) },
	} {
		t.Run(name, func(t *testing.T) {
			h, random := new(heart), rand.New(rand.NewPCG(1, 1))
			for h.now < 120_000 {
				h.beat(withoutP, interval(random), 1)
			}
			list(t, h, 0).expect(t)
			must.Equal(t, len(patch{}.record(t, h).only(af).events), 1)
		})
	}
}

func TestASteadyRhythmIsNoAFAtAnyRate(t *testing.T) {
	for rate := 30; rate <= 220; rate += 10 {
		h, random := new(heart), rand.New(rand.NewPCG(1, 1))
		for h.now < 90_000 {
			h.beat(nil, 60_000/rate+random.IntN(12), 1)
		}
		list(t, h, 0).expect(t)
	}
}

func TestAListReportsItsGapsAndSkipsEmptyEpochs(t *testing.T) {
	r := list(t, resting().beat(nil, 900_000, 1).rest(), 0)
	r.expect(t, found{event.SignalLost, 60, 300, .01, 0}, found{event.SignalLost, 900, 960, .01, 0})
	must.Equal(t, len(r.epochs), 2)
	must.Equal(t, r.epochs[0].Scope, event.IntervalsOnly)
}

// FuzzIntervalAnalyzer interprets each byte as a step in time and an interval, or as a call of Take.
func FuzzIntervalAnalyzer(f *testing.F) {
	for _, at := range []int64{t0, -epochUs, math.MaxInt64 - second} {
		f.Add([]byte{40, 90, 25, 0, 200, 61, 127, 1}, at)
	}
	f.Fuzz(func(t *testing.T, program []byte, at int64) {
		a := rhythm.NewIntervalAnalyzer()
		var epochs []event.Epoch
		for i := 0; i < 1000 && len(program) > 0; i++ {
			v := int32(int8(program[i%len(program)]))
			if at += int64(v*v*v) * 10; v == 0 {
				epochs = append(epochs, a.Take(at)...)
			}
			a.Beat(ecg.Beat{At: at, RR: 20 * v})
		}
		checkEpochs(t, append(epochs, a.Take(math.MaxInt64)...))
	})
}

func TestSupraventricularEctopy(t *testing.T) {
	level.SkipIfQuick(t)
	bigeminy, gradual := resting(), resting()
	for i := range 30 {
		bigeminy.beat(ectopicP, 600, 1).beat(normal, 1100, 1)
		gradual.beat(normal, 1000-20*i, 2)
	}
	for name, tt := range map[string]struct {
		heart *heart
		beats int
		rate  int // of an SVT from the first of them; 0 for none
	}{
		"one premature beat":           {resting().beat(ectopicP, 700, 1).rest(), 1, 0},
		"bigeminy":                     {bigeminy.rest(), 30, 0},
		"three in a row":               {resting().beat(ectopicP, 400, 3).rest(), 3, 0},
		"four in a row":                {resting().beat(ectopicP, 400, 4).rest(), 4, 150},
		"four under 100/min":           {resting().beat(ectopicP, 620, 4).rest(), 4, 0},
		"twelve minutes":               {resting().beat(withoutP, 375, 1920).rest(), 1920, 160},
		"SVT, then sinus tachycardia":  {resting().beat(withoutP, 375, 40).rhythm(normal, 105, 60), 40, 160},
		"SVT that slows for a beat":    {resting().beat(ectopicP, 400, 9).beat(ectopicP, 640, 1).beat(ectopicP, 380, 12).rest(), 22, 150},
		"a ventricular beat":           {resting().beat(ventricular, 600, 1).rest(), 0, 0},
		"the end of a 2:1 block":       {new(heart).rhythm(normal, 42, 60).rhythm(normal, 84, 60), 0, 0},
		"sinus tachycardia, gradually": {gradual.beat(normal, 420, 60), 0, 0},
	} {
		for _, phase := range []time.Duration{0, 239 * time.Second} {
			t.Run(fmt.Sprint(name, " from ", phase), func(t *testing.T) {
				r := patch{phase: phase}.record(t, tt.heart)
				var want []found
				if rr := 60 / float64(tt.rate); tt.rate > 0 {
					want = []found{{svt, 60 + rr, 60 + rr*float64(tt.beats), .05, tt.rate}}
				}
				r.near(svt, 0).expect(t, want...)
				r.near(af, 0).expect(t)
				must.Equal(t, r.supraventricular(), tt.beats)
			})
		}
	}
}
