package chart

import (
	"cmp"
	"fmt"
	"html/template"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Strip is a stretch of ECG, drawn on ECG paper at 25 mm/s and at each of the [Gains]. Its drawings
// are measured in millimetres, and its times in seconds since its start.
type Strip struct {
	ID         string    // of its line in the page
	From       time.Time // in the reader's zone
	RateHz     float64
	Microvolts []int32
	Beats      []Beat  // empty if detection is unreliable
	Events     []Event // most urgent first
	Label      string

	printed [2]float64 // the seconds from and to which paper shows it; zero: all of it
}

// Beat is a heartbeat.
type Beat struct {
	At float64
	RR int // since the one before it, ms; 0: not known
}

const (
	mmPerSecond       = 25
	mmPerMillivolt    = 10
	square            = 5      // mm
	stepUV            = 10     // of the line: 0.1 mm
	paperSeconds      = 7.5    // on a line of A4
	maxOver, maxUnder = 30, 20 // mm at the standard gain: larger deflections are cut off
)

// Gains are the amplitudes at which a strip is drawn, mm/mV. The page shows the drawings of one:
// they have the class "g" followed by the gain.
var Gains = []int{5, mmPerMillivolt, 20}

// Gain returns the gain to show first: the standard one, unless it would cut the trace off.
func (s Strip) Gain() int {
	if over, under := s.reach(s.middle(), mmPerMillivolt); over >= maxOver || under >= maxUnder {
		return Gains[0]
	}
	return mmPerMillivolt
}

// Seconds returns the length of the strip.
func (s Strip) Seconds() float64 { return float64(len(s.Microvolts)) / s.RateHz }

// Part returns the part of the strip between two times.
func (s Strip) Part(from, to float64) Strip {
	i, j := s.sample(from), s.sample(to)
	begin := float64(i) / s.RateHz
	s.From, s.Microvolts = s.From.Add(time.Duration(begin*float64(time.Second))), s.Microvolts[i:j]
	s.Beats = slices.Clone(s.Beats)
	for n := range s.Beats {
		s.Beats[n].At -= begin
	}
	return s
}

// Excerpt returns the strip with only the lines that hold the given seconds on paper, centred on them.
func (s Strip) Excerpt(from, to float64) Strip {
	length := paperSeconds * max(math.Ceil((to-from)/paperSeconds), 1)
	from = max(min((from+to-length)/2, s.Seconds()-length), 0)
	s.printed = [2]float64{from, min(from+length, s.Seconds())}
	return s
}

func (s Strip) sample(second float64) int {
	return min(max(int(math.Round(second*s.RateHz)), 0), len(s.Microvolts))
}

// middle returns the baseline of the strip.
func (s Strip) middle() float64 {
	sorted := slices.Sorted(slices.Values(s.Microvolts))
	return float64(sorted[len(sorted)/2])
}

// Trace returns the SVG definition of the trace, to which all drawings of the strip refer. A page
// includes it once.
func (s Strip) Trace() template.HTML {
	return template.HTML(`<svg class="defs" width="0" height="0" aria-hidden="true"><defs>` + s.path() + `</defs></svg>`)
}

func (s Strip) path() string {
	var d strings.Builder
	middle, last := s.middle(), 0
	for i, v := range s.Microvolts {
		y := int(math.Round((middle - float64(v)) / stepUV))
		if i == 0 {
			fmt.Fprintf(&d, "M0 %dl", y)
		} else {
			fmt.Fprintf(&d, "1 %d ", y-last)
		}
		last = y
	}
	return fmt.Sprintf(`<path id="%s" class="trace" d="%s" transform="scale(%s %s)"/>`, template.HTMLEscapeString(s.ID), strings.TrimSpace(d.String()),
		strconv.FormatFloat(mmPerSecond/s.RateHz, 'g', 8, 64), strconv.FormatFloat(mmPerMillivolt*stepUV/1000.0, 'g', 8, 64))
}

// reach returns how far the trace goes over and under a level at a gain, mm. The upper part has
// room for the calibration mark.
func (s Strip) reach(middle, gain float64) (over, under float64) {
	limit := max(gain/mmPerMillivolt, 1)
	mm := func(v int32) float64 { return (float64(v) - middle) * gain / 1000 }
	return min(max(mm(slices.Max(s.Microvolts)), .6*gain), maxOver*limit), min(max(-mm(slices.Min(s.Microvolts)), .3*gain), maxUnder*limit)
}

// Whole draws the strip, line after line, at each gain: for a wide screen, a narrow one, and true to scale for A4.
func (s Strip) Whole() (out template.HTML) {
	level := s.middle()
	for _, gain := range Gains {
		wide, narrow := s.newSquared(level, gain, 10, 15, 1), s.newSquared(level, gain, 5, 10, 1.4)
		wide.class, narrow.class = fmt.Sprintf("ecg wide screen g%d", gain), fmt.Sprintf("ecg narrow screen g%d", gain)
		out += wide.drawLines() + narrow.drawLines() + s.drawOnPaper(level, gain)
	}
	return out
}

// drawOnPaper makes a drawing of each printed line, so that a sheet can end between two.
func (s Strip) drawOnPaper(level float64, gain int) template.HTML {
	from, to := s.printed[0], cmp.Or(s.printed[1], s.Seconds())
	p := s.newSquared(level, gain, paperSeconds, 7.5, 1)
	if part := s.Part(from, to); len(part.Microvolts) > 0 {
		p.fit(part.reach(level, p.gain))
	}
	out := template.HTML(fmt.Sprintf(`<div class="ecg onpaper g%d" role="img" aria-label="%s">`, gain, template.HTMLEscapeString(s.Label)))
	for at := from; at == from || at < to-.1; at += paperSeconds {
		p.canvas = &canvas{w: p.w}
		out += sized("", func(*canvas) float64 { p.line(at); return p.height }, p.canvas)
	}
	return out + "</div>"
}

// Small draws the whole strip as a thumbnail, with a grid line each second.
func (s Strip) Small() template.HTML {
	const width, height = 248, 58
	return sized(s.Label, func(v *canvas) float64 {
		over, under := s.reach(s.middle(), 1) // at 1 mm/mV nothing is cut off
		over, under = over*mmPerMillivolt, under*mmPerMillivolt
		perMM, perSecond := (height-12)/(over+under), width/s.Seconds()
		for i := 1.0; i < s.Seconds(); i++ {
			v.line(i*perSecond, 0, i*perSecond, height, "grid")
		}
		base := 3 + over*perMM
		fmt.Fprintf(&v.b, `<g transform="translate(0 %s) scale(%.4f %.4f)">%s</g>`, num(base), perSecond/mmPerSecond, perMM, s.path())
		for _, e := range s.Events {
			from, to := s.secondsOf(e.Span)
			if to > 0 && from < s.Seconds() {
				v.span(max(from, 0)*perSecond, min(to, s.Seconds())*perSecond, height-5, 3, from >= 0, to <= s.Seconds())
				break
			}
		}
		return height
	}, &canvas{w: width, class: "thumb"})
}

// secondsOf returns the bounds of a span in seconds since the strip began.
func (s Strip) secondsOf(t Span) (from, to float64) {
	return t.From.Sub(s.From).Seconds(), t.To.Sub(s.From).Seconds()
}

// span measures a length between two places. begins and ends say where it does not go on.
func (c *canvas) span(from, to, y, size float64, begins, ends bool) {
	fmt.Fprintf(&c.b, `<path class="span" d="M%s %sH%s`, num(from), num(y), num(to))
	if begins {
		fmt.Fprintf(&c.b, "M%s %sv%s", num(from), num(y-size), num(2*size))
	}
	if ends {
		fmt.Fprintf(&c.b, "M%s %sv%s", num(to), num(y-size), num(2*size))
	}
	c.b.WriteString(`"/>`)
}
