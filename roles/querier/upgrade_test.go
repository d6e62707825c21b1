package querier

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/receipt"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/roles/querier/explain"
	"statnet/roles/querier/failure"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

func olderAre(ids ...string) func(context.Context) []string {
	return func(context.Context) []string { return slices.Clone(ids) }
}

// TestNoQueryUnderOlderProtocol checks that nothing is registered, and that the error and a dry run
// name the nodes to update.
func TestNoQueryUnderOlderProtocol(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, q := fakeClusterOf(t, fsmtest.Keyed(t, fsmtest.Options{Protocol: fsm.OldestServed - 1}))
		q.OlderBuilds = olderAre("v4", "gw-2")
		_, err := q.Run(t.Context(), lastHour(q))
		checkError(t, err, cli.Unavailable, chain.Updating, node.DescribeTooOld([]string{"v4", "gw-2"}), "names the machines to update")
		q.Ledger = w.Follower(t) // of another process
		f, err := q.DryRun(t.Context(), lastHour(q), false)
		must.OK(t, err)
		if !strings.Contains(strings.Join(f.Warnings, "\n"), node.DescribeTooOld([]string{"v4", "gw-2"})) {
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
	_, q := fakeClusterOf(t, fsmtest.Keyed(t, fsmtest.Options{}))
	q.OlderBuilds = olderAre("v1", "gw-1")
	both, gateway := node.DescribeTooOld([]string{"v1", "gw-1"}), node.DescribeTooOld([]string{"gw-1"})
	for _, tt := range []struct {
		err         error
		cause, page string // their ends
	}{
		{failure.New(failure.TooFewServers{}), "the query was not sent; " + both, "Too few servers are online. Not updated yet: v1, gw-1"},
		{failure.New(failure.Updating{Notice: chain.Updating + ": v1 runs an older build"}), "v1 runs an older build; " + gateway, "Not updated yet: gw-1"},
		{failure.Wrap(failure.Overlap{}, failure.ErrNoResult), "no budget was spent; " + both, "a few patients. Not updated yet: v1, gw-1"},
		{failure.New(failure.PolicyRefusal{Refusal: failure.Refusal{Rule: "P1", Reason: "no rule"}}), "P1: no rule", "does not allow you this query"},
	} {
		err := fmt.Errorf("wrapped: %w", tt.err)
		q.nameOlderBuilds(t.Context(), nil, err)
		checkError(t, err, codeOf(tt.err), tt.cause+"\n")
		if page := explain.Page(err).What; !strings.HasSuffix(page, tt.page) {
			t.Errorf("a page says %q, want it to end with %q", page, tt.page)
		}
	}
	for _, want := range []bool{true, false} {
		a := &Result{completeness: completeness{Incomplete: want}, Report: &receipt.Report{}}
		if q.nameOlderBuilds(t.Context(), a, nil); strings.Contains(fmt.Sprint(a.Report.Warnings), both) != want {
			t.Errorf("warnings %q, want the older builds named: %t", a.Report.Warnings, want)
		}
	}
}
