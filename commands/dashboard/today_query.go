package dashboard

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	"statnet/commands/query/explain"
	"statnet/internal/cli"
	"statnet/roles/querier"
	"statnet/roles/querier/failure"
	"statnet/stat"
)

// recentWindow is a window that ends now. Value stands for it in a form.
type recentWindow struct {
	Value, Title string
	length       time.Duration
}

// todayWindows are the windows that the pages offer, the shortest first.
var todayWindows = []recentWindow{{"24h", "24 hours", 24 * time.Hour}, {"72h", "3 days", 72 * time.Hour}, {"168h", "7 days", 168 * time.Hour}}

func (w recentWindow) endingNow() (from, to time.Time) {
	return querier.WindowEndingNow(w.length, time.Now())
}

// trendTimeout returns the time limit for a trend of the given length. It is short, because a course is not
// aggregated and should not wait for an unresponsive gateway.
func trendTimeout(length time.Duration) time.Duration {
	const perDay = 20 * time.Second
	days := length.Round(24*time.Hour) / (24 * time.Hour)
	return perDay * min(max(days, 1), 7)
}

// queryToday queries a recent window of all patients whose trends the querier may see, with one query for each
// rule of the policy that this needs.
func (s *server) queryToday(w http.ResponseWriter, r *http.Request) {
	wanted := cmp.Or(r.PostFormValue("window"), todayWindows[0].Value)
	i := slices.IndexFunc(todayWindows, func(w recentWindow) bool { return w.Value == wanted })
	if i < 0 {
		s.renderError(w, http.StatusUnprocessableEntity, "Today offers no such period", "Go back and reload the page.")
		return
	}
	window := todayWindows[i]
	from, to := window.endingNow()
	groups := querier.DividePatients(s.desk.roster(), s.desk.querier.ID, true)
	if len(groups) == 0 { // the querier says which right is missing
		groups = []querier.TrendGroup{{Spec: stat.Spec{Statistic: stat.Course, Signal: stat.RR}}}
	}
	var requests []querier.Request
	for _, g := range groups {
		requests = append(requests, querier.Request{Spec: g.Spec, Patients: g.Patients, From: from, To: to, MinCohort: 1, Timeout: trendTimeout(window.length)})
	}
	patients := querier.PatientsOf(groups)
	s.queueTask(w, r, "/", &task{Title: "the last " + window.Title + " of " + cli.Count(len(patients), "patient"), Statistic: stat.Course, patients: patients, until: to,
		get: func(ctx context.Context) (*querier.Result, error) { return s.desk.runAll(ctx, requests) }})
}

// runAll runs queries in turn, and returns the last result or the first error. One that fails does not
// stop the others, unless all of them would wait for the ledger in vain.
func (d *desk) runAll(ctx context.Context, requests []querier.Request) (last *querier.Result, first error) {
	for _, request := range requests {
		result, err := d.runQuery(ctx, d.querier, request)
		last, first = result, cmp.Or(first, err)
		if _, noLedger := explain.KindOf(err).(failure.LedgerUnavailable); noLedger || ctx.Err() != nil {
			return nil, cmp.Or(err, ctx.Err())
		}
	}
	return last, first
}
