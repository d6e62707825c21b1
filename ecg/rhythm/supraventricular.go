package rhythm

import (
	"slices"

	"statnet/ecg/event"
	"statnet/ecg/rhythm/measure"
)

// Changes of a P wave, in per cent of the scatter of the sinus beats' P waves.
const pTouched, pChanged, pForeign = 125, 175, 250

const (
	fastBelow = 60_000 / event.VentricularFrom // ms
	runBridge = 5 * secondUs                   // the longest time without a conducted beat within a tachycardia
)

// conducted is a beat of the dominant shape that follows another one.
type conducted struct {
	at                          int64
	earlier, previous, rr, next int32 // successive intervals, ms; rr ends at the beat
	p                           measure.PWave
	clean                       bool // it is unlikely to be noise, so it may begin a run
}

// sinusTracker follows the sinus rhythm beat by beat, and recognises the beats that interrupt it.
// It is a plain value, so that a copy continues in the next window.
type sinusTracker struct {
	intervals [7]int32 // the last normal ones, the newest first
	known     int
	pWave     measure.UsualPWave

	early   bool // the last beat was
	skipped int  // intervals in a row that were not learnt because they followed an early beat
	run     run
}

// run is a row of supraventricular beats.
type run struct {
	from, to int64
	beats    int
	rr       int32 // the last interval
	ms       int64 // the sum of the intervals after the first beat
}

func (r run) isTachycardia() bool {
	return r.beats >= minRunBeats && r.ms <= int64(r.beats-1)*fastBelow
}

// rate returns the mean rate, 1/min.
func (r run) rate() int { return int((60_000*int64(r.beats-1) + r.ms/2) / max(r.ms, 1)) }

// findSupraventricular reports supraventricular tachycardia, and returns the times of the epoch's supraventricular beats.
func (a *analysis) findSupraventricular() (times []int64) {
	var beats []int
	for i := range a.Beats {
		if a.isQRS(&a.Beats[i]) {
			beats = append(beats, i)
		}
	}
	var runs []run
	s := a.before.sinus
	for k := 3; k < len(beats)-1; k++ {
		b, before := &a.Beats[beats[k]], s.run
		c, ok := a.conductedBeat([5]int(beats[k-3:]))
		if b.At-s.run.to > runBridge || !ok && !s.run.isTachycardia() {
			s.run = run{}
		}
		if ok && s.put(&c) && b.Position >= epochFrom && b.Position < epochTo {
			times = append(times, b.At)
		}
		if s.run.from != before.from {
			runs = appendSalvo(runs, before)
		}
		if b.Position < nextWindow {
			a.after.sinus = s
		}
	}
	if r := &a.after.sinus.run; r.isTachycardia() { // the next epoch's piece has its own rate
		r.beats, r.ms = minRunBeats, r.ms*(minRunBeats-1)/int64(r.beats-1)
	}
	for _, r := range appendSalvo(runs, s.run) {
		a.reportRun(r)
	}
	return times
}

// reportRun reports a run that is a tachycardia, unless it is only the first or last seconds of AF.
func (a *analysis) reportRun(r run) {
	s := span{From: a.position(r.from), To: a.position(r.to)}
	if r.isTachycardia() && (s.Len() > rateBridge*hz || !a.touchesAF(span{From: s.From - 2*hz, To: s.To + 2*hz})) {
		a.report(event.SupraventricularTachycardia, s, r.rate())
	}
}

func (a *analysis) touchesAF(s span) bool {
	return slices.ContainsFunc(a.atrial, func(af span) bool { return intersect(af, s).Len() > 0 })
}

// conductedBeat describes the fourth of five successive beats. It returns false if that beat cannot be judged.
func (a *analysis) conductedBeat(row [5]int) (c conducted, ok bool) {
	dominant := func(i int) bool { return a.Beat[i] <= beatFrom && a.Beats[i].Like >= measure.Unit*8/10 }
	b := &a.Beats[row[3]]
	s := span{From: a.Beats[row[2]].Position, To: b.Position}
	if b.First || !dominant(row[2]) || !dominant(row[3]) || count(s, a.unreadable) > 0 || a.touchesAF(s) {
		return c, false
	}
	rr := func(k int) int32 { return int32((a.Beats[row[k]].At - a.Beats[row[k-1]].At) / 1000) }
	c = conducted{at: b.At, earlier: rr(1), previous: rr(2), rr: rr(3), next: rr(4), p: a.PWaveOf(b)}
	interposed := 10*(c.rr+c.next) < 12*c.previous // a false detection does not reset the sinus node
	c.clean = a.Artefact[b.Position/hz] < 0 && (!interposed || b.Like >= measure.Unit*9/10)
	return c, true
}

