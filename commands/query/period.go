package query

import (
	"cmp"
	"strings"
	"time"

	"statnet/roles/querier"
)

// period is a half-open range of time. The zero value is empty.
type period struct{ from, to time.Time }

// typedPeriod returns the past part of the request's window. It is empty if the flags give only a
// length, because the user then has no particular minute in mind.
func (f *flags) typedPeriod(ask querier.Request, now time.Time) period {
	start, err := parseTime(cmp.Or(f.window, f.from), now)
	isLength := err == nil && start.length
	if isLength && f.endsNow() {
		return period{}
	}
	return period{ask.From, ask.To}.before(now)
}

// endsNow reports whether --to has its default.
func (f *flags) endsNow() bool {
	return f.to == "" || strings.EqualFold(strings.TrimSpace(f.to), "now")
}

// before returns the part of the period before t.
func (p period) before(t time.Time) period {
	if t.Before(p.to) {
		p.to = t
	}
	return p
}

// since returns the part of the period from t on.
func (p period) since(t time.Time) period {
	if t.After(p.from) {
		p.from = t
	}
	return p
}

// String returns the period in local time, with seconds only if it has any.
func (p period) String() string {
	clock := "15:04"
	if p.from.Second() != 0 || p.to.Second() != 0 {
		clock = time.TimeOnly
	}
	return p.from.Local().Format("2 Jan "+clock) + " to " + p.to.Local().Format(clock+" MST")
}

// describeCut names the parts of the period that lie outside a result's window, or returns "".
func (p period) describeCut(window period) string {
	var omitted []string
	for _, part := range []period{p.before(window.from), p.since(window.to)} {
		if part.from.Before(part.to) {
			omitted = append(omitted, part.String())
		}
	}
	if omitted == nil {
		return ""
	}
	return "the window was rounded, so the result leaves out " + strings.Join(omitted, " and ")
}
