package chart

import (
	"fmt"
	"slices"
)

// Heights of a lane of events. A narrow chart writes the lane's name above it.
const (
	laneHeight       = 15
	narrowLaneHeight = 25
	barHeight        = 9
)

// visibleEvents returns the events that overlap the area, the most urgent one last, so that it is drawn on top.
func (a area) visibleEvents() []Event {
	out := slices.DeleteFunc(slices.Clone(a.Events), func(e Event) bool { return !e.From.Before(a.To) || e.To.Before(a.From) })
	slices.Reverse(out)
	return out
}

// drawEvents fills the time of each event with one of two classes: for new findings, and for the rest.
func (a area) drawEvents(events []Event, y, height float64, urgent, quiet string) {
	for _, e := range events {
		switch {
		case e.Minor: // hundreds of bars would look like one long event
			a.rect(max(a.x(e.From), a.left), y, 0.7, height, quiet)
		case e.Quiet:
			a.span(e.Span, y, height, quiet)
		default:
			a.span(e.Span, y, height, urgent)
		}
	}
}

// findings returns the visible events that describe the heart and not the signal, without the minor ones.
func (a area) findings() []Event {
	return slices.DeleteFunc(a.visibleEvents(), func(e Event) bool { return e.Technical || e.Minor })
}

// drawEventRates draws the rate of each event that has one. Means of five minutes hide short events.
func (a area) drawEventRates() {
	for _, e := range a.findings() {
		if e.Rate > 0 {
			a.drawEvents([]Event{e}, a.y(e.Rate)-1.25, 2.5, "comb", "unclear")
		}
	}
}

// drawLanes draws one lane for each name of an event, from top down, and returns where they end.
func (a area) drawLanes(top float64) float64 {
	var names []string
	events := a.visibleEvents()
	for _, e := range slices.Backward(events) {
		if !slices.Contains(names, e.Lane) {
			names = append(names, e.Lane)
		}
	}
	for _, name := range names {
		if a.narrow {
			a.text(a.left, top+11, start, "k", name)
			top += narrowLaneHeight
		} else {
			top += laneHeight
			a.text(a.left-6, top-1, end, "k", name)
		}
		a.rect(a.left, top-barHeight-1, a.w-a.left-a.right, barHeight, "night")
		a.drawEvents(slices.DeleteFunc(slices.Clone(events), func(e Event) bool { return e.Lane != name }), top-barHeight-1, barHeight, "comb", "unclear")
	}
	return top
}

// drawMarks puts numbers over the chart, each with a line to its time. Numbers with close times
// stand beside each other.
func (a area) drawMarks(marks []Mark) {
	const apart, radius = 20, 9
	marks = slices.DeleteFunc(slices.Clone(marks), func(m Mark) bool { return m.At.Before(a.From.Add(-five)) || m.At.After(a.To) })
	slices.SortStableFunc(marks, func(m, n Mark) int { return m.At.Compare(n.At) })
	step, x := min(apart, (a.w-2*radius)/float64(max(len(marks), 1))), 0.0
	for i, m := range marks {
		at := max(a.x(m.At), a.left)
		x = min(max(at, x+step), a.w-radius-step*float64(len(marks)-1-i))
		a.canvas.line(x, 2*radius, at, a.top, "at")
		circle, digits := "heart", "on"
		if m.Quiet {
			circle, digits = "paper at", "k"
		}
		fmt.Fprintf(&a.b, `<circle cx="%s" cy="9" r="%d" class="%s"/>`, num(x), radius, circle)
		a.text(x, 13, middle, digits, fmt.Sprint(m.Number))
	}
}
