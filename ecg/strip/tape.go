package strip

import (
	"crypto/sha256"
	"math"
	"slices"

	"statnet/ecg"
	"statnet/ecg/event"
)

const (
	second  = int64(1_000_000)
	epochUs = epochMs * 1000

	// held is how many seconds of ECG a tape holds: an epoch, half a strip on both sides, and
	// a quarter of a minute that goes at a time.
	held    = 6 * 60
	dropped = 15

	// settled is how long after an epoch's end its heartbeats are known.
	settled = 15 * second
)

// Trace is what the ECG of an epoch leaves behind.
type Trace struct {
	Epoch int64
	Notes Notes  // without Events: the store summarises Found when it closes the epoch
	Strip []byte // encoded; nil if none is kept

	Found *event.Epoch // nil if the ECG was not analysed
	Since int64        // when the tape got its very first sample; see [Resume]
}

// Tape holds the last minutes of a patient's ECG and heartbeats, and leaves a Trace of each
// epoch with heartbeats or findings. One goroutine may use it.
//
//	mark────mark────mark─┄ break ┄─mark────mark──▶   a mark a second: no patch keeps its rate
type Tape struct {
	// Findings, if set before the first sample, returns what an analysis of the same samples found
	// in the epochs that ended until then, ascending and each once.
	Findings func(until int64) []event.Epoch

	rate  int64 // of what is held, thousandths of a hertz
	every int64 // so many samples of the patch make one

	sum, n  int64   // of those that make the next sample
	samples []int16 // steps
	marks   []mark
	broken  bool // the next sample begins a stretch

	since  int64 // time of the first sample
	epoch  int64 // the next to leave a trace for its heartbeats; 0: no heartbeat is held
	beats  []ecg.Beat
	traces []Trace
}

// mark says when a sample was taken.
type mark struct {
	sample int // below 0: it is no longer held
	at     int64
	begins bool // a stretch: the samples just before it are missing
}

// NewTape returns a tape for a patch of 100 Hz or more.
func NewTape(rateMilliHz int64) *Tape {
	every := max(1, rateMilliHz/(maxRate/2))
	rate := rateMilliHz / every
	return &Tape{rate: rate, every: every, broken: true, samples: make([]int16, 0, held*rate/1000+1)}
}

// Put takes the next sample.
func (t *Tape) Put(at int64, microvolts int32) {
	if t.since == 0 {
		t.since = at
	}
	t.sum += int64(microvolts)
	if t.n++; t.n < t.every {
		return
	}
	steps := round(t.sum, t.every*Step)
	t.sum, t.n = 0, 0
	if t.broken || int64(len(t.samples)-t.marks[len(t.marks)-1].sample)*1000 >= t.rate {
		t.forget()
		t.marks = append(t.marks, mark{len(t.samples), at, t.broken})
		t.broken = false
		t.cut(at - settled)
	}
	t.samples = append(t.samples, int16(min(max(steps, math.MinInt16), math.MaxInt16)))
}

func round(x, by int64) int64 {
	if x += by / 2; x < 0 {
		x -= by - 1
	}
	return x / by
}

// Break says that samples are missing before the next one.
func (t *Tape) Break() { t.broken, t.sum, t.n = true, 0, 0 }

// Beat takes the next heartbeat.
func (t *Tape) Beat(b ecg.Beat) {
	if t.epoch == 0 {
		t.epoch = b.At / epochUs
	}
	t.beats = append(t.beats, b)
}

// Take returns the traces of all epochs that have ended until then: no earlier heartbeat will
// follow.
func (t *Tape) Take(until int64) []Trace {
	t.cut(until)
	out := t.traces
	t.traces = nil
	return out
}

// forget drops the oldest samples in time for the next second.
func (t *Tape) forget() {
	if int64(len(t.samples)+1)*1000 < (held-1)*t.rate {
		return
	}
	n := int(dropped * t.rate / 1000)
	t.samples = t.samples[:copy(t.samples, t.samples[n:])]
	for i := range t.marks {
		t.marks[i].sample -= n
	}
	t.marks = slices.Delete(t.marks, 0, t.last(func(m mark) bool { return m.sample > 0 }))
}

