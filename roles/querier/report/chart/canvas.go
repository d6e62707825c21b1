// Package chart draws heart-rate trends, ECG strips, histograms and plots as SVG. A chart for a
// page takes its colours and fonts from the page's style sheet. It is drawn for a wide and for a
// narrow screen, and has a text alternative for screen readers.
package chart

import (
	"fmt"
	"html"
	"html/template"
	"strconv"
	"strings"
)

// canvas collects the shapes of one drawing. Lengths are units of its view box.
type canvas struct {
	w      float64
	narrow bool
	class  string // which screen it is for
	b      strings.Builder
}

// Widths of drawings.
const (
	Wide   = 718
	Beside = 240 // on a wide screen, beside a table
	Narrow = 340
)

// twice draws a chart for both kinds of screen. draw returns the height.
func twice(label string, wide float64, draw func(*canvas) float64) template.HTML {
	return sized(label, draw, &canvas{w: wide, class: "wide"}, &canvas{w: Narrow, class: "narrow", narrow: true})
}

// sized draws a chart on each canvas. A chart without a label is decorative.
func sized(label string, draw func(*canvas) float64, on ...*canvas) template.HTML {
	var out strings.Builder
	is := `role="img" aria-label="` + html.EscapeString(label) + `"`
	if label == "" {
		is = `aria-hidden="true"`
	}
	for _, c := range on {
		h := draw(c)
		fmt.Fprintf(&out, `<svg class="chart %s" viewBox="0 0 %s %s" %s>%s</svg>`, c.class, num(c.w), num(h), is, c.b.String())
	}
	return template.HTML(out.String()) // every text in it is escaped
}

// alone returns the drawing, at height h, as a stand-alone SVG file.
func (c *canvas) alone(h float64, style string) string {
	return fmt.Sprintf(`<svg xmlns="http://www.w3.org/2000/svg" width="%[1]s" height="%[2]s" viewBox="0 0 %[1]s %[2]s"><style>%[3]s</style><rect width="100%%" height="100%%" fill="#fff"/>%[4]s</svg>`,
		num(c.w), num(h), sheetStyle+style, c.b.String())
}

// sheetStyle is the style sheet of stand-alone files.
const sheetStyle = `text{font:12px sans-serif;fill:#14212b}.b{font-weight:600}.grid{stroke:#e0e6ea}`

// num writes a length with at most one decimal.
func num(x float64) string {
	return strings.TrimSuffix(strconv.FormatFloat(x, 'f', 1, 64), ".0")
}

// Anchors of a text.
const (
	start  = "start"
	middle = "middle"
	end    = "end"
)

func (c *canvas) text(x, y float64, anchor, class, s string) {
	fmt.Fprintf(&c.b, `<text x="%s" y="%s" text-anchor="%s" class="%s">%s</text>`, num(x), num(y), anchor, class, html.EscapeString(s))
}

func (c *canvas) rect(x, y, w, h float64, class string) {
	fmt.Fprintf(&c.b, `<rect x="%s" y="%s" width="%s" height="%s" class="%s"/>`, num(x), num(y), num(max(w, 0)), num(max(h, 0)), class)
}

func (c *canvas) line(x1, y1, x2, y2 float64, class string) {
	fmt.Fprintf(&c.b, `<line x1="%s" y1="%s" x2="%s" y2="%s" class="%s"/>`, num(x1), num(y1), num(x2), num(y2), class)
}

// Point is a place on a drawing, or on a plot's axes.
type Point struct{ X, Y float64 }

// path is a polyline, or a polygon if it is filled.
func (c *canvas) path(element, class string, points []Point) {
	var list []string
	for _, p := range points {
		list = append(list, num(p.X)+","+num(p.Y))
	}
	fmt.Fprintf(&c.b, `<%s class="%s" points="%s"/>`, element, class, strings.Join(list, " "))
}
