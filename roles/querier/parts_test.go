package querier

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/roles/querier/failure"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/queriertest"
)

// TestSeriesSaysWhatIsMissing checks that an hour without a result, or with a result that lacks a
// gateway, makes the series partial (exit code 3).
func TestSeriesSaysWhatIsMissing(t *testing.T) {
	ended := func(o record.Outcome) failure.Kind { return failure.NoResult{Query: &fsm.Query{Outcome: o}} }
	notOpened := failure.Wrap(ended(record.OutcomeCohortTooSmall), failure.ErrNoResult)
	silent := failure.New(failure.LedgerUnavailable{})
	forged := failure.New(failure.CheckFailed{})
	notAllowed := failure.New(failure.PolicyRefusal{})
	nobody := failure.Wrap(ended(record.OutcomeNoAnswers), failure.ErrNoData)
	w, q := newFakeCluster(t)
	w.CatchUp(t, q.Ledger)
	rec := w.L.QueryRecord()
	full, lacks := record.OutcomeComplete, record.OutcomePartial
	for _, tt := range []struct {
		name    string
		hours   []any // outcome or error, one an hour
		partial bool
		err     error
	}{
		{"all answered", []any{full, full}, false, nil},
		{"a gateway is missing in the first hour", []any{lacks, full}, true, nil},
		{"a gateway is missing in the last hour", []any{full, lacks}, true, nil},
		{"one hour has too few patients", []any{full, notOpened}, true, nil},
		{"the plan of one hour has too few", []any{failure.New(failure.TooFewOthers{}), full}, true, nil},
		{"one hour has no heartbeats", []any{nobody, full}, false, nil},
		{"no hour has any", []any{nobody, nobody}, false, nobody},
		{"one hour finds no quorum", []any{silent, full}, true, nil},
		{"no hour is answered", []any{notOpened, silent}, false, silent},
		{"an empty hour hides no failure", []any{silent, nobody}, false, silent},
		{"nor an hour with too few", []any{nobody, notOpened}, false, notOpened},
		{"it is stopped after an answer", []any{full, context.Canceled}, true, nil},
		{"it is stopped before", []any{nobody, context.Canceled}, false, context.Canceled},
		{"a failed check ends it", []any{full, forged}, false, forged},
		{"and so does a query that is not allowed", []any{notAllowed, full}, false, notAllowed},
	} {
		t.Run(tt.name, func(t *testing.T) {
			const from = 1_795_000_200 / 3600 * 3600
			hours := []stat.Window{{From: from, To: from + 3600}, {From: from + 3600, To: from + 7200}}
			asked := 0
			a, err := joinParts(Request{Spec: stat.Spec{Statistic: stat.Series, Signal: stat.RR}, Purpose: "clinical"}, hours, func(hour Request) (*Result, error) {
				if h := hours[asked]; !hour.From.Equal(time.Unix(h.From, 0)) || !hour.To.Equal(time.Unix(h.To, 0)) || hour.Purpose != "clinical" {
					t.Errorf("query %d = %+v, want that of %v", asked, hour, h)
				}
				given := tt.hours[asked]
				asked++
				if err, ok := given.(error); ok {
					return nil, err
				}
				result, err := stat.ComputeCohort(stat.Spec{Statistic: stat.Series, Signal: stat.RR}, queriertest.Sums(t, stat.Spec{Statistic: stat.Series, Signal: stat.RR}), 3)
				return &Result{Query: &fsm.Query{Record: rec}, Result: result, Incomplete: given == lacks}, err
			}, q.coverageOfPart)
			if !errors.Is(err, tt.err) {
				t.Fatalf("error = %v, want %v", err, tt.err)
			}
			if err != nil {
				return
			}
			if a.Partial() != tt.partial || a.Parts != 2 || a.Window != (Window{from, from + 7200}) {
				t.Errorf("partial = %t, %d hours, window %v; want %t, 2 and both hours", a.Partial(), a.Parts, a.Window, tt.partial)
			}
			if points := a.Result.Value.Object.([]stat.SeriesPoint); len(points) != 2 {
				t.Errorf("%d points, want 2", len(points))
			}
		})
	}
}