// cut leaves a trace of each epoch that ended until then.
func (t *Tape) cut(until int64) {
	var found []event.Epoch
	if t.Findings != nil {
		found = t.Findings(until)
	}
	for t.epoch != 0 && (t.epoch+1)*epochUs <= until {
		found = t.cutBeatless(found, t.epoch)
		begin := t.epoch * epochUs
		n := 0
		for n < len(t.beats) && t.beats[n].At < begin+epochUs {
			n++
		}
		if len(found) > 0 && found[0].Number == t.epoch {
			t.traces, found = append(t.traces, t.trace(begin, t.beats[:n], &found[0])), found[1:]
		} else if n > 0 && t.beats[n-1].At >= begin {
			t.traces = append(t.traces, t.trace(begin, t.beats[:n], nil))
		}
		if t.epoch++; n == len(t.beats) {
			t.epoch = 0
		}
		t.beats = slices.Delete(t.beats, 0, max(n-1, 0)) // a pause may follow the last one
	}
	t.cutBeatless(found, math.MaxInt64)
}

// cutBeatless leaves a trace of each analysed epoch before the given one, and returns the others.
func (t *Tape) cutBeatless(found []event.Epoch, before int64) []event.Epoch {
	for ; len(found) > 0 && found[0].Number < before; found = found[1:] {
		t.traces = append(t.traces, t.trace(found[0].Number*epochUs, nil, &found[0]))
	}
	return found
}

// trace is what is left of the epoch that begins then. beats are its own, and the one before.
func (t *Tape) trace(begin int64, beats []ecg.Beat, found *event.Epoch) Trace {
	out := Trace{Epoch: begin / epochUs, Found: found, Since: t.since}
	shown := Pause{Moves: NoECG}
	for i := 1; i < len(beats); i++ {
		if b := beats[i]; b.At >= begin && IsPause(b, beats[i-1]) {
			p := Pause{uint32((b.At - begin) / 1000), uint16(b.RR), t.moves(b.At-int64(b.RR)*1000, b.At)}
			out.Notes.Pauses = append(out.Notes.Pauses, p)
			if p.tellsMore(shown) {
				shown = p
			}
		}
	}
	if w := t.choose(begin, found, shown, beats); w.from < w.to {
		out.Strip = t.encode(w)
		out.Notes.Strip = sha256.Sum256(out.Strip)
	}
	return out
}

// encode packs a window into at most MaxKept bytes, shortening it towards its focus if need be.
func (t *Tape) encode(w window) []byte {
	for {
		if b := t.strip(w.from, w.to).Encode(); len(b) <= MaxKept {
			return b
		}
		w.from, w.to = w.from+(w.focus-w.from)/8, w.to-(w.to-w.focus)/8
	}
}

func (t *Tape) strip(from, to int) Strip {
	s := Strip{From: t.time(from), RateMilliHz: t.rate}
	for _, v := range t.samples[from:to] {
		s.Microvolts = append(s.Microvolts, int32(v)*Step)
	}
	return s
}

// last is the newest mark that is not behind something; -1 for none.
func (t *Tape) last(behind func(mark) bool) int {
	i := len(t.marks) - 1
	for i >= 0 && behind(t.marks[i]) {
		i--
	}
	return i
}

// time says when a sample was taken.
func (t *Tape) time(sample int) int64 {
	m := t.marks[t.last(func(m mark) bool { return m.sample > sample })]
	return m.at + int64(sample-m.sample)*1000*second/t.rate
}

// find is the sample that was taken at a time, with the end of its stretch; ok is false if none was.
func (t *Tape) find(at int64) (sample, end int, ok bool) {
	i := t.last(func(m mark) bool { return m.at > at })
	if i < 0 {
		return 0, 0, false
	}
	sample = t.marks[i].sample + int(min((at-t.marks[i].at)*t.rate/(1000*second), 1<<30)) // of 32 bits, too
	end = t.end(i)
	return sample, end, sample >= 0 && sample < end
}

// end is where the stretch of a mark ends.
func (t *Tape) end(i int) int {
	for _, m := range t.marks[i+1:] {
		if m.begins {
			return m.sample
		}
	}
	return len(t.samples)
}
