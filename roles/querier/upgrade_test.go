package querier

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/receipt"
	"statnet/internal/cli"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/queriertest"
)

func olderAre(ids ...string) func(context.Context) []string {
	return func(context.Context) []string { return slices.Clone(ids) }
}

// TestNoQueryUnderOlderProtocol checks that nothing is registered, and that the error and a dry run
// name the nodes to update.
func TestNoQueryUnderOlderProtocol(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, q := wardOf(t, fsmtest.Keyed(t, fsmtest.Options{Protocol: fsm.Version - 1}))
		q.OlderBuilds = olderAre("v4", "gw-2")
		_, err := q.Run(t.Context(), lastHour(q))
		queriertest.CheckError(t, err, cli.Unavailable, chain.Updating, describeTooOld([]string{"v4", "gw-2"}), "names the machines to update")
		q.Ledger = w.Follower(t) // of another process
		f, err := q.DryRun(t.Context(), lastHour(q), false)
		must.OK(t, err)
		if !strings.Contains(strings.Join(f.Warnings, "\n"), describeTooOld([]string{"v4", "gw-2"})) {
			t.Errorf("the dry run warns %q, want v4 and gw-2 named", f.Warnings)
		}
		if len(w.Taken) != 0 {
			t.Errorf("%d queries on the ledger, want none", len(w.Taken))
		}
	})
}

// TestOlderBuildsExplainWhatIsMissing checks that older builds are given as the cause of missing
// responses and of no other error, on the command line and on a page.
func TestOlderBuildsExplainWhatIsMissing(t *testing.T) {
	_, q := wardOf(t, fsmtest.Keyed(t, fsmtest.Options{}))
	q.OlderBuilds = olderAre("v1", "gw-1")
	both, gateway := describeTooOld([]string{"v1", "gw-1"}), describeTooOld([]string{"gw-1"})
	for _, tt := range []struct {
		err         *cli.Error
		cause, page string
	}{
		{&cli.Error{Code: cli.Unavailable, Cause: "too few servers"}, "too few servers; " + both, ""},
		{&cli.Error{Code: cli.Unavailable, Cause: chain.Updating + ": v1 runs an older build"}, chain.Updating + ": v1 runs an older build; " + gateway, ""},
		{&cli.Error{Code: cli.Refused, Cause: "2 patients", Err: &PlainError{Text: "Too few", error: errNoResult}}, "2 patients; " + both, "Too few. Not updated yet: v1, gw-1"},
		{&cli.Error{Code: cli.Refused, Cause: "P1", Err: &PlainError{Text: "Not allowed", error: errors.New("P1")}}, "P1", "Not allowed"},
	} {
		q.nameOlderBuilds(t.Context(), nil, fmt.Errorf("wrapped: %w", tt.err))
		if page := Explain(tt.err).What; tt.err.Cause != tt.cause || page != tt.page {
			t.Errorf("cause %q, page %q; want %q and %q", tt.err.Cause, page, tt.cause, tt.page)
		}
	}
	for _, want := range []bool{true, false} {
		a := &Result{completeness: completeness{Incomplete: want}, Report: &receipt.Report{}}
		if q.nameOlderBuilds(t.Context(), a, nil); strings.Contains(fmt.Sprint(a.Report.Warnings), both) != want {
			t.Errorf("warnings %q, want the older builds named: %t", a.Report.Warnings, want)
		}
	}
}
