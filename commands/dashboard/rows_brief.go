package dashboard

import (
	"slices"

	"statnet/ecg/event"
	"statnet/roles/querier/report"
	"statnet/stat"
)

// forRow returns a copy of the patient that has only what her row says. It serves for
// [patient.Head] and [patient.Text], and not for her group or rank.
func (p patient) forRow() patient {
	if p.group() == unjudged {
		if p.hasConfirmed() { // the events lead, and the doubt follows them
			p.Open.Unjudged, p.Standing.Doubt = false, p.Open.Doubt
		}
		return p
	}
	if slices.ContainsFunc(p.Standing.Events, isAFOrPause) {
		p.omitMisfits()
	}
	if p.hasGraveEvent() && !isMinor(p.Open.Events[0]) {
		p.omitMinor()
	}
	return p
}

func isAFOrPause(e stat.Event) bool {
	return e.Kind == event.AtrialFibrillation || e.Kind == event.Pause
}

// isMinor reports whether an event ranks below AF. Unread time is not minor, because the signal may end with it.
func isMinor(e stat.Event) bool { return e.Priority() > event.PriorityAF && !e.Kind.Unread() }

// omitMisfits drops the doubt about beats that do not fit a regular rhythm, and keeps any other.
func (p *patient) omitMisfits() {
	c := p.openTrend
	c.RejectedBeats = 0
	doubt := report.FindingOf(c, p.To.Sub(p.From)).Doubt
	p.Open.Doubt, p.Standing.Doubt = doubt, doubt
}

// omitMinor drops the mean rate and the minor events.
func (p *patient) omitMinor() {
	c := p.openTrend
	c.Events = slices.DeleteFunc(slices.Clone(c.Events), isMinor)
	rest := report.FindingOf(c, p.To.Sub(p.From))
	p.Open.Also, p.Finding.ShortSVT = rest.Also, ""
	if rest.Mean != nil { // it comes last
		p.Open.Also = rest.Also[:len(rest.Also)-1]
	}
	p.Found = slices.DeleteFunc(slices.Clone(p.Found), func(f found) bool {
		worst := f.Events[0].Event
		isMean := p.Finding.Mean != nil && worst == *p.Finding.Mean
		return isMean || isMinor(worst)
	})
}
