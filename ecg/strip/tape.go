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

	// bufferSeconds is the capacity of a tape: an epoch, half a strip on each
	// side, and the dropSeconds that are discarded at a time.
	bufferSeconds = 6 * 60
	dropSeconds   = 15

	// settleDelay is the time after an epoch's end by which all its beats have
	// been reported. It must be at least measure.After, or the findings that a
	// tape gets would depend on how the samples are divided into blocks.
	settleDelay = 15 * second
)

// Trace is the part of an epoch's ECG that is stored.
type Trace struct {
	Epoch int64
	Notes Notes  // without Events: the store summarises Found when it closes the epoch
	Strip []byte // encoded; nil if none is kept

	Found *event.Epoch // nil if the rhythm was not analysed
	Since int64        // when this run of the source got its first sample, or beat if it has no ECG; see [Resume]
}

// Tape buffers the last minutes of a patient's ECG and beats, and produces a
// [Trace] for each epoch with beats or findings. It is not safe for concurrent
// use.
//
//	mark────mark────mark─┄ break ┄─mark────mark──▶   a mark a second: no patch keeps its rate
type Tape struct {
	// Findings, if set before the first sample, returns the rhythm analysis of
	// the epochs that ended by until, in ascending order and each once.
	Findings func(until int64) []event.Epoch

	rate       int64 // of what is held, thousandths of a hertz
	decimation int64 // input samples averaged into one

	sum, n  int64   // of those that make the next sample
	samples []int16 // steps
	marks   []mark
	broken  bool // the next sample begins a stretch

	since  int64 // time of the first sample
	epoch  int64 // the next epoch with beats to trace; 0 if no beat is buffered
	beats  []ecg.Beat
	traces []Trace
}

// mark records the time of a sample.
type mark struct {
	sample int // below 0: it is no longer held
	at     int64
	begins bool // a stretch: the samples just before it are missing
}

// NewTape returns a tape for a patch of 100 Hz or more.
func NewTape(rateMilliHz int64) *Tape {
	every := max(1, rateMilliHz/(maxRate/2))
	rate := rateMilliHz / every
	return &Tape{rate: rate, decimation: every, broken: true, samples: make([]int16, 0, bufferSeconds*rate/1000+1)}
}

// PutAll takes the next samples.
func (t *Tape) PutAll(at []int64, microvolts []int32) {
	for i, uv := range microvolts {
		t.Put(at[i], uv)
	}
}

// Put takes the next sample.
func (t *Tape) Put(at int64, microvolts int32) {
	if t.since == 0 {
		t.since = at
	}
	t.sum += int64(microvolts)
	if t.n++; t.n < t.decimation {
		return
	}
	steps := round(t.sum, t.decimation*Step)
	t.sum, t.n = 0, 0
	if t.broken || int64(len(t.samples)-t.marks[len(t.marks)-1].sample)*1000 >= t.rate {
		t.dropOldest()
		t.marks = append(t.marks, mark{len(t.samples), at, t.broken})
		t.broken = false
		t.traceEpochs(at - settleDelay)
	}
	t.samples = append(t.samples, int16(min(max(steps, math.MinInt16), math.MaxInt16)))
}

func round(x, by int64) int64 {
	if x += by / 2; x < 0 {
		x -= by - 1
	}
	return x / by
}

// Break records that samples are missing before the next one.
func (t *Tape) Break() { t.broken, t.sum, t.n = true, 0, 0 }

// Beat takes the next heartbeat.
func (t *Tape) Beat(b ecg.Beat) {
	if t.epoch == 0 {
		t.epoch = b.At / epochUs
	}
	t.beats = append(t.beats, b)
}

// Take returns and removes the traces of all epochs that ended by until. The
// caller must not add an earlier beat afterwards.
func (t *Tape) Take(until int64) []Trace {
	t.traceEpochs(until)
	out := t.traces
	t.traces = nil
	return out
}

// dropOldest discards the oldest samples if the next second would not fit.
func (t *Tape) dropOldest() {
	if int64(len(t.samples)+1)*1000 < (bufferSeconds-1)*t.rate {
		return
	}
	n := int(dropSeconds * t.rate / 1000)
	t.samples = t.samples[:copy(t.samples, t.samples[n:])]
	for i := range t.marks {
		t.marks[i].sample -= n
	}
	t.marks = slices.Delete(t.marks, 0, t.lastMark(func(m mark) bool { return m.sample > 0 }))
}

