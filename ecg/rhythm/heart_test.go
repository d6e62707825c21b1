package rhythm_test

import (
	"math"
	"slices"
	"testing"
	"time"

	"statnet/ecg"
	"statnet/ecg/event"
	"statnet/ecg/rhythm"
	"statnet/test/must"
)

const (
	second  = int64(1_000_000)
	epochUs = 300 * second
	t0      = 5_900_000 * epochUs // an epoch's start, in 2026
)

// wave is a bump of a beat: its middle and half its length in ms, and its height in µV.
type wave struct{ at, half, height int64 }

// The shapes of beats.
var (
	normal      = []wave{{-170, 55, 130}, {-28, 20, -120}, {0, 36, 1200}, {30, 24, -300}, {250, 110, 300}}
	elsewhere   = []wave{{-160, 55, 40}, {-16, 26, 200}, {18, 42, -620}, {240, 110, 140}} // the same heart from another position
	tiny        = []wave{{-170, 55, 20}, {0, 30, -170}, {28, 24, 60}, {250, 110, -40}}
	ventricular = []wave{{0, 85, -1700}, {180, 130, 650}}
	pWaveOnly   = normal[:1]
)

// heart writes an ECG in integers, so that it is the same on every platform.
type heart struct {
	signal []int32 // µV, one sample a millisecond
	now    int     // ms
	beats  []int   // ms
	gaps   [][2]int
}

// beat adds count beats of a shape, each rr ms after the one before.
func (h *heart) beat(shape []wave, rr, count int) *heart {
	for range count {
		h.wait(rr)
		h.beats = append(h.beats, h.now)
		for _, w := range shape {
			for k := -w.half; k <= w.half; k++ {
				if i, u := h.now+int(w.at+k), w.half*w.half-k*k; i >= 0 {
					h.signal[i] += int32(w.height * u * u / (w.half * w.half * w.half * w.half))
				}
			}
		}
	}
	return h
}

// rhythm adds beats at a rate for about so many seconds.
func (h *heart) rhythm(shape []wave, rate, seconds int) *heart {
	return h.beat(shape, 60_000/rate, seconds*rate/60)
}

// wait adds a live baseline with a little noise.
func (h *heart) wait(ms int) *heart {
	for h.now += ms; len(h.signal) < h.now+400; {
		x := uint32(len(h.signal)/4) * 2654435761
		x = (x ^ x>>15) * 2246822519
		h.signal = append(h.signal, int32(x>>27)-16)
	}
	return h
}

// replace puts other samples in the place of the next seconds.
func (h *heart) replace(seconds int, sample func(ms int) int32) *heart {
	from := h.wait(400).now
	h.wait(1000 * seconds)
	for i := from; i < h.now; i++ {
		h.signal[i] = sample(i - from)
	}
	return h
}

// fibrillate adds waves of about 5 Hz whose length and height vary.
func (h *heart) fibrillate(seconds int) *heart {
	for end, x := h.now+1000*seconds, uint32(1); h.now < end; {
		x = x*1664525 + 1013904223
		half, height := 70+int64(x>>26), 120+int64(x>>8&255)
		h.beat([]wave{{0, half, height}, {half, half, -height}}, int(2*half), 1)
	}
	return h
}

// drop leaves out the samples of the next milliseconds.
func (h *heart) drop(ms int) *heart {
	from := h.wait(400).now
	h.gaps = append(h.gaps, [2]int{from, h.wait(ms).now})
	return h
}

// patch says how a heart is recorded.
type patch struct {
	hz    int64         // 0 means 130
	phase time.Duration // of the first sample in its epoch
	state []byte
	each  func(a *rhythm.Analyzer, at int64) []event.Epoch // called after every sample
}

// result holds the findings of the analysis, with times relative to the first sample.
type result struct {
	epochs      []event.Epoch // as returned
	events      []event.Event // joined
	ventricular int
	state       []byte
}

// record plays a heart through the detector and the analyser.
func (p patch) record(t testing.TB, h *heart) (r result) {
	t.Helper()
	if p.hz == 0 {
		p.hz = 130
	}
	start := t0 + p.phase.Microseconds()
	line, err := ecg.NewLine(ecg.Config{RateMilliHz: 1000 * p.hz, NanovoltPerCount: 1000, Tuning: ecg.DefaultTuning()}, start)
	must.OK(t, err)
	a := rhythm.NewAnalyzer(1000*p.hz, p.state)
	sink := sinkOf(a)
	for i := int64(0); i*1000/p.hz < int64(len(h.signal)) && err == nil; i++ {
		ms := int(i * 1000 / p.hz)
		if slices.ContainsFunc(h.gaps, func(g [2]int) bool { return g[0] <= ms && ms < g[1] }) {
			err = line.Gap(1, sink)
		} else if err = line.Put(h.signal[ms], sink); p.each != nil {
			r.epochs = append(r.epochs, p.each(a, start+int64(ms)*1000)...)
		}
	}
	if err != nil || line.End(sink) != nil {
		t.Fatal("detector failed:", err)
	}
	r.epochs, r.state = append(r.epochs, a.Take(math.MaxInt64)...), a.State()
	r.join(t, start, start+int64(len(h.signal))*1000)
	return r
}

func sinkOf(a *rhythm.Analyzer) ecg.Sink {
	return ecg.Sink{Samples: a.PutAll, Beat: func(_ ecg.Peak, b ecg.Beat) error { a.Beat(b); return nil }, Gap: func(_, _ int64) error { a.Break(); return nil }}
}

// join checks the invariants of every epoch, and joins the pieces that lie in [from, to).
func (r *result) join(t testing.TB, from, to int64) {
	t.Helper()
	checkEpochs(t, r.epochs)
	for _, epoch := range r.epochs {
		r.ventricular += len(epoch.VentricularBeats)
		for _, e := range epoch.Events {
			e.From, e.To = max(e.From, from)-from, min(e.To, to)-from
			r.events = append(r.events, e)
		}
	}
	r.events = event.Join(r.events)
}

func checkEpochs(t testing.TB, epochs []event.Epoch) {
	t.Helper()
	for i, epoch := range epochs {
		from, to := epoch.Number*epochUs, (epoch.Number+1)*epochUs
		if i > 0 && epoch.Number <= epochs[i-1].Number {
			t.Errorf("epoch %d follows epoch %d", epoch.Number, epochs[i-1].Number)
		}
		for k, e := range epoch.Events {
			if e.From < from || e.To > to || e.From >= e.To || e.Continued && e.From != from || e.Continues && e.To != to || k > 0 && e.From < epoch.Events[k-1].From {
				t.Errorf("epoch %d has the piece %+v", epoch.Number, e)
			}
		}
		if v := epoch.VentricularBeats; !slices.IsSorted(v) || len(v) > 0 && (v[0] < from || v[len(v)-1] >= to) {
			t.Errorf("epoch %d has the ventricular beats %v", epoch.Number, v)
		}
	}
}

// found is an expected event: its times in seconds, give or take slack, and its rate, give or take 3 %.
type found struct {
	kind            event.Kind
	from, to, slack float64
	rate            int
}

func (r result) expect(t testing.TB, want ...found) {
	t.Helper()
	matches := func(e event.Event, w found) bool {
		return e.Kind == w.kind && math.Abs(float64(e.From)/1e6-w.from) <= w.slack && math.Abs(float64(e.To)/1e6-w.to) <= w.slack &&
			100*max(e.Rate-w.rate, w.rate-e.Rate) <= 3*w.rate
	}
	if !slices.EqualFunc(r.events, want, matches) {
		t.Errorf("got %v\nwant %v", r.events, want)
	}
}
