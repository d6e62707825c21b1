package chart

import (
	"html/template"
	"time"
)

// rowLeadIn is how many seconds a row shows before an event that is longer than the row.
const rowLeadIn = 2

// Row draws one line of the strip for paper, at [Strip.Gain]. It has all of the time [from, to) if
// that fits, and otherwise its beginning. The page must include [Strip.Trace].
func (s Strip) Row(from, to time.Time) template.HTML {
	begin, end := s.secondsOf(Span{From: from, To: to})
	centre := (begin + end) / 2
	if end-begin > paperSeconds {
		centre = begin - rowLeadIn + paperSeconds/2
	}
	return s.Excerpt(centre, centre).drawOnPaper(s.middle(), s.Gain())
}
