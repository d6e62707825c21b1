package chart

import (
	"math"
	"strconv"
)

// Plot holds the title and the axes of a plot in a stand-alone SVG file.
type Plot struct {
	Title, XLabel, YLabel string
	X, Y                  Range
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

// sheetWidth is the width of a stand-alone file, in pixels.
const sheetWidth = 980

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
	return at
}

func placed(list []Point, at func(Point) Point) (places []Point) {
	for _, q := range list {
		places = append(places, at(q))
	}
	return places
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
