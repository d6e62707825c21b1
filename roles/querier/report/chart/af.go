package chart

import (
	"fmt"
	"html/template"
	"slices"
	"time"
)

// AFTimeline shows when a patient was in atrial fibrillation (AF). Each epoch is a column that AF fills from
// below and unread time from above, so many short episodes do not look like one long one. Its times are in
// the reader's time zone.
type AFTimeline struct {
	Rows  []AFRow // the whole window, or each of its calendar days
	Label string  // text alternative for screen readers
}

// AFRow is a line of an [AFTimeline].
type AFRow struct {
	Name, Burden string      // of a calendar day
	Epochs       []AFEpoch   // consecutive; at least one
	Onsets       []time.Time // of episodes
}

// AFEpoch divides five minutes into shares from 0 to 1. The rest had no AF.
type AFEpoch struct {
	From                   time.Time
	AF, Unread, Unsearched float64
}

// Heights in a timeline.
const (
	onsetHeight = 7
	leastAF     = 4 // so that the shortest episode is visible
)

// Row draws the timeline without labels, to stand under [Trend.Row].
func (t AFTimeline) Row() template.HTML {
	var all AFRow
	for _, r := range t.Rows {
		all.Epochs, all.Onsets = append(all.Epochs, r.Epochs...), append(all.Onsets, r.Onsets...)
	}
	return twice(t.Label, rowWidth, func(v *canvas) float64 {
		a := area{canvas: v, Trend: all.window(), top: onsetHeight, bottom: onsetHeight + 12}
		a.drawAF(all)
		return a.bottom + 1
	})
}

// Whole draws the timeline with its axis, at the sizes of [Trend.Day].
func (t AFTimeline) Whole() template.HTML {
	if len(t.Rows) > 1 {
		return thrice(t.Label, t.drawDays)
	}
	return thrice(t.Label, func(v *canvas) float64 {
		a := area{canvas: v, Trend: t.Rows[0].window(), left: laneNamesWidth, right: 4, top: onsetHeight, bottom: onsetHeight + 32}
		full := "100 %"
		if v.narrow {
			a.left, full = axisWidth, "100"
		}
		a.text(a.left-6, a.top+8, end, "", full)
		a.text(a.left-6, a.bottom, end, "", "0")
		a.drawAF(t.Rows[0])
		a.clock(a.bottom + 15)
		return a.bottom + 19
	})
}

// drawDays draws the days under each other, on one axis of the time of day.
func (t AFTimeline) drawDays(v *canvas) float64 {
	a := area{canvas: v, To: time.Time{}.Add(24 * time.Hour), left: laneNamesWidth, right: 48}
	if v.narrow {
		a.left = 50
	}
	for _, r := range t.Rows {
		a.top = a.bottom + onsetHeight + 1
		a.bottom = a.top + 16
		a.text(a.left-6, a.bottom-4, end, "k", r.Name)
		a.text(a.w, a.bottom-4, end, "k", r.Burden)
		a.drawAF(r.byTimeOfDay())
	}
	a.clock(a.bottom + 15)
	return a.bottom + 19
}

func (r AFRow) window() Trend {
	return Trend{From: r.Epochs[0].From, To: r.Epochs[len(r.Epochs)-1].From.Add(five)}
}

// byTimeOfDay moves a row to the day of the zero time. An hour that the clocks repeat is drawn over itself.
func (r AFRow) byTimeOfDay() (out AFRow) {
	move := func(t time.Time) time.Time { return time.Date(1, 1, 1, t.Hour(), t.Minute(), t.Second(), 0, time.UTC) }
	for _, e := range r.Epochs {
		e.From = move(e.From)
		out.Epochs = append(out.Epochs, e)
	}
	for _, t := range r.Onsets {
		out.Onsets = append(out.Onsets, move(t))
	}
	return out
}

// eachRun calls draw for each run of adjacent epochs that have the same share, unless that is 0.
func (r AFRow) eachRun(share func(AFEpoch) float64, draw func(Span, float64)) {
	first := 0
	for i, e := range r.Epochs {
		to := e.From.Add(five)
		if i+1 < len(r.Epochs) && r.Epochs[i+1].From.Equal(to) && share(r.Epochs[i+1]) == share(e) {
			continue
		}
		if share(e) > 0 {
			draw(Span{r.Epochs[first].From, to}, share(e))
		}
		first = i + 1
	}
}

func (a area) drawAF(r AFRow) {
	height := a.bottom - a.top
	fromTop := func(class string) func(Span, float64) {
		return func(s Span, share float64) { a.span(s, a.top, share*height, class) }
	}
	a.b.WriteString(`<g fill="url(#dots)">`)
	r.eachRun(func(e AFEpoch) float64 { return e.Unsearched }, fromTop("unsearched"))
	a.b.WriteString(`</g>`)
	r.eachRun(func(e AFEpoch) float64 { return e.Unread }, fromTop("unread"))
	r.eachRun(func(e AFEpoch) float64 { return e.AF }, func(s Span, share float64) {
		filled := max(share*height, leastAF)
		a.span(s, a.bottom-filled, filled, "af")
	})
	r.eachRun(func(AFEpoch) float64 { return 1 }, fromTop("frame"))
	free := 0.0 // onsets that are too close share a mark
	for _, t := range slices.SortedFunc(slices.Values(r.Onsets), time.Time.Compare) {
		if x := a.x(t); x >= free {
			fmt.Fprintf(&a.b, `<path d="M%s %sl-3-5h6z" class="comb"/>`, num(x), num(a.top-1))
			free = x + 6
		}
	}
}
