// Package score compares detected R peaks with reference annotations, following
// ANSI/AAMI EC57:2012 and WFDB's bxb.
//
//	.atr ─▶ Reference ─┐
//	                   ├─ match ±150 ms, nearest pair, one to one ─▶ View ─▶ Summary
//	detections ────────┘
//
// Episodes of ventricular flutter are not scored. The figures are
// floating-point numbers for reports; no query depends on them.
package score

import (
	"math"
	"slices"

	"statnet/ecg/wfdb"
)

// far stands for the time of a beat that does not exist.
const far = 1 << 60

// Beat is an annotated beat.
type Beat struct {
	At     float64 // samples
	Normal bool    // N L R e j
}

// Reference holds a record's annotated beats and flutter episodes.
type Reference struct {
	Beats   []Beat
	Flutter [][2]float64 // episodes, samples, both ends inclusive
}

// NewReference reads beats and flutter episodes out of annotations.
func NewReference(ann []wfdb.Annotation) Reference {
	var r Reference
	on := -1.0
	for _, a := range ann {
		t := float64(a.Sample)
		switch {
		case on >= 0 && a.Code == wfdb.CodeVFOff:
			r.Flutter = append(r.Flutter, [2]float64{on, t})
			on = -1
		case on >= 0: // inside an episode nothing counts
		case a.Code == wfdb.CodeVFOn:
			on = t
		case a.IsBeat():
			r.Beats = append(r.Beats, Beat{t, a.IsNormal()})
		}
	}
	if on >= 0 {
		r.Flutter = append(r.Flutter, [2]float64{on, far})
	}
	return r
}

func (r Reference) at(k int) float64 {
	if k < len(r.Beats) {
		return r.Beats[k].At
	}
	return far
}

func (r Reference) flutterOverlaps(from, to float64) bool {
	return slices.ContainsFunc(r.Flutter, func(f [2]float64) bool { return from <= f[1] && to >= f[0] })
}

// FlutterBetween reports whether a flutter episode starts in [from, to], in
// samples. Such a span is not an RR interval.
func (r Reference) FlutterBetween(from, to float64) bool {
	return slices.ContainsFunc(r.Flutter, func(f [2]float64) bool { return from <= f[0] && f[0] <= to })
}

// pair joins a reference beat and a detection; -1 for none.
type pair struct{ ref, det int }

// matcher is the pairing of WFDB's bxb.
type matcher struct {
	ref   Reference
	det   []float64
	win   float64
	i, j  int
	pairs []pair
}

func (m *matcher) t(k int) float64 {
	switch {
	case k < 0:
		return -far
	case k < len(m.det):
		return m.det[k]
	}
	return far
}

// match pairs the beats in [start, end], samples.
func match(ref Reference, det []float64, win, start, end float64) []pair {
	m := matcher{ref: ref, det: det, win: win}
	for m.i < len(ref.Beats) && ref.Beats[m.i].At < start {
		m.i++
	}
	for m.j < len(det) && det[m.j] < start {
		m.j++
	}
	m.straddle(start)
	for ref.at(m.i) <= end || m.t(m.j) <= end {
		if m.t(m.j) < ref.at(m.i) {
			m.detectionFirst()
		} else {
			m.referenceFirst()
		}
	}
	return m.pairs
}

// straddle handles the beat at the start of the scored period, whose partner
// may lie before it.
func (m *matcher) straddle(start float64) {
	if m.j == 0 || m.i >= len(m.ref.Beats) || start <= 0 {
		return
	}
	a, r := m.det[m.j-1], m.ref.at(m.i)
	if r-a < math.Abs(r-m.t(m.j)) && r-a <= m.win {
		m.pairs = append(m.pairs, pair{m.i, m.j - 1})
		m.i++
	} else if m.t(m.j)-start <= m.win && math.Abs(r-m.t(m.j+1)) < math.Abs(r-m.t(m.j)) {
		m.j++
	}
}

func (m *matcher) detectionFirst() {
	d := m.ref.at(m.i) - m.t(m.j)
	next := math.Abs(m.ref.at(m.i) - m.t(m.j+1))
	if d <= m.win && (d < next || math.Abs(m.ref.at(m.i+1)-m.t(m.j+1)) < next) {
		m.pairs = append(m.pairs, pair{m.i, m.j})
		m.i++
	} else if !m.ref.flutterOverlaps(m.t(m.j), m.t(m.j)) {
		m.pairs = append(m.pairs, pair{-1, m.j})
	}
	m.j++
}

func (m *matcher) referenceFirst() {
	d := m.t(m.j) - m.ref.at(m.i)
	next := math.Abs(m.t(m.j) - m.ref.at(m.i+1))
	if d <= m.win && (d < next || math.Abs(m.t(m.j+1)-m.ref.at(m.i+1)) < next) {
		m.pairs = append(m.pairs, pair{m.i, m.j})
		m.j++
	} else {
		m.pairs = append(m.pairs, pair{m.i, -1})
	}
	m.i++
}

// View is one record scored over one period.
type View struct {
	TP, FN, FP int
	Off        []float64 // detection minus annotation of matched beats, ms
	RRErr      []float64 // RR error between adjacent normal beats, ms
}

// Options are the parameters of scoring. The zero value is not valid; start
// from [Default].
type Options struct {
	WindowMS float64
	LearnS   float64
}

// Default returns EC57's matching window and learning period.
func Default() Options { return Options{WindowMS: 150, LearnS: 300} }

// NewView scores detections (rising sample times) from startS seconds to the
// record's last sample; samples 0 means unknown.
func NewView(ref Reference, det []float64, fs float64, samples int64, windowMS, startS float64) View {
	end := float64(samples - 1)
	if samples == 0 {
		end = 0
		for _, b := range ref.Beats {
			end = max(end, b.At)
		}
	}
	pairs := match(ref, det, math.Floor(windowMS*fs/1000+1e-9), startS*fs, end)
	var v View
	for _, p := range pairs {
		switch {
		case p.ref < 0:
			v.FP++
		case p.det < 0:
			v.FN++
		default:
			v.TP++
			v.Off = append(v.Off, (det[p.det]-ref.Beats[p.ref].At)/fs*1000)
		}
	}
	v.RRErr = rrErrors(ref, det, fs, pairs)
	return v
}

// rrErrors compares the intervals of normal beats that are both matched, with no beat or
// detection in between.
func rrErrors(ref Reference, det []float64, fs float64, pairs []pair) (ms []float64) {
	for i := 1; i < len(pairs); i++ {
		p, q := pairs[i-1], pairs[i]
		if p.ref < 0 || p.det < 0 || q != (pair{p.ref + 1, p.det + 1}) {
			continue
		}
		if a, b := ref.Beats[p.ref], ref.Beats[q.ref]; a.Normal && b.Normal && !ref.FlutterBetween(a.At, b.At) {
			ms = append(ms, ((det[q.det]-det[p.det])-(b.At-a.At))/fs*1000)
		}
	}
	return ms
}
