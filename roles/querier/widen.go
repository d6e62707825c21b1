package querier

import (
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/stat"
)

// Widen returns the request of a trend with its window extended to whole epochs, so that [Snap] drops nothing.
// The window ends no later than the newest epoch that can be queried at time now, and loses its
// first minutes if it would become too long or too old; the result then says so. A window that is too long or too recent in
// any case is unchanged, so that its error names the times that the user gave.
func (a Request) Widen(now time.Time) Request {
	const epoch = record.WindowGrain * time.Second
	roundUp := func(t time.Time) time.Time { return t.Add(epoch - 1).Truncate(epoch) }
	const longest = stat.MaxTrend * epoch
	end := a.To
	if _, newest := WindowEndingNow(0, now); end.After(newest) {
		end = newest
	}
	isTooRecent := !a.From.Before(end)
	isTooLong := end.Truncate(epoch).Sub(roundUp(a.From)) > longest
	if isTooRecent || isTooLong {
		return a
	}
	typed := stat.Period{From: a.From.UTC(), To: a.To.UTC()}
	a.To = roundUp(end)
	if start := a.From.Truncate(epoch); !start.Before(hourlyBefore(now)) {
		a.From = start
	}
	if a.To.Sub(a.From) > longest {
		a.From = a.To.Add(-longest)
	}
	if a.From.After(typed.From) || a.To.Before(typed.To) {
		a.typed = typed
	}
	return a
}

// hourlyBefore returns the time before which a query that is planned now may find only hourly sums.
func hourlyBefore(now time.Time) time.Time {
	return unixTime(fsm.HourlyBefore(&record.Query{NotAfter: uint64(now.Add(maxAhead).UnixMilli())}))
}