func TestParts(t *testing.T) {
	now := time.Date(2026, 12, 22, 11, 50, 0, 0, time.UTC)
	for _, tt := range []struct {
		statistic          stat.Statistic
		hours              time.Duration
		parts, firstLength int64 // the latter in hours
		code               cli.Code
	}{
		{stat.Mean, 168, 0, 0, cli.OK},
		{stat.Series, -1, 0, 0, cli.Usage},
		{stat.Profile, 72, 0, 0, cli.OK},
		{stat.Profile, 73, 4, 1, cli.OK},
		{stat.Profile, 168, 7, 24, cli.OK},
		{stat.Profile, 672, 28, 24, cli.OK},
		{stat.Profile, 673, 0, 0, cli.Usage},
	} {
		t.Run(fmt.Sprint(tt.statistic, " of ", int(tt.hours)), func(t *testing.T) {
			ask := Request{Spec: stat.Spec{Statistic: tt.statistic}}
			ask.From, ask.To = WindowEndingNow(tt.hours*time.Hour, now)
			parts, err := ask.Parts(now)
			must.Equal(t, codeOf(err), tt.code)
			must.Equal(t, int64(len(parts)), tt.parts)
			if parts != nil {
				must.Equal(t, parts[0].To-parts[0].From, tt.firstLength*hour)
				must.Equal(t, parts[len(parts)-1].To, now.Truncate(time.Hour).Unix())
			}
		})
	}
}

func TestADryRunOfAWeekCountsItsDays(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{Statistics: "profile"})
	w, q := fakeClusterOf(t, l)
	q.Ledger = w.Follower(t)
	ask := lastHour(q)
	ask.Spec.Statistic, ask.From = stat.Profile, ask.To.Add(-168*time.Hour)
	must.Equal(t, q.ChooseHourlyStatistic(ask).Spec.Statistic, stat.Profile)
	f, err := q.DryRun(t.Context(), ask, false)
	must.OK(t, err)
	must.Equal(t, f.Unknown, "each day is planned after the result of the day before")
	d := f.Draft()
	must.Equal(t, d.Queries, 7)
	must.Equal(t, d.Record.To-d.Record.From, 168*hour)
}

// TestTheDaysOfAProfile joins days without heartbeats, without a result, and with one open hour.
func TestTheDaysOfAProfile(t *testing.T) {
	w, q := newFakeCluster(t)
	w.CatchUp(t, q.Ledger)
	const to = 1_795_000_200 / hour * hour
	spec := stat.Spec{Statistic: stat.Profile, Signal: stat.RR, Cells: 1, Closed: true}
	errs := []error{failure.ErrNoData, failure.New(failure.TooFewOthers{}), nil, nil}
	a, err := joinParts(Request{Spec: spec}, stat.Days(to-74*hour, to), func(part Request) (*Result, error) {
		err := errs[0]
		errs = errs[1:]
		r := queriertest.Result(t, spec)
		if err == nil {
			err = r.Date(part.From.Unix(), part.To.Unix(), []uint64{4}, 3)
		}
		return &Result{Query: &fsm.Query{Record: w.L.QueryRecord()}, Result: r}, err
	}, q.coverageOfPart)
	must.OK(t, err)
	must.Equal(t, a.Partial(), true)
	for _, m := range a.coverage.parts(false) {
		must.Equal(t, m.Reason, "suppressed")
	}
	var beats strings.Builder
	for i, c := range a.Result.Value.Object.([]stat.ProfileCell) {
		must.Equal(t, c.From, to-int64(74-i)*hour)
		if c.Beats != nil {
			fmt.Fprintf(&beats, "%d:%d ", i, c.Beats.Count)
		}
	}
	must.Equal(t, beats.String(), "0:0 1:0 26:17600 50:17600 ")
	must.Equal(t, a.Result.Also[0].Value, "73.619632") // 60,000 / 815 ms
	must.Equal(t, a.Result.RejectedBeats, stat.Cell{Closed: true})
	must.Equal(t, a.Result.Notes[:2], []string{"1 of 4 days were not answered", "46 of 74 cells of 1 h have too few patients and were suppressed"})
}

func TestAMissingPartNamesItsCause(t *testing.T) {
	w, q := newFakeCluster(t)
	l := w.L
	query, _ := queriertest.RunQuery(l, "gateway/gw-1")
	w.CatchUp(t, q.Ledger)
	reasons := func(cause failure.Kind) (out []string) {
		for _, m := range q.coverageOfPart(query.Record, stat.Window(windowOfQuery(query)), failure.Wrap(cause, failure.ErrNoResult)).parts(false) {
			out = append(out, m.Gateway+" "+m.Reason)
		}
		return unique(out)
	}
	must.Equal(t, reasons(failure.NoResult{Query: query, Excluded: query.Excluded()}), []string{"gw-1 query_failed", "gw-2 gateway_silent", "gw-3 gateway_silent"})
	must.Equal(t, reasons(failure.Overlap{}), []string{"gw-1 suppressed", "gw-2 suppressed", "gw-3 suppressed"})
}
