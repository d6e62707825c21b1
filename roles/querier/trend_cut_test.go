package querier

import (
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/roles/querier/report"
	"statnet/stat"
	"statnet/test/level"
	"statnet/test/must"
)

func TestEveryCutOfATypedWindowIsKnown(t *testing.T) {
	at := func(day, hour, minute int) time.Time { return time.Date(2026, 12, day, hour, minute, 0, 0, time.UTC) }
	now := at(22, 12, 11)
	between := func(from, to time.Time) Request { return Request{From: from, To: to} }
	for name, tt := range map[string]struct {
		ask  Request
		want []stat.Period
	}{
		"24 hours":           {ask: between(WindowEndingNow(24*time.Hour, now))},
		"whole epochs":       {ask: between(at(22, 8, 0), at(22, 8, 10))},
		"widened":            {ask: between(at(22, 7, 58), at(22, 8, 9)).Widen(now)},
		"an odd length":      {ask: between(WindowEndingNow(17*time.Minute, now)), want: []stat.Period{{From: at(22, 11, 48), To: at(22, 11, 50)}}},
		"the last minutes":   {ask: between(at(22, 8, 0), at(22, 8, 9)), want: []stat.Period{{From: at(22, 8, 5), To: at(22, 8, 9)}}},
		"until tomorrow":     {ask: between(at(22, 8, 0), at(23, 8, 0)), want: []stat.Period{{From: at(22, 12, 5), To: now}}},
		"widened, until now": {ask: between(at(22, 8, 1), now).Widen(now), want: []stat.Period{{From: at(22, 12, 5), To: now}}},
		"widened, too long":  {ask: between(at(14, 8, 9), at(21, 8, 9)).Widen(now), want: []stat.Period{{From: at(14, 8, 9), To: at(14, 8, 10)}}},
	} {
		t.Run(name, func(t *testing.T) {
			w, err := Snap(tt.ask.From, tt.ask.To, now)
			must.OK(t, err)
			rec := &record.Query{From: uint64(w.From), To: uint64(w.To), NotAfter: uint64(now.Add(maxAhead).UnixMilli() + 400)}
			must.Equal(t, tt.ask.cutFrom(rec), tt.want)
		})
	}
}

func TestAFetchedTrendKnowsItsCut(t *testing.T) {
	level.SkipIfQuick(t)
	for _, isWidened := range []bool{false, true} {
		m, q := newTrends(t, false)
		ask := trendAsk(q, "p-0001")
		if isWidened {
			ask = ask.Widen(q.Now())
		}
		a, err := q.Run(t.Context(), ask)
		must.OK(t, err)
		want := q.output(a).Cut
		must.Contains(t, want, "the result leaves out")
		kept := theQuery(t, q)
		q.Ledger = m.Follower(t)
		later, err := q.Fetch(t.Context(), kept, Request{})
		must.OK(t, err)
		must.Equal(t, q.output(later).Cut, want)

		again, err := kept.Repeat(time.Hour, q.Now())
		must.OK(t, err)
		q.Ledger = m.Follower(t)
		a, err = q.Run(t.Context(), again)
		must.OK(t, err)
		must.Equal(t, len(report.TrendsOf(a.Result)[0].Summary.Cut), 0)
	}
}
