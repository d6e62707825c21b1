package query

import (
	"cmp"
	"strings"
	"time"

	"statnet/roles/querier"
	"statnet/stat"
)

// typedPeriod returns the past part of the request's window. It is empty if the flags give only a
// length, because the user then has no particular minute in mind.
func (f *flags) typedPeriod(ask querier.Request, now time.Time) stat.Period {
	if f.givesOnlyLength(now) {
		return stat.Period{}
	}
	return stat.Period{From: ask.From, To: ask.To}.Before(now)
}

// givesOnlyLength reports whether the flags give the length of a window that ends now.
func (f *flags) givesOnlyLength(now time.Time) bool {
	start, err := parseTime(cmp.Or(f.window, f.from), now)
	return err == nil && start.length && f.endsNow()
}

// endsNow reports whether --to has its default.
func (f *flags) endsNow() bool {
	return f.to == "" || strings.EqualFold(strings.TrimSpace(f.to), "now")
}
