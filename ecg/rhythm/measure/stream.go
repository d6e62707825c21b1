// Package measure turns an ECG and its detected beats into the features that package rhythm
// classifies. It uses integers only, and nothing in it is fitted.
//
//	samples ▸ resampler ▸ six minutes at 125 Hz ─┬─▶ beats ▸ clusters ▸ dominant beat ▸ features of each beat
//	beats ───────────────────────────────────────┘                                    ▸ features of each second
package measure

import (
	"cmp"
	"math"
	"slices"

	"statnet/ecg"
)

// A Window is an epoch with context on both sides. The lengths are in seconds.
const (
	Before  = 45
	Epoch   = 300
	After   = 15
	Seconds = Before + Epoch + After
)

const (
	second    = int64(1_000_000)
	samples   = Seconds * Hz
	missing   = math.MinInt16
	maxChange = math.MaxInt16
	maxBeats  = Seconds * 6 // more than the detector's refractory period allows
	maxTime   = 1 << 60

	jitter         = 50_000 // µs, by which an estimated clock may be corrected
	minRateMilliHz = 50_000
	longestStep    = jitter + 2000*second/minRateMilliHz // of any [Stream], µs
)

// buffer holds the signal of one window. It stores differences, so that 16 bits suffice whatever the
// electrodes' offset is.
type buffer struct {
	first   int64 // grid sample of changes[0]
	changes [samples]int16
	hum     [Seconds]int32 // sum of the magnitudes of what the low-pass removed, µV
	flat    [Seconds]bool
	sharp   sharpness
}

func (b *buffer) set(sample int64, change int16, removed, sharp int32, flat bool) {
	if uint64(sample-b.first) >= samples {
		return
	}
	i := uint32(sample - b.first)
	b.changes[i] = change
	b.hum[i/Hz] += min(removed, 1<<20)
	if flat {
		b.flat[i/Hz] = true
	}
	b.sharp[i/sharpSamples] = max(b.sharp[i/sharpSamples], int16(min(sharp, math.MaxInt16)))
}

// moveTo makes the buffer that of another epoch, and keeps what both have in common.
func (b *buffer) moveTo(epoch int64) {
	first, kept := (epoch*Epoch-Before)*Hz, 0
	if first == b.first+Epoch*Hz {
		kept = copy(b.hum[:], b.hum[Epoch:])
		copy(b.flat[:], b.flat[Epoch:])
		copy(b.sharp[:], b.sharp[Epoch*Hz/sharpSamples:])
		copy(b.changes[:], b.changes[Epoch*Hz:])
	}
	b.first = first
	clear(b.hum[kept:])
	clear(b.flat[kept:])
	clear(b.sharp[kept*Hz/sharpSamples:])
	for i := kept * Hz; i < samples; i++ {
		b.changes[i] = missing
	}
}

// Stream cuts one patient's ECG into windows. One goroutine may use it.
type Stream struct {
	Dominant Template // carried from window to window

	emit    func(*Window)
	maxStep int64 // a longer time between two samples is a gap, µs
	last    int64 // time of the last sample
	in      resampler
	signal  buffer
	beats   []ecg.Beat

	epoch   int64   // the one that signal holds
	sampled [2]bool // it, and the next one, have a sample

	notedUntil int64 // an earlier sample changes neither
}

// NewStream returns a stream that calls emit with the window of each epoch that has a sample.
func NewStream(rateMilliHz int64, emit func(*Window)) *Stream {
	return &Stream{emit: emit, maxStep: jitter + 2000*second/max(rateMilliHz, minRateMilliHz), last: -maxTime, notedUntil: -maxTime, epoch: -maxTime / (Epoch * second)}
}

// Put takes the next sample. It drops one that is not later than the last, as after a clock was set back.
func (s *Stream) Put(at int64, microvolts int32) { s.PutAll([]int64{at}, []int32{microvolts}) }

// PutAll takes the next samples, as Put would one by one.
func (s *Stream) PutAll(at []int64, microvolts []int32) {
	for len(at) > 0 {
		n := s.putSome(at, microvolts)
		at, microvolts = at[n:], microvolts[n:]
	}
}

// putSome takes one or more samples, and returns how many.
func (s *Stream) putSome(at []int64, microvolts []int32) (n int) {
	if at[0] <= s.last || at[0] > maxTime {
		return 1
	}
	if at[0] >= s.notedUntil {
		s.noteTime(at[0])
	}
	if n = 1; s.in.running && at[0]-s.last <= s.maxStep {
		n = s.in.put(at[:s.unbroken(at)], microvolts, &s.signal)
	} else {
		s.in.start(at[0], clip(microvolts[0]))
	}
	s.last = at[n-1]
	return n
}

// unbroken returns how many samples, the first included, follow each other without a gap, a step
// back or the need for noteTime.
func (s *Stream) unbroken(at []int64) int {
	until, maxStep := min(s.notedUntil, maxTime), s.maxStep
	for n := 1; n < len(at); n++ {
		if at[n] >= until || at[n] <= at[n-1] || at[n]-at[n-1] > maxStep {
			return n
		}
	}
	return len(at)
}

// noteTime emits the epochs that a sample completes, and records the one in which it lies.
func (s *Stream) noteTime(at int64) {
	if at >= s.end()+After*second {
		s.Flush(at - After*second)
		if at >= s.end()+After*second {
			s.moveTo(floorDiv(at, Epoch*second))
		}
	}
	if at >= s.end() {
		s.sampled[1], s.notedUntil = true, s.end()+After*second
	} else if at >= s.end()-Epoch*second {
		s.sampled[0], s.notedUntil = true, s.end()
	}
}

// Break says that samples are missing before the next one.
func (s *Stream) Break() { s.in.running = false }

// Beat takes the next beat. It drops one that is not later than the last. It times a wide beat by its
// larger wave, because a move can take a short ventricular run under 100/min.
func (s *Stream) Beat(b ecg.Beat) {
	b.At -= int64(b.MovedMS) * 1000
	if n := len(s.beats); n < maxBeats && b.At <= s.last+second && (n == 0 || b.At > s.beats[n-1].At) {
		s.beats = append(s.beats, b)
	}
}

// Flush emits the epochs that have ended until then, even if less than After has been seen beyond them.
func (s *Stream) Flush(until int64) {
	for (s.sampled[0] || s.sampled[1]) && s.end() <= until {
		if s.sampled[0] {
			s.emit(newWindow(s.epoch, &s.signal, s.beats, &s.Dominant))
		}
		s.sampled = [2]bool{s.sampled[1]}
		s.moveTo(s.epoch + 1)
	}
}

func (s *Stream) end() int64 { return (s.epoch + 1) * Epoch * second }

func (s *Stream) moveTo(epoch int64) {
	s.epoch, s.notedUntil = epoch, -maxTime
	s.signal.moveTo(epoch)
	old, _ := slices.BinarySearchFunc(s.beats, s.signal.first*Step, func(b ecg.Beat, at int64) int { return cmp.Compare(b.At, at) })
	s.beats = slices.Delete(s.beats, 0, old)
}
