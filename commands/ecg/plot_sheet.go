package ecg

import (
	"fmt"
	"html"
	"math"
	"strconv"
	"strings"

	"statnet/internal/cli"
	"statnet/roles/querier/report/chart"
)

// Sizes in pixels.
const (
	sheetWidth  = 980
	sheetMargin = 12
	rowHeight   = 280
	squareSize  = 450
	lineHeight  = 17
	laneHeight  = 14
)

// sheetStyle tells the marks apart by colour and by shape.
const sheetStyle = `text{font:12px sans-serif;fill:#14212b}.b{font-weight:600}.grid{stroke:#e0e6ea}.equal{stroke:#8a979f}` +
	`.trace{fill:none;stroke:#14212b;stroke-width:.9;stroke-linejoin:round}.bar{fill:#0072b2}` +
	`.used{stroke:#0072b2;stroke-width:3.4;stroke-linecap:round}.unused{fill:none;stroke:#d55e00;stroke-width:1.3}` +
	`.used.small{stroke-width:1.6}.unused.small{stroke-width:.7}.first{fill:#8a979f}.pause{fill:#14212b}`

// mark is a kind of symbol, named as its class in [sheetStyle].
type mark string

const (
	markUsed   mark = "used"
	markUnused mark = "unused"
	markFirst  mark = "first" // a beat without an interval
	markPause  mark = "pause"
)

// drawingOrder puts the used intervals on top, where the larger crosses cannot cover them.
var drawingOrder = []mark{markUnused, markFirst, markUsed, markPause}

// shapes holds the path of each mark from its centre, in the usual and in the small size.
var shapes = map[mark][2]string{
	markUsed:   {"h0", "h0"},
	markUnused: {"m-3-3l6 6m0-6l-6 6", "m-1-1l2 2m0-2l-2 2"},
	markFirst:  {"m0-4l4 7h-8z", "m0-4l4 7h-8z"},
	markPause:  {"m0 4l4-8h-8z", "m0 4l4-8h-8z"},
}

// denseFrom is the number of marks from which a panel draws small ones: about an hour of heartbeats.
const denseFrom = 4000

// axis is the extent of one side of a panel. An empty one shows nothing.
type axis struct {
	label     string
	low, high float64
	step      float64 // between the ticks; 0 means a round number
}

// isEmpty reports whether the axis has no extent, or one that a header's gain has made infinite.
func (a axis) isEmpty() bool { return !(a.high > a.low) || math.IsInf(a.high-a.low, 0) }

// share returns the position of a value on the axis, from 0 to 1.
func (a axis) share(v float64) float64 { return (v - a.low) / (a.high - a.low) }

func (a axis) ticks() (values []float64) {
	step := a.step
	if step == 0 {
		step = roundUp((a.high - a.low) / 10)
	}
	for k := math.Ceil(a.low / step); k*step <= a.high; k++ {
		values = append(values, k*step)
	}
	return values
}

// roundUp returns the next of 1, 2 and 5 times a power of ten. x must be positive.
func roundUp(x float64) float64 {
	power := math.Pow(10, math.Floor(math.Log10(x)))
	for _, factor := range []float64{1, 2, 5} {
		if factor*power >= x {
			return factor * power
		}
	}
	return 10 * power
}

// panel is one diagram of a sheet. Its points are in the units of its axes.
type panel struct {
	title    string
	x, y     axis
	lines    [][]chart.Point
	marks    map[mark][]chart.Point
	lanes    []lane // from its upper edge upwards
	bars     []chart.Bin
	diagonal bool // with the line on which x and y are equal
}

// lane is a row of marks for which the vertical axis has no place.
type lane struct {
	label string
	marks map[mark][]chart.Point // Y is ignored
}

// legendEntry says what a mark means.
type legendEntry struct {
	mark mark
	text string
}

// sheet is a stand-alone SVG file, which is filled from the top. The zero value is empty.
type sheet struct {
	body   strings.Builder
	height float64
}

func (s *sheet) String() string {
	return fmt.Sprintf(`<svg xmlns="http://www.w3.org/2000/svg" width="%[1]d" height="%.0[2]f" viewBox="0 0 %[1]d %.0[2]f"><style>%[3]s</style>`+
		`<rect width="100%%" height="100%%" fill="#fff"/>%[4]s</svg>`, sheetWidth, s.height+sheetMargin, sheetStyle, s.body.String())
}

// addTable adds the lead of a table, and then its rows of a name and a value. An empty row begins
// the second column, which ends with the notes.
func (s *sheet) addTable(rows cli.Rows) {
	const leadLength, firstValue, secondName, secondValue = 130, 220, 480, 550
	s.height += sheetMargin / 2
	for _, lead := range rows.Lead {
		for _, line := range cli.WrapWords(lead, leadLength) {
			s.height += lineHeight
			s.text(sheetMargin, s.height, "start", "b", line)
		}
	}
	top, y := s.height, s.height
	nameAt, valueAt, class := float64(sheetMargin), float64(firstValue), "b"
	for _, row := range rows.Cells {
		if row[1] == "" {
			nameAt, valueAt, class, y = secondName, secondValue, "", top
			continue
		}
		y += lineHeight
		s.text(nameAt, y, "start", "", row[0])
		s.text(valueAt, y, "start", class, row[1])
		s.height = max(s.height, y)
	}
	for _, note := range rows.Notes {
		y += lineHeight
		s.text(nameAt, y, "start", "", note)
	}
	s.height = max(s.height, y) + sheetMargin
}

