package report

import (
	"fmt"
	"time"

	"statnet/internal/cli"
	"statnet/stat"
)

// EarlierResult is a result beside which disclosure control suppresses data or refuses a query.
type EarlierResult struct {
	Querier string // its id
	Own     bool   // the reader is that querier
	At      time.Time

	IsUnopened bool // it was tallied, and so counts as a result, but was not decrypted
}

// String names the result by its querier and time.
func (r EarlierResult) String() string {
	whose := r.Querier + "'s"
	if r.Own {
		whose = "your"
	}
	if r.IsUnopened {
		return whose + " query of " + FormatDayTime(r.At) + " (tallied without a result)"
	}
	return whose + " result of " + FormatDayTime(r.At)
}

// FormatDayTime returns a local time with its weekday: "Wed 18 Nov, 11:10".
func FormatDayTime(t time.Time) string { return cli.FormatClock(t.Local(), "Mon 2 Jan, 15:04") }

// Lift is the query that lifts the restriction which unproven results from before ledger protocol
// version 6 put on a window.
type Lift struct {
	Spec            stat.Spec
	Cohort, Purpose string
	From, To        time.Time
}

// Advice says what to query.
func (l Lift) Advice() string {
	return "results from before the update restrict this window; to lift that, run one query about " + FormatWindow(l.From, l.To) + ", with all gateways up"
}

// Command returns the command that runs the query.
func (l Lift) Command() string {
	return fmt.Sprintf("statnet query --stat %s --signal %s --cohort %s --purpose %s --from %s --to %s",
		l.Spec.Statistic, l.Spec.Signal, l.Cohort, l.Purpose, l.From.Format(time.RFC3339), l.To.Format(time.RFC3339))
}
