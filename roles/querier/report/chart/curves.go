package chart

import (
	"fmt"
	"math"
	"strconv"
)

// Curve is a named line of a plot, with a mark at each of its points.
type Curve struct {
	Name   string
	Points []Point
	Quoted bool // published figures, drawn as hollow marks without a line
}

// Curves are lines over two axes with a legend beside them.
type Curves struct {
	Plot
	Curves []Curve
}

// curveColours is the Okabe-Ito palette, which colour-blind readers can tell apart. The first curve
// is the total of the others, and is black and thick.
var curveColours = []string{"#14212b", "#0072b2", "#d55e00", "#009e73", "#cc79a7", "#e69f00", "#56b4e9", "#7a5195", "#8a979f"}

// Sizes in pixels.
const (
	curvesHeight = 400
	legendWidth  = 250
	noteHeight   = 17
)

// CurvesSheet draws plots one below the other, followed by notes, as a stand-alone SVG file.
func CurvesSheet(notes []string, plots ...Curves) string {
	c := &canvas{w: sheetWidth}
	y := 10.0
	for _, p := range plots {
		p.draw(c, y)
		y += curvesHeight
	}
	for _, note := range notes {
		y += noteHeight
		c.text(16, y, start, "", note)
	}
	return c.alone(y+16, `polyline{fill:none;stroke-width:1.6;stroke-linejoin:round}`)
}

func (p Curves) draw(c *canvas, y float64) {
	at := p.Plot.draw(c, 0, y, sheetWidth-legendWidth, curvesHeight-10)
	if ticks(p.X) == nil || ticks(p.Y) == nil {
		return
	}
	for i, curve := range p.Curves {
		colour, width := curveColours[i%len(curveColours)], 1.6
		if i == 0 {
			width = 3
		}
		key := Point{sheetWidth - legendWidth + 12, y + 40 + 22*float64(i)}
		places := []Point{key, {key.X + 24, key.Y}}
		if curve.Quoted {
			places = places[1:]
		}
		c.curve(curve, places, colour, width)
		c.text(key.X+34, key.Y+4, start, "", curve.Name)
		c.curve(curve, placed(curve.Points, at), colour, width)
	}
}

func (c *canvas) curve(of Curve, places []Point, colour string, width float64) {
	if !of.Quoted {
		fmt.Fprintf(&c.b, `<g style="stroke:%s;stroke-width:%s">`, colour, num(width))
		c.path("polyline", "", places)
		c.b.WriteString("</g>")
	}
	for _, q := range places {
		if of.Quoted {
			fmt.Fprintf(&c.b, `<rect x="%s" y="%s" width="8" height="8" fill="#fff" stroke="%s" stroke-width="1.6"/>`, num(q.X-4), num(q.Y-4), colour)
			continue
		}
		fmt.Fprintf(&c.b, `<circle cx="%s" cy="%s" r="%s" fill="%s"/>`, num(q.X), num(q.Y), num(1.5+width/2), colour)
	}
}

// Around returns a logarithmic range that holds all positive values and ends at 1, 2 or 5 times a
// power of ten. It is empty if there is no positive value.
func Around(values ...float64) Range {
	low, high := math.Inf(1), 0.0
	for _, v := range values {
		if v > 0 {
			low, high = min(low, v), max(high, v)
		}
	}
	if high == 0 || math.IsInf(high, 0) {
		return Range{}
	}
	r := Range{Log: true, Low: roundNumber(low, false), High: roundNumber(high, true)}
	if r.Low == r.High {
		r.Low, r.High = r.Low/2, r.High*2
	}
	return r
}

// roundNumber returns the next of 1, 2 and 5 times a power of ten, up or down.
func roundNumber(v float64, up bool) float64 {
	power := math.Pow(10, math.Floor(math.Log10(v)))
	steps := []float64{1, 2, 5, 10}
	for i, s := range steps {
		if up && v <= s*power*(1+1e-9) {
			return s * power
		}
		if !up && v < steps[min(i+1, 3)]*power*(1-1e-9) {
			return s * power
		}
	}
	return 10 * power
}

// logTicks returns ticks at 1, 2 and 5 times the powers of ten, or only at the powers if that is enough.
func logTicks(r Range) (out []tick) {
	if r.Low <= 0 {
		return nil
	}
	steps := []float64{1, 2, 5}
	if r.High/r.Low > 1e5 {
		steps = steps[:1]
	}
	for power := math.Pow(10, math.Floor(math.Log10(r.Low)+1e-9)); power <= r.High*(1+1e-9); power *= 10 {
		for _, s := range steps {
			if v := s * power; v >= r.Low*(1-1e-9) && v <= r.High*(1+1e-9) {
				out = append(out, tick{v, strconv.FormatFloat(v, 'f', max(0, int(-math.Floor(math.Log10(v)+1e-9))), 64)})
			}
		}
	}
	return out
}
