package rhythm

import (
	"statnet/ecg/event"
	"statnet/ecg/rhythm/measure"
)

// A short run is judged as a whole, against the beats before it, where its beats score too low one by one or
// the detector lost them. Movement imitates such a run, so the signal must be clean.
const (
	cleanBelow  = -2 * one // artefact score
	contextLen  = 8        // beats before a run
	slowestRun  = 60 * hz / event.VentricularFrom
	maxRunBeats = 30 // the rhythm classifier judges longer ones
)

// salvo holds the ascending positions of consecutive beats.
type salvo []int

func (r salvo) span() span { return span{From: r[0], To: r[len(r)-1]} }

// interval returns the mean one, in samples.
func (r salvo) interval() int { return r.span().Len() / (len(r) - 1) }

// isSteadyTachycardia reports whether there are enough beats, fast enough, and no interval suggests a lost or an extra one.
func (r salvo) isSteadyTachycardia() bool {
	if len(r) < minRunBeats || r.span().Len() > (len(r)-1)*slowestRun {
		return false
	}
	shortest, longest := r.interval(), 0
	for i := 1; i < len(r); i++ {
		shortest, longest = min(shortest, r[i]-r[i-1]), max(longest, r[i]-r[i-1])
	}
	return 4*longest < 7*shortest
}

// isFasterThan reports whether the intervals are a fifth shorter than those of other beats.
func (r salvo) isFasterThan(o salvo) bool { return 5*r.interval() < 4*o.interval() }

func (a *analysis) positions(beats []int) (r salvo) {
	for _, i := range beats {
		r = append(r, a.Beats[i].Position)
	}
	return r
}

func (a *analysis) isClean(s span) bool {
	from, to := secondsOf(s)
	return mean(a.Artefact[from:to]) < cleanBelow
}

// isUnusual reports whether a beat might be ventricular.
func (a *analysis) isUnusual(beat int) bool {
	return a.Beat[beat] > -one/2 || a.Beat[beat] > -4*one && a.Beats[beat].Like < measure.Unit*96/100
}

// wholeRuns returns the runs in each stretch between two usual beats.
func (a *analysis) wholeRuns() (runs []salvo) {
	var beats []int
	first := 0 // of the unusual ones at the end of beats
	judge := func(until int) {
		if before, row := beats[max(0, first-contextLen):first], beats[first:]; len(before) >= contextLen/2 {
			runs = a.appendMonomorphic(runs, row, before)
			runs = a.appendUndetected(runs, row, before, until)
		}
	}
	for i := range a.Beats {
		if !a.isQRS(&a.Beats[i]) {
			continue
		}
		if !a.isUnusual(i) {
			judge(a.Beats[i].Position)
			first = len(beats) + 1
		}
		beats = append(beats, i)
	}
	judge(seconds * hz)
	return runs
}

// countAsVentricular raises the scores of the detected beats of a run.
func (a *analysis) countAsVentricular(r salvo) {
	for i, end := a.detectedIn(r); i < end; i++ {
		a.Beat[i] = max(a.Beat[i], runMean)
	}
}

// detectedIn returns the range of the detected beats of a run.
func (a *analysis) detectedIn(r salvo) (from, to int) {
	return a.BeatsIn(span{From: r[0] - hz/10, To: r[len(r)-1] + hz/10})
}

// appendMonomorphic appends the fast parts of a row of unusual beats that stand out from the beats before the row.
func (a *analysis) appendMonomorphic(runs []salvo, row, before []int) []salvo {
	for len(row) >= minRunBeats && len(row) <= maxRunBeats {
		n := 1
		for n < len(row) && a.Beats[row[n]].Position-a.Beats[row[n-1]].Position <= slowestRun*11/10 {
			n++
		}
		if r := a.positions(row[:n]); r.isSteadyTachycardia() && a.isClean(r.span()) && a.standsOut(row[:n], before) {
			runs = append(runs, r)
		}
		row = row[n:]
	}
	return runs
}

// standsOut reports whether some beats resemble each other, interrupt the dominant rhythm, and have most signs of a ventricular origin.
func (a *analysis) standsOut(beats, before []int) bool {
	these, those := a.typicalOf(beats), a.typicalOf(before)
	interrupts := those.score < runBeat && those.like > max(measure.Unit*85/100, these.like+measure.Unit*3/100)
	if !interrupts || a.typicalOf(beats[1:]).repeats <= measure.Unit*9/10 || these.steep > 3*those.steep { // only artefact is that steep
		return false
	}
	signs := 0
	for _, sign := range [...]bool{
		a.positions(beats).isFasterThan(a.positions(before)),
		these.width > one*95/100,
		these.width > those.width+one*15/100,
		these.like < measure.Unit*8/10,
		these.score > -one/2,
	} {
		if sign {
			signs++
		}
	}
	return signs >= 3
}

// typicalBeat holds medians of the score and of the fields of [measure.Beat].
type typicalBeat struct{ score, width, steep, like, repeats int32 }

func (a *analysis) typicalOf(beats []int) typicalBeat {
	values := make([]int32, len(beats))
	median := func(value func(beat int) int32) int32 {
		for k, i := range beats {
			values[k] = value(i)
		}
		return measure.Median(values)
	}
	return typicalBeat{
		score:   median(func(i int) int32 { return a.Beat[i] }),
		width:   median(func(i int) int32 { return a.Beats[i].Width }),
		steep:   median(func(i int) int32 { return a.Beats[i].Steep }),
		like:    median(func(i int) int32 { return a.Beats[i].Like }),
		repeats: median(func(i int) int32 { return a.Beats[i].Repeats }),
	}
}
