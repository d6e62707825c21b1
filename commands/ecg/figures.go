package ecg

import (
	"fmt"
	"slices"
	"time"

	"statnet/ecg"
	"statnet/ecg/event"
	"statnet/ecg/screen"
	"statnet/stat"
)

// interval is one RR interval with what selections need to know.
type interval struct {
	us     int64 // R peak that ends it
	rr     int32
	joined bool // follows the previous interval: they share a beat
	normal bool // both beats are annotated N L R e j
	poor   bool // one of its beats was found in a poor signal
	flags  ecg.Flags
}

// chain takes the intervals out of beats.
type chain struct {
	before found
	joined bool // an interval ended with it
}

// next returns the interval that ends with b; the first beat of a segment has none.
func (c *chain) next(b found) (x interval, ok bool) {
	x = interval{us: b.At, rr: b.RR, flags: b.Flags, joined: c.joined, normal: c.before.normal && b.normal, poor: (c.before.Flags|b.Flags)&ecg.Quality != 0}
	c.before, c.joined = b, b.Flags&ecg.First == 0
	return x, c.joined
}

func intervalsOf(beats []found) (out []interval) {
	var c chain
	for _, b := range beats {
		if x, ok := c.next(b); ok {
			out = append(out, x)
		}
	}
	return out
}

// selection sums some of the intervals; two are neighbours only if both are in it.
type selection struct {
	screen.Sums
	before int32 // 0 if that was left out
}

func (s *selection) put(x interval, keep bool) {
	if !x.joined {
		s.before = 0
	}
	if !keep {
		x.rr = 0 // Sums leave it out
	}
	s.Put(x.rr, s.before)
	s.before = x.rr
}

// figures adds beats up as they come, so that days of them need no room.
type figures struct {
	beats     string // which are chosen: nn, all, clean
	low, high int32  // and of which length, ms
	pauseMS   int32
	counter   screen.Counter
	plot      bool // keep the intervals

	chain
	counts                tally
	chosen, observed, raw selection
	pauses                uint64
	counted               []int64 // the middles of the pauses over 3 s, microseconds
	unreliable            string  // see hrvResult
	began, lasted         int64   // the first beat, and the sum of the intervals; microseconds
	drawn                 []interval
}

func (f *figures) put(b found) error {
	if f.counts.Detected == 0 {
		f.began = b.At
	}
	f.counts.add(b.Flags)
	f.lasted += int64(b.RR) * 1000
	x, ok := f.next(b)
	if !ok {
		f.counter.Gap()
		return nil
	}
	chosen := f.beats == "all" || f.beats == "nn" && x.normal || f.beats == "clean" && x.flags.Accepted()
	observed := x.rr <= stat.MaxPause // in a longer one the signal was lost
	f.chosen.put(x, chosen && x.rr >= f.low && x.rr <= f.high)
	f.observed.put(x, observed)
	f.raw.put(x, x.flags&ecg.Range == 0)
	f.counter.Put(x.rr)
	if x.rr > f.pauseMS && observed && !x.poor {
		f.pauses++
		if x.rr > ecg.MaxRR {
			f.counted = append(f.counted, x.us-500*int64(x.rr))
		}
	}
	if f.plot {
		f.drawn = append(f.drawn, x)
	}
	return nil
}

// addEvents counts the pauses that no interval showed, and notes the first event that makes the
// rate unreliable. events are those of the same ECG, most urgent first.
func (f *figures) addEvents(events []stat.Event) {
	for _, e := range events {
		i, _ := slices.BinarySearch(f.counted, e.From.UnixMicro())
		shown := i < len(f.counted) && f.counted[i] < e.To.UnixMicro()
		missed := (e.Kind == event.Pause || e.Kind == event.Asystole) && !shown
		if missed && e.Duration().Milliseconds() > int64(f.pauseMS) {
			f.pauses++
		}
		if f.unreliable == "" && e.Priority() <= event.PrioritySustainedVT {
			f.unreliable = e.Describe(func(t time.Time) string { return fmt.Sprintf("second %d", t.Unix()) })
		}
	}
}

// misfit says that intervals and the times beside them are no heart's, "" if they may be:
// where they do not fit, a segment begins, or the intervals last too short.
func (f *figures) misfit() string {
	switch c, span := f.counts, f.before.At-f.began; {
	case c.Detected <= 20:
	case 10*c.First > c.Detected:
		return fmt.Sprintf("%d of %d heartbeats do not follow the one before: perhaps a column holds several kinds of values", c.First, c.Detected)
	case 2*f.lasted < span:
		return fmt.Sprintf("the intervals last %s, and the times beside them %s: most heartbeats are missing", time.Duration(f.lasted*1000).Round(time.Second), time.Duration(span*1000).Round(time.Second))
	}
	return ""
}
