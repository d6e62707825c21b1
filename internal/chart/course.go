package chart

import (
	"fmt"
	"html/template"
	"time"
)

// Course is the heart of one patient, five minutes after five minutes. Its times are in the
// reader's zone.
type Course struct {
	From, To  time.Time     // of the window
	Five      []FiveMinutes // ascending; what is not in it was not recorded
	Irregular []Span
	Pauses    []Pause // ascending
	Known     bool    // the rhythm is known to be irregular
	Label     string  // for those who do not see it
}

// FiveMinutes begin at a time.
type FiveMinutes struct {
	From   time.Time
	Rate   float64 // mean, 1/min; 0 if too little was recorded
	Pauses int     // of which no time is known
}

// Pause is a time without a heartbeat. Unclear: nobody can say whether there was one.
type Pause struct {
	From    time.Time
	Seconds float64
	Unclear bool
}

func (p Pause) length() string { return fmt.Sprintf("%.1f s", p.Seconds) }

// Span is a time from, to.
type Span struct{ From, To time.Time }

// Mark is a number over the chart of a day.
type Mark struct {
	At     time.Time
	Number int
}

const five = 5 * time.Minute

// Hatch defines the patterns of what was not recorded and of squared paper, once a page.
const Hatch template.HTML = `<svg class="defs" width="0" height="0" aria-hidden="true"><defs><pattern id="void" width="6" height="6" patternUnits="userSpaceOnUse" patternTransform="rotate(45)"><rect width="1.2" height="6" class="cell"/></pattern>` +
	`<pattern id="paper" width="5" height="5" patternUnits="userSpaceOnUse"><path d="M0 1H5M0 2H5M0 3H5M0 4H5M1 0V5M2 0V5M3 0V5M4 0V5" class="mm"/><path d="M0 0H5M0 0V5" class="cm"/></pattern></defs></svg>`

// Sizes of the drawings of a row in a list, and of a whole day.
const (
	rowWidth   = 456
	partWidth  = 996
	dayWidth   = 1160
	paperWidth = 700
)

// Row draws a course as a line of a list. With marks, numbers are written in it.
func (c Course) Row(height float64, marks bool) template.HTML {
	return twice(c.Label, rowWidth, func(v *canvas) float64 {
		a := area{canvas: v, Course: c, bottom: height, room: 3}
		a.ground()
		a.line()
		a.combs(0, 20, marks)
		if marks {
			a.extremes()
		}
		return height
	})
}

// RowAxis is the clock over a list of rows.
func (c Course) RowAxis() template.HTML {
	return twice("", rowWidth, func(v *canvas) float64 {
		area{canvas: v, Course: c}.clock(12)
		return 16
	})
}

// Day draws a course with its axes: for a wide screen, a narrow one, and paper.
func (c Course) Day(marks []Mark) template.HTML {
	draw := func(v *canvas) float64 {
		a := area{canvas: v, Course: c, left: 30, right: 4, top: 22, bottom: 106, room: 3}
		if v.w == dayWidth {
			a.bottom = 172
		}
		a.ground()
		a.rates()
		a.line()
		a.extremes()
		a.names()
		a.combs(a.bottom+6, a.bottom+20, true)
		a.clock(a.bottom + 34)
		a.marks(marks)
		return a.bottom + 38
	}
	return sized(c.Label, draw, &canvas{w: dayWidth, class: "wide screen"}, &canvas{w: Narrow, class: "narrow screen", narrow: true}, &canvas{w: paperWidth, class: "onpaper"})
}

// Part draws a short window around a mark with each five minutes as a step, and over it how long
// pauses were.
func (c Course) Part(m Mark) template.HTML {
	return twice(c.Label, partWidth, func(v *canvas) float64 {
		a := area{canvas: v, Course: c, left: 30, right: 4, top: 22, steps: true}
		a.top += a.lengths(m)
		a.bottom = a.top + 82
		a.ground()
		a.rates()
		a.line()
		if a.within(m.At) {
			a.canvas.line(a.x(m.At), 9, a.x(m.At), a.bottom, "at")
			a.marks([]Mark{m})
		}
		a.clock(a.bottom + 15)
		return a.bottom + 19
	})
}
