//go:build e2e

package network

import (
	"context"
	"fmt"
	"testing"
	"time"

	"statnet/internal/cli"
	"statnet/roles/querier"
	"statnet/stat"
	"statnet/test/must"
)

// leave starts a query and interrupts it as soon as it reaches the given stage. It returns the id to
// pass to `statnet report`.
func leave(t *testing.T, n *Net, ask querier.Request, at querier.Stage) (id string) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	a, err := n.AskAs(ctx, "dr-a", ask, func(q *querier.Querier) {
		q.Progress = func(p querier.Progress) {
			if p.Stage == at {
				id = fmt.Sprintf("%x", p.QueryID[:8])
				cancel()
			}
		}
	})
	code(t, a, err, cli.Interrupted, "next:  statnet report "+id)
	return id
}

func fetch(t *testing.T, n *Net, id string) (*querier.Result, error) {
	t.Helper()
	return n.As(t.Context(), "dr-a", func(q *querier.Querier) (*querier.Result, error) {
		kept, err := q.Find(id)
		if err != nil {
			return nil, err
		}
		return q.Fetch(t.Context(), kept, querier.Request{Reverify: true})
	})
}

// TestInterruptedAnswerIsFetched checks that the querier can fetch the result of an interrupted query
// any number of times, with the usual verification. The query has already spent the patients' budget.
func TestInterruptedAnswerIsFetched(t *testing.T) {
	t.Parallel()
	n := Start(t, Options{})
	for _, tt := range []struct {
		name string
		stat stat.Statistic
		at   querier.Stage
	}{
		{"before any server had the key", stat.Variance, querier.Registered},
		{"while gateways answered", stat.Mean, querier.Answering},
	} {
		t.Run(tt.name, func(t *testing.T) {
			ask := n.Request(tt.stat, stat.RR)
			ask.From = ask.From.Add(-time.Second) // snapped inwards; the answer names both
			id := leave(t, n, ask, tt.at)
			for range 2 {
				a, err := fetch(t, n, id)
				must.OK(t, err)
				check(t, n, a, everybody...)
				if got := fmt.Sprintf("%x", a.Query.ID[:8]); got != id || !a.Ask.From.Equal(ask.From) {
					t.Errorf("fetched %s asked from %v, want %s from %v", got, a.Ask.From, id, ask.From)
				}
			}
		})
	}
}

// TestInterruptedQueryWithoutAnAnswer checks that an interrupt takes effect at once, and that a
// later fetch explains why there is no result.
func TestInterruptedQueryWithoutAnAnswer(t *testing.T) {
	t.Parallel()
	n := Start(t, Options{Gateways: 1, Patients: 3, Absent: []string{"gw-1"}, Timeout: 20 * time.Second})
	id := leave(t, n, n.Request(stat.Mean, stat.RR), querier.Answering)
	a, err := fetch(t, n, id)
	code(t, a, err, cli.Unavailable, "no gateway answered", "gw-1")

	// The ledger refuses the plan of a querier whose clock is 10 minutes slow.
	a, err = n.AskAs(t.Context(), "dr-a", n.Request(stat.Mean, stat.RR), func(q *querier.Querier) {
		q.Now = func() time.Time { return time.Now().Add(-10 * time.Minute) }
	})
	code(t, a, err, cli.Unavailable, "this computer's clock is 10 min behind")
	a, err = n.As(t.Context(), "dr-a", func(q *querier.Querier) (*querier.Result, error) {
		kept, err := q.History()
		if err != nil || len(kept) != 2 {
			t.Fatalf("%d queries kept, %v; want 2", len(kept), err)
		}
		for i, want := range []string{"no answer: no_answers", "no answer: not_registered"} { // newest first, by that clock
			if got := q.State(kept[i]); got != want {
				t.Errorf("state of query %d = %q, want %q", i, got, want)
			}
		}
		return q.Fetch(t.Context(), kept[1], querier.Request{})
	})
	code(t, a, err, cli.Unavailable, "never reached the ledger")
}
