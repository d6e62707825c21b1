package chart

import (
	"fmt"
	"html"
	"html/template"
	"math"
	"slices"
	"time"
)

// pauseMs is the interval above which one is a pause.
const pauseMs = 3000

// squared is the ECG paper under the lines of a strip.
type squared struct {
	*canvas
	Strip
	seconds     float64 // a line
	margin      float64 // before it, mm: for the calibration mark
	size        float64 // of what is written, 1 is 3 mm
	gain        float64 // mm/mV
	level       float64 // at which the strip rests, µV
	top, height float64
	over, under float64
}

// newSquared returns the paper for lines of so many seconds, around the level at which the strip rests.
func (s Strip) newSquared(level float64, gain int, seconds, margin, size float64) *squared {
	p := &squared{canvas: &canvas{w: margin + seconds*mmPerSecond}, Strip: s, seconds: seconds, margin: margin, size: size, gain: float64(gain), level: level}
	p.fit(s.reach(level, p.gain))
	return p
}

// fit makes a line high enough, in whole squares, for a trace that reaches so many mm over and under its level.
func (p *squared) fit(over, under float64) {
	p.over, p.under, p.height = over, under, square*math.Ceil((p.head()+over+under+p.foot())/square)
}

// drawLines draws all lines of the strip as one drawing.
func (p *squared) drawLines() template.HTML {
	for at := 0.0; at == 0 || at < p.Seconds()-.1; at += p.seconds {
		p.line(at)
		p.top += p.height
	}
	return sized(p.Label, func(*canvas) float64 { return p.top }, p.canvas)
}

// foot returns the room for the time and for events under a line.
func (p *squared) foot() float64 { return 5 * p.size }

// head returns the room for heartbeats and intervals over a line.
func (p *squared) head() float64 { return 4 * p.size }

// base returns the position of the baseline.
func (p *squared) base() float64 {
	return p.top + p.head() + (p.height-p.head()-p.foot())*p.over/(p.over+p.under)
}

// placeTrace returns how far below the top of a line the strip's level lies, mm. A line whose trace has drifted
// away is centred on its own samples. isCut reports that it is too large even so.
func (p *squared) placeTrace(from float64) (depth float64, isCut bool) {
	depth, part := p.base()-p.top, p.Part(from, from+p.seconds)
	if len(part.Microvolts) == 0 {
		return depth, false
	}
	mm := func(microvolts float64) float64 { return (microvolts - p.level) * p.gain / 1000 }
	highest, lowest := mm(float64(slices.Max(part.Microvolts))), mm(float64(slices.Min(part.Microvolts)))
	switch {
	case highest <= p.over && -lowest <= p.under:
		return depth, false
	case highest-lowest <= p.height:
		return (p.height + highest + lowest) / 2, false
	}
	return depth + mm(part.middle()), true
}

func (p *squared) x(second, from float64) float64 { return p.margin + (second-from)*mmPerSecond }

// line draws one line of the strip, starting at the given second.
func (p *squared) line(from float64) {
	width, base := p.seconds*mmPerSecond, p.base()
	depth, isCut := p.placeTrace(from)
	fmt.Fprintf(&p.b, `<rect x="0" y="%s" width="%s" height="%s" fill="url(#paper)"/>`, num(p.top), num(p.margin+width), num(p.height))
	// The calibration mark is a millivolt, for a fifth of a second.
	fmt.Fprintf(&p.b, `<path class="mark" d="M%s %sh1v-%[3]sh5v%[3]sh1"/>`, num((p.margin-7)/2), num(base), num(p.gain))
	fmt.Fprintf(&p.b, `<svg x="%s" y="%s" width="%s" height="%s" viewBox="%.2f %s %s %s"><use href="#%s" transform="scale(1 %s)"/></svg>`,
		num(p.margin), num(p.top), num(width), num(p.height), from*mmPerSecond, num(-depth), num(width), num(p.height), html.EscapeString(p.ID), num(p.gain/mmPerMillivolt))
	if isCut {
		p.text(1, p.top+p.head()+3*p.size, start, "len halo", "Trace cut off")
	}
	p.beats(from)
	p.drawEvents(from)
	at := p.From.Add(time.Duration(from * float64(time.Second)))
	p.text(1, p.top+p.height-.7, start, "halo", at.Format("15:04:05"))
}

// beats marks heartbeats, and writes the interval between two, in ms.
func (p *squared) beats(from float64) {
	for _, b := range p.Beats {
		if b.At >= from && b.At < from+p.seconds {
			fmt.Fprintf(&p.b, `<path class="heart" d="M%s %sh%sl%s %sz"/>`, num(p.x(b.At, from)-p.size), num(p.top+.6), num(2*p.size), num(-p.size), num(1.6*p.size))
		}
		p.writeInterval(b, from)
	}
}

// writeInterval writes the interval before a beat, if its middle is on the line that begins at from. At the ends
// of a line it omits an ordinary interval, and moves a pause inwards.
func (p *squared) writeInterval(b Beat, from float64) {
	centre := b.At - float64(b.RR)/2000
	if b.RR == 0 || centre < from || centre >= from+p.seconds {
		return
	}
	x, y := p.x(centre, from), p.top+3.2*p.size
	left, right := p.margin+4*p.size, p.w-4*p.size
	switch {
	case b.RR > pauseMs:
		p.text(min(max(x, left), right), y, middle, "len", fmt.Sprint(b.RR))
	case x > left && x < right:
		p.text(x, y, middle, "", fmt.Sprint(b.RR))
	}
}

// drawEvents brackets each event under the line that begins at from, and names it where there is
// room. Of overlapping events only the most urgent one is drawn.
func (p *squared) drawEvents(from float64) {
	type extent struct{ from, to float64 }
	free := func(taken []extent, e extent) bool {
		return !slices.ContainsFunc(taken, func(t extent) bool { return e.from < t.to-1 && t.from < e.to-1 })
	}
	brackets, labels := []extent{}, []extent{{0, 16 * p.size}} // the time stands there
	for _, e := range p.Events {
		begins, ends := p.secondsOf(e.Span)
		a, b := max(begins, from), min(ends, from+p.seconds, p.Seconds())
		bracket := extent{p.x(a, from), p.x(b, from)}
		if b-a < .1 || !free(brackets, bracket) {
			continue
		}
		brackets = append(brackets, bracket)
		p.span(bracket.from, bracket.to, p.top+p.height-4.2*p.size, 1, a == begins, b == ends)
		width := 1.8 * p.size * float64(len(e.Label))
		x := max(min(bracket.from, p.w-width), labels[0].to)
		if label := (extent{x, x + width}); free(labels, label) {
			labels = append(labels, label)
			p.text(x, p.top+p.height-.7, start, "len halo", e.Label)
		}
	}
}