// traceEpochs appends a trace for each epoch that ended by until.
func (t *Tape) traceEpochs(until int64) {
	var found []event.Epoch
	if t.Findings != nil {
		found = t.Findings(until)
	}
	for t.epoch != 0 && (t.epoch+1)*epochUs <= until {
		found = t.traceBeatless(found, t.epoch)
		begin := t.epoch * epochUs
		n := 0
		for n < len(t.beats) && t.beats[n].At < begin+epochUs {
			n++
		}
		if len(found) > 0 && found[0].Number == t.epoch {
			t.traces, found = append(t.traces, t.traceEpoch(begin, t.beats[:n], &found[0])), found[1:]
		} else if n > 0 && t.beats[n-1].At >= begin {
			t.traces = append(t.traces, t.traceEpoch(begin, t.beats[:n], nil))
		}
		if t.epoch++; n == len(t.beats) {
			t.epoch = 0
		}
		t.beats = slices.Delete(t.beats, 0, max(n-1, 0)) // a pause may follow the last one
	}
	t.traceBeatless(found, math.MaxInt64)
}

// traceBeatless appends a trace for each analysed epoch before the given one,
// and returns the remaining epochs.
func (t *Tape) traceBeatless(found []event.Epoch, before int64) []event.Epoch {
	for ; len(found) > 0 && found[0].Number < before; found = found[1:] {
		t.traces = append(t.traces, t.traceEpoch(found[0].Number*epochUs, nil, &found[0]))
	}
	return found
}

// traceEpoch returns the trace of the epoch that starts at begin. beats holds
// the epoch's beats and the one before them.
func (t *Tape) traceEpoch(begin int64, beats []ecg.Beat, found *event.Epoch) Trace {
	out := Trace{Epoch: begin / epochUs, Found: found, Since: t.since}
	shown := Pause{Moves: NoECG}
	for i := 1; i < len(beats) && len(out.Notes.Pauses) < maxPauses; i++ {
		if b := beats[i]; b.At >= begin && IsPause(b, beats[i-1]) {
			p := Pause{uint32((b.At - begin) / 1000), uint16(b.RR), t.amplitudeBetween(b.At-int64(b.RR)*1000, b.At)}
			out.Notes.Pauses = append(out.Notes.Pauses, p)
			if p.outranks(shown) {
				shown = p
			}
		}
	}
	if w := t.chooseWindow(begin, found, shown, beats); w.from < w.to {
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
	s := Strip{From: t.sampleTime(from), RateMilliHz: t.rate}
	for _, v := range t.samples[from:to] {
		s.Microvolts = append(s.Microvolts, int32(v)*Step)
	}
	return s
}

// lastMark returns the index of the newest mark for which behind is false, or
// -1.
func (t *Tape) lastMark(behind func(mark) bool) int {
	i := len(t.marks) - 1
	for i >= 0 && behind(t.marks[i]) {
		i--
	}
	return i
}

// sampleTime returns the time of a sample.
func (t *Tape) sampleTime(sample int) int64 {
	m := t.marks[t.lastMark(func(m mark) bool { return m.sample > sample })]
	return m.at + int64(sample-m.sample)*1000*second/t.rate
}

// sampleAt returns the sample taken at a time and the end of its stretch. It
// returns false if the tape holds no such sample.
func (t *Tape) sampleAt(at int64) (sample, end int, ok bool) {
	i := t.lastMark(func(m mark) bool { return m.at > at })
	if i < 0 {
		return 0, 0, false
	}
	sample = t.marks[i].sample + int(min((at-t.marks[i].at)*t.rate/(1000*second), 1<<30)) // of 32 bits, too
	end = t.stretchEnd(i)
	return sample, end, sample >= 0 && sample < end
}

// stretchEnd returns the end of the stretch that contains mark i.
func (t *Tape) stretchEnd(i int) int {
	for _, m := range t.marks[i+1:] {
		if m.begins {
			return m.sample
		}
	}
	return len(t.samples)
}
