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

// interval is an RR interval with the attributes by which it is selected.
type interval struct {
	us     int64 // R peak that ends it
	rr     int32
	joined bool // follows the previous interval: they share a beat
	normal bool // both beats are annotated N L R e j
	poor   bool // one of its beats was found in a poor signal
	flags  ecg.Flags
}

// intervalChain turns a sequence of beats into RR intervals.
type intervalChain struct {
	before detectedBeat
	joined bool // an interval ended with it
}

// next returns the interval that ends with b; the first beat of a segment has none.
func (c *intervalChain) next(b detectedBeat) (x interval, ok bool) {
	x = interval{us: b.At, rr: b.RR, flags: b.Flags, joined: c.joined, normal: c.before.normal && b.normal, poor: (c.before.Flags|b.Flags)&ecg.Quality != 0}
	c.before, c.joined = b, b.Flags&ecg.First == 0
	return x, c.joined
}

func intervalsOf(beats []detectedBeat) (out []interval) {
	var c intervalChain
	for _, b := range beats {
		if x, ok := c.next(b); ok {
			out = append(out, x)
		}
	}
	return out
}

// selection accumulates the HRV sums of a subset of the intervals. A successive
// difference counts only if both its intervals are in the subset.
type selection struct {
	screen.Sums
	before int32 // the previous interval; 0 if it was not selected
}

func (s *selection) put(x interval, keep bool) {
	if !x.joined {
		s.before = 0
	}
	if !keep {
		x.rr = 0 // Sums.Put ignores it
	}
	s.Put(x.rr, s.before)
	s.before = x.rr
}

// hrvAccumulator computes the figures of `ecg hrv` beat by beat, so that a
// recording of several days does not have to be held in memory.
type hrvAccumulator struct {
	beats     string // the selection: nn, all or clean
	low, high int32  // limits of a selected interval, ms
	pauseMS   int32
	counter   screen.Counter
	plot      bool // keep the intervals

	intervalChain
	counts               beatCounts
	chosen, raw          selection
	measured             stat.Segments // gives the heart rate
	all                  screen.Sums   // of all intervals as a gateway counts them, whatever the selection
	pauseEnds            []int64       // microseconds
	pauseMidpoints       []int64       // the middles of the pauses over 3 s, microseconds
	unreliable           string        // see hrvResult
	firstBeatAt, totalRR int64         // a list's first beat, and the sum of its numbers; microseconds
	plotted              []plottedInterval
}

// putListed takes a beat from a list of intervals. Its time may be a date, so it counts from the first beat.
func (f *hrvAccumulator) putListed(b ecg.Beat) error {
	if f.counts.Detected == 0 {
		f.firstBeatAt = b.At
	}
	b.At -= f.firstBeatAt
	f.totalRR += int64(b.RR) * 1000
	return f.put(detectedBeat{Beat: b.AsListed()})
}

func (f *hrvAccumulator) put(b detectedBeat) error {
	f.counts.add(b.Flags)
	f.addToAll(b.Beat, f.before.Beat)
	x, ok := f.next(b)
	if !ok {
		f.counter.Gap()
		return nil
	}
	chosen := f.beats == "all" || f.beats == "nn" && x.normal || f.beats == "clean" && x.flags.Accepted()
	observed := x.rr <= stat.MaxPause // in a longer one the signal was lost
	inLimits := x.rr >= f.low && x.rr <= f.high
	used := chosen && observed && inLimits
	f.chosen.put(x, used)
	f.measured.Put(x.rr)
	f.raw.put(x, x.flags&ecg.Range == 0)
	f.counter.Put(x.rr)
	if x.rr > f.pauseMS && observed && !x.poor {
		f.pauseEnds = append(f.pauseEnds, x.us)
		if x.rr > ecg.MaxRR {
			f.pauseMidpoints = append(f.pauseMidpoints, x.us-500*int64(x.rr))
		}
	}
	if f.plot {
		f.plotted = append(f.plotted, plottedInterval{x, used})
	}
	return nil
}

func (f *hrvAccumulator) addToAll(b, before ecg.Beat) {
	switch {
	case b.PairsInAll(before):
		f.all.Put(b.RR, before.RR)
	case b.IsInAll():
		f.all.Put(b.RR, 0)
	}
}

// allIntervals returns the figures of all intervals.
func (f *hrvAccumulator) allIntervals() *stat.AllIntervals {
	return stat.Moments{N: f.all.N, S1: f.all.S1, S2: f.all.S2, M: f.all.M, D2: f.all.D2}.Figures()
}

// addEvents counts the pauses that no RR interval revealed and records the
// first event that makes the heart rate unreliable. The events must come from
// the same ECG, most urgent first.
func (f *hrvAccumulator) addEvents(events []stat.Event) {
	for _, e := range events {
		i, _ := slices.BinarySearch(f.pauseMidpoints, e.From.UnixMicro())
		shown := i < len(f.pauseMidpoints) && f.pauseMidpoints[i] < e.To.UnixMicro()
		missed := (e.Kind == event.Pause || e.Kind == event.Asystole) && !shown
		if missed && e.Duration().Milliseconds() > int64(f.pauseMS) {
			f.pauseEnds = append(f.pauseEnds, e.To.UnixMicro())
		}
		if f.unreliable == "" && e.Priority() <= event.PrioritySustainedVT {
			f.unreliable = e.Describe(func(t time.Time) string { return fmt.Sprintf("second %d", t.Unix()) })
		}
	}
}

// timingWarning returns a warning if a list's intervals contradict its
// timestamps, or "" if they agree. A contradiction shows either as many segment
// starts or as intervals that cover less than half of the time.
func (f *hrvAccumulator) timingWarning() string {
	switch c, span := f.counts, f.before.At; {
	case c.Detected <= 20:
	case 10*c.First > c.Detected:
		return fmt.Sprintf("%d of %d heartbeats do not follow the one before: perhaps a column holds several kinds of values", c.First, c.Detected)
	case 2*f.totalRR < span:
		return fmt.Sprintf("the intervals last %s, and the times beside them %s: most heartbeats are missing", time.Duration(f.totalRR*1000).Round(time.Second), time.Duration(span*1000).Round(time.Second))
	}
	return ""
}