// addRow adds a panel of the sheet's whole width.
func (s *sheet) addRow(p panel) {
	s.draw(p, 0, sheetWidth, rowHeight)
	s.height += rowHeight
}

// addPair adds two square panels side by side.
func (s *sheet) addPair(left, right panel) {
	s.draw(left, 0, sheetWidth/2, squareSize)
	s.draw(right, sheetWidth/2, sheetWidth/2, squareSize)
	s.height += squareSize
}

// addLegend adds a line that explains up to three marks.
func (s *sheet) addLegend(entries []legendEntry) {
	const left, width = 72, 300
	s.height += lineHeight
	for i, e := range entries {
		x := float64(left + i*width)
		s.symbols(e.mark, []chart.Point{{X: x, Y: s.height - 4}}, false)
		s.text(x+10, s.height, "start", "", e.text)
	}
	s.height += lineHeight / 2
}

// draw draws a panel below what the sheet has so far.
func (s *sheet) draw(p panel, x, width, height float64) {
	left, right := x+66, x+width-20
	top, bottom := s.height+34+float64(len(p.lanes))*laneHeight, s.height+height-42
	s.text((left+right)/2, s.height+22, "middle", "b", p.title)
	if p.x.isEmpty() || p.y.isEmpty() {
		s.text((left+right)/2, (top+bottom)/2, "middle", "", "nothing to draw")
		return
	}
	s.text(x+sheetMargin, s.height+22, "start", "", p.y.label)
	s.text((left+right)/2, bottom+34, "middle", "", p.x.label)
	atX := func(v float64) float64 { return left + (right-left)*p.x.share(v) }
	atY := func(v float64) float64 { return bottom - (bottom-top)*p.y.share(v) }
	place := func(q chart.Point) chart.Point { return chart.Point{X: atX(q.X), Y: atY(q.Y)} }
	for _, v := range p.x.ticks() {
		s.line(atX(v), top, atX(v), bottom+4, "grid")
		s.text(atX(v), bottom+17, "middle", "", formatTick(v))
	}
	for _, v := range p.y.ticks() {
		s.line(left-4, atY(v), right, atY(v), "grid")
		s.text(left-7, atY(v)+4, "end", "", formatTick(v))
	}
	if p.diagonal {
		s.line(left, bottom, right, top, "equal")
	}
	for _, b := range p.bars {
		h := max(bottom-atY(b.Count), 1) // a single interval stays visible
		fmt.Fprintf(&s.body, `<rect class="bar" x="%.1f" y="%.1f" width="%.1f" height="%.1f"/>`, atX(b.From)+.5, bottom-h, atX(b.To)-atX(b.From)-1, h)
	}
	for _, l := range p.lines {
		s.trace(placeAll(l, place))
	}
	s.marks(p.marks, place)
	for i, l := range p.lanes {
		y := top - float64(i+1)*laneHeight + 3
		s.text(left-7, y+4, "end", "", l.label)
		s.marks(l.marks, func(q chart.Point) chart.Point { return chart.Point{X: atX(q.X), Y: y} })
	}
}

// formatTick writes a multiple of a round number without the error of its product.
func formatTick(v float64) string { return strconv.FormatFloat(v+0, 'f', -1, 32) } // the sum turns -0 into 0

func placeAll(points []chart.Point, place func(chart.Point) chart.Point) (places []chart.Point) {
	for _, q := range points {
		places = append(places, place(q))
	}
	return places
}

func (s *sheet) marks(all map[mark][]chart.Point, place func(chart.Point) chart.Point) {
	isDense := len(all[markUsed])+len(all[markUnused]) >= denseFrom
	for _, m := range drawingOrder {
		s.symbols(m, placeAll(all[m], place), isDense)
	}
}

// symbols draws the marks of one kind as one path, and those within half a pixel only once: a day
// has a hundred thousand heartbeats.
func (s *sheet) symbols(m mark, places []chart.Point, small bool) {
	if len(places) == 0 {
		return
	}
	class, shape := string(m), shapes[m][0]
	if small {
		class, shape = class+" small", shapes[m][1]
	}
	fmt.Fprintf(&s.body, `<path class="%s" d="`, class)
	drawn := map[chart.Point]bool{}
	for _, q := range places {
		q = chart.Point{X: math.Round(2*q.X) / 2, Y: math.Round(2*q.Y) / 2}
		if !drawn[q] {
			drawn[q] = true
			fmt.Fprintf(&s.body, "M%g %g%s", q.X, q.Y, shape)
		}
	}
	s.body.WriteString(`"/>`)
}

func (s *sheet) trace(places []chart.Point) {
	s.body.WriteString(`<polyline class="trace" points="`)
	for _, q := range places {
		fmt.Fprintf(&s.body, "%.1f,%.1f ", q.X, q.Y)
	}
	s.body.WriteString(`"/>`)
}

func (s *sheet) line(x1, y1, x2, y2 float64, class string) {
	fmt.Fprintf(&s.body, `<line x1="%.1f" y1="%.1f" x2="%.1f" y2="%.1f" class="%s"/>`, x1, y1, x2, y2, class)
}

func (s *sheet) text(x, y float64, anchor, class, text string) {
	fmt.Fprintf(&s.body, `<text x="%.1f" y="%.1f" text-anchor="%s" class="%s">%s</text>`, x, y, anchor, class, html.EscapeString(cli.Printable(text)))
}
