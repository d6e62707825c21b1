package ble

import (
	"math"
	"slices"
)

const (
	keepTimes  = 40 * nsPerS // the detector names a peak at most 15 s after it
	fitWindow  = 60 * nsPerS
	minFitSpan = 2 * nsPerS // before, a line would only follow the clock's steps
	fitSpacing = 15_000_000 // denser points do not improve the fit
)

// piece holds the times of one frame's samples: sample i of n is taken at
// t0 + span*i/n. Times are device ns.
type piece struct {
	first    int64 // index in the segment
	n        int64
	t0, span int64
}

func (p piece) at(i int64) int64 {
	return p.t0 + int64(math.Round(float64(p.span)*float64(i-p.first)/float64(p.n)))
}

// point is one stamped sample.
type point struct{ index, ts int64 }

// times maps the sample indices of one segment to device times.
type times struct {
	pieces []piece
	points []point // of a coarse clock
	fitted bool    // the line has replaced the first guess
}

func (t *times) reset() { t.pieces, t.points, t.fitted = t.pieces[:0], t.points[:0], false }

// timeOf returns the time of sample i, extrapolating linearly outside the
// stored frames.
func (t *times) timeOf(i int64) int64 {
	if len(t.pieces) == 0 {
		return 0
	}
	k, exact := slices.BinarySearchFunc(t.pieces, i, func(p piece, i int64) int { return int(min(max(p.first-i, -1), 1)) })
	if !exact {
		k = max(k-1, 0)
	}
	return t.pieces[k].at(i)
}

// add appends a frame. Times are forced to rise: the line of a coarse clock
// moves a little with every frame.
func (t *times) add(p piece) piece {
	if k := len(t.pieces); k > 0 {
		last := t.pieces[k-1]
		if end := last.at(last.first + last.n - 1); p.t0 <= end {
			p.t0 = end + 1
		}
	}
	p.span = max(p.span, p.n)
	// Moving the rest down once in a while costs less than a ring.
	if k := len(t.pieces); k > 64 && t.pieces[k/2].t0 < p.t0-keepTimes {
		t.pieces = append(t.pieces[:0], t.pieces[k/2:]...)
	}
	t.pieces = append(t.pieces, p)
	return p
}

// addCoarse appends a frame of n samples that starts at index first, from a
// device with a coarse clock by which sample stamped has the time ts. period is
// the last estimate. It returns the frame's piece and the fitted period.
func (t *times) addCoarse(first, n, stamped, ts int64, period float64) (piece, float64) {
	if k := len(t.points); k == 0 || ts-t.points[k-1].ts >= fitSpacing {
		t.points = append(t.points, point{stamped, ts})
	}
	for i, p := range t.points {
		if p.ts >= ts-fitWindow {
			if i > len(t.points)/4 {
				t.points = append(t.points[:0], t.points[i:]...)
			}
			break
		}
	}
	long := ts-t.points[0].ts >= minFitSpan
	mid, base, period := fitLine(t.points, ts-fitWindow, period, long)
	at := func(i int64) int64 { return base + int64(math.Round(float64(i-mid)*period)) }
	if long && !t.fitted {
		t.fitted = true
		old := slices.Clone(t.pieces)
		t.pieces = t.pieces[:0]
		for _, p := range old {
			t.add(piece{p.first, p.n, at(p.first), int64(math.Round(period * float64(p.n)))})
		}
	}
	return t.add(piece{first, n, at(first), int64(math.Round(period * float64(n)))}), period
}

// fitLine fits ts = base + (index-mid)*slope by least squares to the points at
// or after from. Unless free is set, it keeps the given slope.
func fitLine(points []point, from int64, slope float64, free bool) (mid, base int64, period float64) {
	ref := points[len(points)-1]
	var n, sx, sy, sxx, sxy float64
	for _, p := range points {
		if p.ts < from {
			continue
		}
		x, y := float64(p.index-ref.index), float64(p.ts-ref.ts)
		n, sx, sy, sxx, sxy = n+1, sx+x, sy+y, sxx+float64(x*x), sxy+float64(x*y)
	}
	if d := float64(n*sxx) - float64(sx*sx); free && d > 0 {
		slope = (float64(n*sxy) - float64(sx*sy)) / d
	}
	return ref.index, ref.ts + int64(math.Round((sy-float64(slope*sx))/n)), slope
}
