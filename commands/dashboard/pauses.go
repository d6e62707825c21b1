package dashboard

import (
	"cmp"
	"fmt"
	"slices"

	"statnet/internal/chart"
	"statnet/internal/page"
	"statnet/roles/querier"
	"statnet/stat"
)

// maxPrinted is how many pauses a sheet has room for.
const maxPrinted = 30

// seconds is the length of a pause as people read it.
func seconds(p stat.Pause) string { return fmt.Sprintf("%.1f", float64(p.Ms)/1000) }

// byLength puts the longest pause first, and after all others those that may be none.
func byLength(a, b stat.Pause) int {
	return cmp.Or(trueFirst(!a.Disturbed, !b.Disturbed), cmp.Compare(b.Ms, a.Ms), a.From.Compare(b.From))
}

// longest is the pause to look at; nil if the time of none is known.
func (p patient) longest() *stat.Pause {
	if len(p.Pauses) == 0 {
		return nil
	}
	longest := slices.MinFunc(p.Pauses, byLength)
	return &longest
}

// unclear counts the pauses in which an electrode may have moved.
func (p patient) unclear() (n uint64) {
	for _, q := range p.Pauses {
		if q.Disturbed {
			n++
		}
	}
	return n
}

// headOfPauses says how long the longest was, or how many there were if that is not known.
func (p patient) headOfPauses(f found) string {
	switch l := p.longest(); {
	case l == nil:
		return querier.Count(int(f.Pauses), "pause") + " over 3 s"
	case f.Unclear:
		return "Unclear pause of " + seconds(*l) + " s"
	default:
		return "Pause of " + seconds(*l) + " s"
	}
}

// wherePauses says when the longest was, and what else there was.
func (p patient) wherePauses(f found) string {
	l, unclear := p.longest(), p.unclear()
	if l == nil {
		return p.span(f.Times)
	}
	out := "at " + p.clock(l.From)
	if l.NoECG {
		out += ", without ECG"
	}
	if f.Unclear {
		out += ": the ECG moves so much that an electrode may have moved"
		if unclear > 1 {
			out += fmt.Sprintf(". So it does in %d more", unclear-1)
		}
		return out
	}
	if more := f.Pauses - min(unclear+1, f.Pauses); more > 0 {
		out += fmt.Sprintf(", and %d more over 3 s", more)
	}
	if unclear > 0 {
		out += fmt.Sprintf("; %d unclear", unclear)
	}
	return out
}

// pauseFigures are those of a page that begin with pauses.
func (p patient) pauseFigures() (out []page.Figure) {
	if l := p.longest(); l != nil && !l.Disturbed {
		out = append(out, page.Figure{Name: "Longest pause", Value: seconds(*l), Unit: "s at " + p.clock(l.From), Look: true})
	}
	f := page.Figure{Name: "Pauses over 3 s", Value: fmt.Sprint(p.Finding.Pauses), Look: p.Finding.Pauses > p.unclear()}
	if n := p.unclear(); n > 0 {
		f.Unit = fmt.Sprintf("%d unclear", n)
	}
	return append(out, f)
}

// line is a pause in a list.
type line struct{ At, Seconds, Text string }

func (p patient) list(pauses []stat.Pause) (out []line) {
	for _, q := range pauses {
		l := line{At: q.From.Local().Format("15:04:05"), Seconds: seconds(q)}
		switch {
		case q.Disturbed:
			l.Text = "unclear"
		case q.NoECG:
			l.Text = "without ECG"
		}
		out = append(out, l)
	}
	return out
}

// AllPauses are those of which the time is known.
func (p patient) AllPauses() []line { return p.list(p.Pauses) }

// Printed are the longest of them, in the order of their times.
func (p patient) Printed() []line {
	longest := slices.SortedFunc(slices.Values(p.Pauses), byLength)
	longest = longest[:min(len(longest), maxPrinted)]
	slices.SortFunc(longest, func(a, b stat.Pause) int { return a.From.Compare(b.From) })
	return p.list(longest)
}

// drawn are pauses as charts have them.
func drawn(pauses []stat.Pause) (out []chart.Pause) {
	for _, q := range pauses {
		out = append(out, chart.Pause{From: q.From.Local(), Seconds: float64(q.Ms) / 1000, Unclear: q.Disturbed})
	}
	return out
}