// appendSalvo appends a run of two or more beats. A tachycardia includes those that are only a beat or two away.
func appendSalvo(runs []run, r run) []run {
	const maxBreak = 3 * fastBelow * 1000 // µs
	switch n := len(runs); {
	case r.beats < 2:
	case n > 0 && r.from-runs[n-1].to <= maxBreak && (r.isTachycardia() || runs[n-1].isTachycardia()):
		last := &runs[n-1]
		last.to, last.beats, last.ms = r.to, last.beats+r.beats-1, last.ms+r.ms
	default:
		runs = append(runs, r)
	}
	return runs
}

// put takes the next beat and reports whether it is supraventricular.
func (s *sinusTracker) put(c *conducted) bool {
	const minKnown = 4
	expected := max(c.previous, c.earlier) // a tachycardia may warm up over two beats
	normal, jitter := s.normal()
	if s.known >= minKnown {
		expected = min(expected, normal)
	}
	early := 100*c.rr < 88*expected
	switch change := s.pWave.Change(&c.p); {
	case s.run.beats > 0 && s.run.continuesWith(c, normal, change):
		s.run.ms += int64(c.rr)
	case s.run.beats == 0 && s.known >= minKnown && early && c.isEctopic(expected, jitter, change):
		s.run.from = c.at
	default:
		s.run = run{}
		s.learn(c, early)
		return false
	}
	s.run.to, s.run.rr, s.run.beats, s.early = c.at, c.rr, s.run.beats+1, true
	return true
}

// isEctopic reports whether an early beat comes from outside the sinus node. Sinus arrhythmia and the end of an
// AV block shorten intervals, too, but they keep the P wave, and no pause follows them.
func (c *conducted) isEctopic(expected, jitter, change int32) bool {
	ahead := expected - c.rr
	single := 10*c.rr < 9*c.previous && 100*c.next > 115*c.rr
	switch {
	case !c.clean || ahead <= 2*jitter:
		return false
	case single && change > pChanged:
		return true
	case single && 100*ahead > 15*expected && 4*c.next > 5*c.rr && c.next >= expected && (ahead > 4*jitter || 10*ahead > 3*expected):
		return true // the timing suffices where noise hides the P waves
	}
	return 5*ahead > expected && (change > pForeign || change > pTouched && c.rr < measure.PVisibleFrom)
}

// continuesWith reports whether a beat belongs to the run. A run ends when its rate is nearly normal, or falls abruptly.
// One that is no tachycardia soon becomes the normal rhythm, because a change of posture can alter rate and P wave for good.
func (r run) continuesWith(c *conducted, normal, change int32) bool {
	const maxSlowBeats = 8
	switch {
	case 10*c.rr >= 8*normal:
		return false
	case r.isTachycardia():
		falters := 3*c.rr < 2*normal && c.next < min(fastBelow, c.rr*9/10)
		return c.rr < fastBelow && 4*min(c.rr, c.next) < 5*r.rr || change > pChanged && (c.rr < measure.PVisibleFrom || falters)
	case r.beats >= maxSlowBeats || 4*c.rr >= 5*r.rr && 10*c.rr >= 7*normal:
		return false
	}
	return change > pChanged || change > pTouched && c.rr < measure.PVisibleFrom
}

// learn takes a beat that is not supraventricular. The pause after an early beat is no normal interval, unless
// there are no others, as in bigeminy.
func (s *sinusTracker) learn(c *conducted, early bool) {
	const maxSkipped = 4
	pause := s.early
	if s.early = early; early {
		return
	}
	s.pWave.Add(&c.p)
	if !pause {
		s.skipped = 0
	} else if s.skipped < maxSkipped {
		s.skipped++
		return
	}
	copy(s.intervals[1:], s.intervals[:])
	s.intervals[0], s.known = c.rr, min(s.known+1, len(s.intervals))
}

// normal returns the median of the normal intervals, and that of their changes from beat to beat.
func (s *sinusTracker) normal() (rr, jitter int32) {
	sorted := s.intervals
	var changes [len(sorted)]int32
	for i := 1; i < s.known; i++ {
		changes[i] = max(sorted[i]-sorted[i-1], sorted[i-1]-sorted[i])
	}
	return measure.Median(sorted[:s.known]), measure.Median(changes[:s.known])
}
