package strip

import (
	"time"

	"statnet/ecg"
	"statnet/ecg/event"
)

const (
	// marginAfterBeat and marginBeforeBeat exclude the beats that bound a
	// pause, with their T and P waves, from its amplitude.
	marginAfterBeat  = second / 2
	marginBeforeBeat = 3 * second / 10

	length = int64(Length / time.Microsecond)

	// searchStep is the spacing of the windows that clearestWindow compares, in
	// seconds.
	searchStep = 5

	// maxIrregularBonus caps the extra score of an irregular beat. Every beat
	// scores 1 to begin with.
	maxIrregularBonus = 8
)

// IsPause reports whether the interval between two consecutive beats is a
// pause: longer than 3 s, with both beats detected in a good signal. An
// interval longer than [Length] counts as lost signal instead.
func IsPause(b, before ecg.Beat) bool {
	return b.RR > ecg.MaxRR && int64(b.RR) <= Length.Milliseconds() && (b.Flags|before.Flags)&ecg.Quality == 0
}

// outranks reports whether a strip should show p rather than another pause. An
// undisturbed pause outranks a disturbed one, which may be an electrode
// artefact; otherwise the longer wins. A pause without ECG never does.
func (p Pause) outranks(than Pause) bool {
	switch {
	case p.Moves == NoECG || than.Moves == NoECG:
		return p.Moves != NoECG
	case p.Disturbed() != than.Disturbed():
		return than.Disturbed()
	}
	return p.Ms > than.Ms
}

// amplitudeBetween returns the peak-to-peak amplitude between two beats in 0.1
// mV, or [NoECG] if the tape does not hold that time.
func (t *Tape) amplitudeBetween(from, to int64) uint8 {
	i, end, ok := t.sampleAt(from + marginAfterBeat)
	j, _, found := t.sampleAt(to - marginBeforeBeat)
	if !ok || !found || j >= end || j < i { // before: the clock was set back meanwhile
		return NoECG
	}
	low, high := t.samples[i], t.samples[i]
	for _, v := range t.samples[i : j+1] {
		low, high = min(low, v), max(high, v)
	}
	return uint8(min((int(high)-int(low))*Step/100, NoECG-1))
}

// window is the samples [from, to) of a strip and its sample of interest.
type window struct{ from, focus, to int }

// windowAround returns a window that starts lead µs before at, shifted or
// shortened to fit the unbroken stretch. It returns false if the tape has no
// sample at that time.
func (t *Tape) windowAround(at, lead int64) (w window, ok bool) {
	i, end, ok := t.sampleAt(at)
	if !ok {
		return w, false
	}
	begin := 0
	if m := t.lastMark(func(m mark) bool { return m.sample > i || !m.begins }); m >= 0 {
		begin = max(begin, t.marks[m].sample)
	}
	n := int(length * t.rate / (1000 * second))
	from := max(begin, min(i-int(lead*t.rate/(1000*second)), end-n))
	return window{from, i, min(from+n, end)}, true
}

// chooseWindow selects the strip of an epoch: its most urgent event, else the
// given pause, else its clearest window. A dismissed episode comes before unread time.
func (t *Tape) chooseWindow(begin int64, found *event.Epoch, pause Pause, beats []ecg.Beat) window {
	if found != nil {
		if w, ok := t.foundWindow(*found); ok {
			return w
		}
	}
	if pause.Moves != NoECG {
		if w, ok := t.windowAround(begin+int64(pause.End)*1000-int64(pause.Ms)*500, length/2); ok {
			return w
		}
	}
	from, to := t.clearestWindow(begin, beats)
	return window{from, from, to}
}

// clearestWindow returns the window of an epoch with the highest rhythm score
// per unit of total variation. Noise also causes irregular beats, but raises
// the variation. Longer windows are preferred.
func (t *Tape) clearestWindow(begin int64, beats []ecg.Beat) (from, to int) {
	best, moved := int64(0), int64(1)
	for n, m := range t.marks {
		if m.at < begin || m.at >= begin+epochUs || m.sample < 0 || !m.begins && n%searchStep != 0 {
			continue
		}
		end := min(t.stretchEnd(n), m.sample+int(min(length, begin+epochUs-m.at)*t.rate/(1000*second)))
		if end <= m.sample {
			continue
		}
		shown := int64(end - m.sample)
		worth, moves := rhythmScore(beats, m.at, m.at+shown*1000*second/t.rate)*shown, t.totalVariation(m.sample, end)
		if from == to || worth*moved > best*moves {
			best, moved, from, to = worth, moves, m.sample, end
		}
	}
	return from, to
}

// rhythmScore scores the beats in [from, to) that follow another good beat.
// Each scores 1, plus 1 for each sixteenth by which its interval differs from
// the previous one.
func rhythmScore(beats []ecg.Beat, from, to int64) (n int64) {
	for i := 1; i < len(beats); i++ {
		b, before := beats[i], beats[i-1]
		if before.At < from || b.At >= to || before.RR == 0 || (b.Flags|before.Flags)&(ecg.Quality|ecg.First) != 0 {
			continue
		}
		d := int64(b.RR) - int64(before.RR)
		n += 1 + min(16*max(d, -d)/int64(before.RR), maxIrregularBonus)
	}
	return n
}

// totalVariation returns 1 plus the sum of the absolute differences between
// consecutive samples.
func (t *Tape) totalVariation(from, to int) int64 {
	sum, before := int64(1), t.samples[from]
	for _, v := range t.samples[from:to] {
		sum += max(int64(v)-int64(before), int64(before)-int64(v))
		before = v
	}
	return sum
}
