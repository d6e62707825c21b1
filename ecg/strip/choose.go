package strip

import (
	"time"

	"statnet/ecg"
	"statnet/ecg/event"
)

const (
	// afterBeat and beforeBeat leave the heartbeats at both ends, with their T and P waves, out of
	// what a pause moves by.
	afterBeat  = second / 2
	beforeBeat = 3 * second / 10

	length = int64(Length / time.Microsecond)

	// apart are the places of which the clearest is taken, seconds.
	apart = 5

	// irregular is what a heartbeat may be worth that comes out of turn; a regular one is worth 1.
	irregular = 8
)

// IsPause reports whether the heart paused between two neighbours: for more than 3 s, and both
// were found in a good signal. Nobody's heart pauses for longer than a strip.
func IsPause(b, before ecg.Beat) bool {
	return b.RR > ecg.MaxRR && int64(b.RR) <= Length.Milliseconds() && (b.Flags|before.Flags)&ecg.Quality == 0
}

// tellsMore reports whether a strip shows p rather than another pause: the longest one that the
// heart made, and only without any one that an electrode did.
func (p Pause) tellsMore(than Pause) bool {
	switch {
	case p.Moves == NoECG || than.Moves == NoECG:
		return p.Moves != NoECG
	case p.Disturbed() != than.Disturbed():
		return than.Disturbed()
	}
	return p.Ms > than.Ms
}

// moves is by how much the ECG moves between two heartbeats, 0.1 mV.
func (t *Tape) moves(from, to int64) uint8 {
	i, end, ok := t.find(from + afterBeat)
	j, _, found := t.find(to - beforeBeat)
	if !ok || !found || j >= end || j < i { // before: the clock was set back meanwhile
		return NoECG
	}
	low, high := t.samples[i], t.samples[i]
	for _, v := range t.samples[i : j+1] {
		low, high = min(low, v), max(high, v)
	}
	return uint8(min((int(high)-int(low))*Step/100, NoECG-1))
}

// window is the samples [from, to) of a strip, and the one that it is about.
type window struct{ from, focus, to int }

// around returns a strip that begins lead µs before a moment, as far as the moment's stretch allows.
// ok is false if no sample was taken then.
func (t *Tape) around(at, lead int64) (w window, ok bool) {
	i, end, ok := t.find(at)
	if !ok {
		return w, false
	}
	begin := 0
	if m := t.last(func(m mark) bool { return m.sample > i || !m.begins }); m >= 0 {
		begin = max(begin, t.marks[m].sample)
	}
	n := int(length * t.rate / (1000 * second))
	from := max(begin, min(i-int(lead*t.rate/(1000*second)), end-n))
	return window{from, i, min(from+n, end)}, true
}

// choose returns the strip of an epoch: that of its most urgent event, else that of the given
// pause, else the clearest one.
func (t *Tape) choose(begin int64, found *event.Epoch, pause Pause, beats []ecg.Beat) window {
	if found != nil {
		if e, ok := Focus(Summarise(*found).Events); ok {
			if w, ok := t.show(e); ok {
				return w
			}
		}
	}
	if pause.Moves != NoECG {
		if w, ok := t.around(begin+int64(pause.End)*1000-int64(pause.Ms)*500, length/2); ok {
			return w
		}
	}
	from, to := t.clearest(begin, beats)
	return window{from, from, to}
}

// clearest is the strip of an epoch with the most irregular heartbeats for each unit by which the
// signal moves: noise makes irregular ones, too, but moves more. A longer one is better.
func (t *Tape) clearest(begin int64, beats []ecg.Beat) (from, to int) {
	best, moved := int64(0), int64(1)
	for n, m := range t.marks {
		if m.at < begin || m.at >= begin+epochUs || m.sample < 0 || !m.begins && n%apart != 0 {
			continue
		}
		end := min(t.end(n), m.sample+int(min(length, begin+epochUs-m.at)*t.rate/(1000*second)))
		if end <= m.sample {
			continue
		}
		shown := int64(end - m.sample)
		worth, moves := worth(beats, m.at, m.at+shown*1000*second/t.rate)*shown, t.travel(m.sample, end)
		if from == to || worth*moved > best*moves {
			best, moved, from, to = worth, moves, m.sample, end
		}
	}
	return from, to
}

// worth counts the heartbeats of a time that follow another, and those out of turn more than once:
// by how many sixteenths the interval differs from the one before.
func worth(beats []ecg.Beat, from, to int64) (n int64) {
	for i := 1; i < len(beats); i++ {
		b, before := beats[i], beats[i-1]
		if before.At < from || b.At >= to || before.RR == 0 || (b.Flags|before.Flags)&(ecg.Quality|ecg.First) != 0 {
			continue
		}
		d := int64(b.RR) - int64(before.RR)
		n += 1 + min(16*max(d, -d)/int64(before.RR), irregular)
	}
	return n
}

// travel adds up how far the signal goes, up and down.
func (t *Tape) travel(from, to int) int64 {
	sum, before := int64(1), t.samples[from]
	for _, v := range t.samples[from:to] {
		sum += max(int64(v)-int64(before), int64(before)-int64(v))
		before = v
	}
	return sum
}
