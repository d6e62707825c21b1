package chart

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// Plot is a scatter plot for a stand-alone SVG file.
type Plot struct {
	Title, XLabel, YLabel string
	X, Y                  Range
	Lines                 [][]Point
	Marks                 [3][]Point // by kind: dot, triangle, cross; the last one is drawn on top
	Equal                 bool       // with the line on which x and y are the same
}

// Range is the extent of an axis. An empty range shows nothing.
type Range struct {
	Low, High float64
	Log       bool // logarithmic; Low is above 0
}

// share returns the position of a value on the axis, from 0 to 1.
func (r Range) share(v float64) float64 {
	if r.Log {
		return math.Log(v/r.Low) / math.Log(r.High/r.Low)
	}
	return (v - r.Low) / (r.High - r.Low)
}

// markStyle tells the kinds apart by colour and by shape.
const markStyle = `.equal{stroke:#8a979f}.line{fill:none;stroke:#14212b;stroke-width:.9;stroke-linejoin:round}` +
	`.m0{stroke:#0072b2;stroke-width:3.4;stroke-linecap:round}.m1{fill:#8a979f}.m2{fill:none;stroke:#d55e00;stroke-width:1.5}`

// Sizes in pixels.
const (
	sheetWidth = 980
	rowHeight  = 284
	squareSize = 454
)

// Sheet draws rows under each other, then a square plot, and beside it what the marks mean.
func Sheet(legend [3]string, square Plot, rows ...Plot) string {
	c := &canvas{w: sheetWidth}
	y := 10.0
	for _, p := range rows {
		p.draw(c, 0, y, sheetWidth, rowHeight)
		y += rowHeight
	}
	square.draw(c, 0, y, squareSize+40, squareSize)
	for kind, name := range legend {
		at := Point{squareSize + 80, y + 40 + 22*float64(kind)}
		c.marks(kind, []Point{at})
		c.text(at.X+12, at.Y+4, start, "", name)
	}
	return c.alone(y+squareSize+10, markStyle)
}

// draw draws the plot and returns where its points are.
func (p Plot) draw(c *canvas, x, y, w, h float64) (at func(Point) Point) {
	left, right, top, bottom := x+62, x+w-12, y+26, y+h-42
	c.text((left+right)/2, y+14, middle, "b", p.Title)
	c.text((left+right)/2, bottom+34, middle, "", p.XLabel)
	c.text(x+6, y+14, start, "", p.YLabel)
	at = func(q Point) Point {
		return Point{left + (right-left)*p.X.share(q.X), bottom - (bottom-top)*p.Y.share(q.Y)}
	}
	for _, t := range ticks(p.X) {
		px := at(Point{t.value, 0}).X
		c.line(px, top, px, bottom+4, "grid")
		c.text(px, bottom+17, middle, "", t.label)
	}
	for _, t := range ticks(p.Y) {
		py := at(Point{0, t.value}).Y
		c.line(left-4, py, right, py, "grid")
		c.text(left-7, py+4, end, "", t.label)
	}
	if ticks(p.X) == nil || ticks(p.Y) == nil { // nothing to show
		return at
	}
	if p.Equal {
		a, b := at(Point{p.X.Low, p.X.Low}), at(Point{p.X.High, p.X.High})
		c.line(a.X, a.Y, b.X, b.Y, "equal")
	}
	for _, l := range p.Lines {
		c.path("polyline", "line", placed(l, at))
	}
	for kind, list := range p.Marks {
		c.marks(kind, placed(list, at))
	}
	return at
}

func placed(list []Point, at func(Point) Point) (places []Point) {
	for _, q := range list {
		places = append(places, at(q))
	}
	return places
}

// marks draws all of a kind as one path: a day has a hundred thousand heartbeats.
func (c *canvas) marks(kind int, places []Point) {
	if len(places) == 0 {
		return
	}
	shapes := [...]string{"h0", "m0-4l4 7h-8z", "m-3-3l6 6m0-6l-6 6"}
	var d strings.Builder
	for _, q := range places {
		d.WriteString("M" + num(q.X) + " " + num(q.Y) + shapes[kind])
	}
	fmt.Fprintf(&c.b, `<path class="m%d" d="%s"/>`, kind, d.String())
}

type tick struct {
	value float64
	label string
}

// ticks returns five to ten ticks, at multiples of 1, 2 or 5 times a power of ten.
func ticks(r Range) (out []tick) {
	if !(r.High > r.Low) || math.IsInf(r.High-r.Low, 0) {
		return nil
	}
	if r.Log {
		return logTicks(r)
	}
	step := math.Pow(10, math.Floor(math.Log10(r.High-r.Low))-1)
	for _, f := range []float64{2, 2.5, 2} { // 1, 2, 5, 10 times
		if (r.High-r.Low)/step > 10 {
			step *= f
		}
	}
	decimals := max(0, int(-math.Floor(math.Log10(step)+1e-9)))
	for k := math.Ceil(r.Low/step - 1e-9); k*step <= r.High+step*1e-9; k++ {
		out = append(out, tick{k * step, strconv.FormatFloat(k*step+0, 'f', decimals, 64)})
	}
	return out
}
