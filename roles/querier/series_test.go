package querier

import (
	"errors"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/roles/querier/failure"
	"statnet/stat"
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
		{"one hour has no heartbeats", []any{nobody, full}, false, nil},
		{"no hour has any", []any{nobody, nobody}, false, nobody},
		{"one hour finds no quorum", []any{silent, full}, true, nil},
		{"no hour is answered", []any{silent, notOpened}, false, notOpened},
		{"a failed check ends it", []any{full, forged}, false, forged},
		{"and so does a query that is not allowed", []any{notAllowed, full}, false, notAllowed},
	} {
		t.Run(tt.name, func(t *testing.T) {
			const from = 1_795_000_200 / 3600 * 3600
			hours := []stat.Window{{From: from, To: from + 3600}, {From: from + 3600, To: from + 7200}}
			asked := 0
			a, err := runHours(Request{Spec: stat.Spec{Statistic: stat.Series, Signal: stat.RR}, Purpose: "clinical"}, Window{from, from + 7200}, hours, func(hour Request) (*Result, error) {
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
			}, q.coverageOfHour)
			if !errors.Is(err, tt.err) {
				t.Fatalf("error = %v, want %v", err, tt.err)
			}
			if err != nil {
				return
			}
			if a.Partial() != tt.partial || a.Hours != 2 || a.Window != (Window{from, from + 7200}) {
				t.Errorf("partial = %t, %d hours, window %v; want %t, 2 and both hours", a.Partial(), a.Hours, a.Window, tt.partial)
			}
			if points := a.Result.Value.Object.([]stat.SeriesPoint); len(points) != 2 {
				t.Errorf("%d points, want 2", len(points))
			}
		})
	}
}

// TestSeriesOfNoWindow checks that a window that ends before it begins is refused.
func TestSeriesOfNoWindow(t *testing.T) {
	now := time.Unix(1_795_000_200, 0)
	q := &Querier{Now: func() time.Time { return now }}
	if a, err := q.runSeries(t.Context(), Request{From: now.Add(-time.Hour), To: now.Add(-2 * time.Hour)}); codeOf(err) != cli.Usage {
		t.Errorf("series = %v, %v; want exit code 2", a, err)
	}
}
