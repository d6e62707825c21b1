package chart

import (
	"html/template"
	"math"
)

// Estimate is a mean or a share with its confidence interval. Text states them.
type Estimate struct {
	Name, Text       string
	Value, Low, High float64
	Axis             Range // it is widened to hold the interval
}

// Estimates draws each estimate as a square on its interval, over an axis of its own.
func Estimates(title string, all []Estimate) template.HTML {
	label := title
	for _, e := range all {
		label += ". " + e.Name + ": " + e.Text
	}
	return twice(label, Wide, func(c *canvas) float64 {
		c.text(0, 12, start, "b", title)
		y := 22.0
		for _, e := range all {
			y = e.draw(c, y)
		}
		return y
	})
}

// draw draws an estimate below top, and returns where it ends.
func (e Estimate) draw(c *canvas, top float64) (bottom float64) {
	left, right, y := 250.0, c.w-14, top+12
	c.text(0, top+14, start, "k", e.Name)
	c.text(0, top+29, start, "", e.Text)
	if c.narrow {
		left, y = 14, top+42
	}
	axis := Range{Low: min(e.Axis.Low, math.Floor(e.Low)), High: max(e.Axis.High, math.Ceil(e.High))}
	at := func(x float64) float64 { return left + (right-left)*axis.share(x) }
	c.line(left, y+8, right, y+8, "grid")
	for _, t := range ticks(axis) {
		c.line(at(t.value), y+8, at(t.value), y+12, "grid")
		c.text(at(t.value), y+24, middle, "", t.label)
	}
	c.line(at(e.Low), y, at(e.High), y, "line")
	for _, x := range []float64{e.Low, e.High} {
		c.line(at(x), y-4, at(x), y+4, "line")
	}
	c.rect(at(e.Value)-3.5, y-3.5, 7, 7, "dot")
	return y + 32
}
