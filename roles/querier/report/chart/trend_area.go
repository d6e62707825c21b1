package chart

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"
)

// area is the part of a canvas in which a trend is drawn.
type area struct {
	*canvas
	Trend
	left, right, top, bottom float64
	room                     float64 // over and under the scale
	steps                    bool
	scale                    scale
}

func (a area) x(t time.Time) float64 {
	return a.left + (a.w-a.left-a.right)*float64(t.Sub(a.From))/float64(max(a.To.Sub(a.From), five))
}

func (a area) y(rate float64) float64 {
	return a.top + a.room + (a.bottom-a.top-2*a.room)*a.scale.depth(rate)
}

func (a area) within(t time.Time) bool { return !t.Before(a.From) && t.Before(a.To) }

// cut returns the horizontal extent of the visible part of a span. If none is visible, to <= from.
func (a area) cut(s Span) (from, to float64) {
	return max(a.x(s.From), a.x(a.From)), min(a.x(s.To), a.x(a.To))
}

// span fills the area of an interval.
func (a area) span(s Span, y, height float64, class string) {
	if from, to := a.cut(s); to >= from {
		width := max(to-from, 2)
		a.rect(min(from, a.w-a.right-width), y, width, height, class)
	}
}

// ground draws the background: nights, time without a rate, and events.
func (a area) ground() {
	height := a.bottom - a.top
	for _, n := range a.nights() {
		if n.To.After(a.From) {
			a.span(n, a.top, height, "night")
		}
	}
	for _, gap := range a.gaps() {
		from, to := a.x(gap.From), a.x(gap.To)
		fmt.Fprintf(&a.b, `<rect x="%s" y="%s" width="%s" height="%s" fill="url(#void)"/>`, num(from), num(a.top), num(to-from), num(height))
	}
	a.drawEvents(a.findings(), a.top, height, "band", "known")
	for _, rate := range []float64{50, 100} {
		a.canvas.line(a.left, a.y(rate), a.w-a.right, a.y(rate), "limit")
	}
}

// nights returns the intervals from 22:00 to 6:00.
func (a area) nights() (out []Span) {
	y, m, d := a.From.Date()
	for ; ; d++ {
		n := Span{time.Date(y, m, d-1, 22, 0, 0, 0, a.From.Location()), time.Date(y, m, d, 6, 0, 0, 0, a.From.Location())}
		if !n.From.Before(a.To) {
			return out
		}
		out = append(out, n)
	}
}

// recorded returns the epochs within the area that have a heart rate.
func (a area) recorded() []FiveMinutes {
	return slices.DeleteFunc(slices.Clone(a.Five), func(f FiveMinutes) bool { return f.Rate == 0 || !a.within(f.From) })
}

// gaps returns the intervals without a heart rate.
func (a area) gaps() (out []Span) {
	at := a.From
	for _, f := range a.recorded() {
		if f.From.After(at) {
			out = append(out, Span{at, f.From})
		}
		at = f.From.Add(five)
	}
	if at.Before(a.To) {
		out = append(out, Span{at, a.To})
	}
	return out
}

// line draws the heart rate, without interpolating across gaps.
func (a area) line() {
	var run []Point
	flush := func() {
		if len(run) == 1 { // five minutes alone
			run = []Point{{run[0].X - 1, run[0].Y}, {run[0].X + 1, run[0].Y}}
		}
		if len(run) > 0 {
			a.path("polyline", "rate", run)
		}
		run = nil
	}
	end := a.From
	for _, f := range a.recorded() {
		if !f.From.Equal(end) {
			flush()
		}
		end = f.From.Add(five)
		if a.steps {
			run = append(run, Point{a.x(f.From), a.y(f.Rate)}, Point{a.x(end), a.y(f.Rate)})
		} else {
			run = append(run, Point{a.x(f.From.Add(five / 2)), a.y(f.Rate)})
		}
	}
	flush()
}

// extremes writes the lowest and the highest rate, of five minutes or of an event, beside where it is drawn.
func (a area) extremes() {
	var rates []Point // X is a position, Y a rate
	for _, f := range a.recorded() {
		rates = append(rates, Point{a.x(f.From.Add(five / 2)), f.Rate})
	}
	for _, e := range a.findings() {
		if from, to := a.cut(e.Span); e.Rate > 0 {
			rates = append(rates, Point{(from + to) / 2, e.Rate})
		}
	}
	if len(rates) < 2 {
		return
	}
	byRate := func(p, q Point) int { return cmp.Compare(p.Y, q.Y) }
	highest, lowest := slices.MaxFunc(rates, byRate), slices.MinFunc(rates, byRate)
	a.writeRate(highest, -5)
	if math.Round(lowest.Y) < math.Round(highest.Y) {
		a.writeRate(lowest, 14)
	}
}

// writeRate writes a rate above or below its point, or beside it at the edge of the chart.
func (a area) writeRate(p Point, below float64) {
	x, y := p.X, min(max(a.y(p.Y)+below, a.top+10), a.bottom-2)
	if math.Abs(y-a.y(p.Y)-below) > 4 {
		x += math.Copysign(16, a.w/2-x)
	}
	a.text(min(max(x, a.left+12), a.w-a.right-12), y, middle, "b halo", fmt.Sprintf("%.0f", p.Y))
}

// rates labels the heart-rate axis.
func (a area) rates() {
	for _, rate := range a.scale.ticks(a.bottom - a.top - 2*a.room) {
		if rate != 50 && rate != 100 {
			a.canvas.line(a.left, a.y(rate), a.w-a.right, a.y(rate), "grid")
		}
		a.text(a.left-6, a.y(rate)+4, end, "", fmt.Sprintf("%.0f", rate))
	}
}

// clock writes local times under or over the chart, as many as there is room for.
func (a area) clock(y float64) {
	step, format, width := time.Hour, "15", 34.0
	if a.To.Sub(a.From) <= 4*time.Hour {
		step, format, width = 15*time.Minute, "15:04", 52
	}
	for a.x(a.From.Add(step))-a.left < width && step < 24*time.Hour {
		step *= 2
		if step == 16*time.Hour {
			step = 24 * time.Hour
		}
	}
	hasSeveralDays := a.To.Sub(a.From) > 25*time.Hour
	year, month, day := a.From.Date()
	for minute := 0; ; minute += int(step.Minutes()) {
		t := time.Date(year, month, day, 0, minute, 0, 0, a.From.Location()) // also on days of 23 or 25 hours
		x, anchor := a.x(t), middle
		switch {
		case t.After(a.To):
			return
		case t.Before(a.From):
			continue
		case x < a.left+8:
			anchor = start
		case x > a.w-a.right-8:
			anchor = end
		}
		if hasSeveralDays && minute%(24*60) == 0 {
			a.text(x, y, anchor, "b", t.Format("Mon"))
		} else {
			a.text(x, y, anchor, "k", t.Format(format))
		}
	}
}
