package querier

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/roles/querier/failure"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// TestWhatStopsAQuery checks the errors of a query that stalls, and the advice on fetching its
// result later.
func TestWhatStopsAQuery(t *testing.T) {
	level.SkipIfQuick(t)
	for _, tt := range []struct {
		name   string
		change func(w *fakeCluster, q *Querier)
		code   cli.Code
		words  []string
	}{
		{"nobody co-signs", func(w *fakeCluster, _ *Querier) { w.Size = w.LedgerSize() }, cli.Unavailable, []string{"fewer than 3 of 4 verifiers co-signed it", "next:  statnet report "}},
		{"no end", func(*fakeCluster, *Querier) {}, cli.Unavailable, []string{"not closed within 2m15s", "next:  statnet report "}},
		{"full disks", func(w *fakeCluster, _ *Querier) {
			w.Refuse = []error{errors.New("deadline")}
			w.Unhealthy = []node.VerifierHealth{{ID: "v3", Health: "disk nearly full"}, {ID: "v4", Health: "disk nearly full"}}
		}, cli.Unavailable, []string{"cause: 4 of 4 verifiers reachable, 3 must sign; v3: disk nearly full; v4: disk nearly full\n"}},
		{"too few verifiers", func(w *fakeCluster, _ *Querier) { w.Refuse, w.Offline = []error{errors.New("deadline")}, 2 }, cli.Unavailable, []string{"cause: 2 of 4 verifiers reachable, 3 must sign\n"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, q := newFakeCluster(t)
				tt.change(w, q)
				a, err := q.Run(t.Context(), lastHour(q))
				checkError(t, err, tt.code, tt.words...)
				if a != nil {
					t.Errorf("answer %v, want none", a)
				}
			})
		})
	}
}

// TestLeftQueryIsFetched interrupts the querier as soon as the query is on the ledger, and
// fetches the outcome later.
func TestLeftQueryIsFetched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, q := newFakeCluster(t)
		ctx, leave := context.WithCancel(t.Context())
		w.OnQuery = func(record.Hash) { leave() }
		_, err := q.Run(ctx, lastHour(q))
		kept := theQuery(t, q)
		id := hexOf(kept.ID)[:16]
		checkError(t, err, cli.Interrupted, "query "+id+" continues", "next:  statnet report "+id+"\n")
		if state := q.State(kept); state != "not read" {
			t.Errorf("state = %q, want not read", state)
		}
		tooFew(w)(kept.ID)
		q.Ledger = w.Follower(t)
		a, err := q.Fetch(t.Context(), kept, Request{})
		checkError(t, err, cli.Refused, "only 2 patients accepted, policy requires 3")
		if a != nil || len(w.Taken) != 1 {
			t.Errorf("answer %v, %d queries, want one query", a, len(w.Taken))
		}
		if state, want := q.State(kept), "no answer: "+record.OutcomeCohortTooSmall.String(); state != want {
			t.Errorf("state = %q, want %q", state, want)
		}
	})
}

// TestInterrupted checks that an error found before the signal takes precedence over the
// interruption.
func TestInterrupted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, q := newFakeCluster(t)
		ctx, leave := context.WithCancel(t.Context())
		leave()
		_, err := q.Run(ctx, lastHour(q))
		checkError(t, err, cli.Interrupted, "interrupted before the query was sent", "next:  run the command again")
		for _, kind := range []failure.Kind{failure.CheckFailed{}, failure.TrendTooOld{}, failure.NoRule{}, failure.WindowWithoutHour{}} {
			must.Equal(t, failure.ClassOf(q.interruptError(failure.New(kind))), kind.Class())
		}
		must.Equal(t, codeOf(q.interruptError(failure.New(failure.NoKey{}))), cli.Interrupted)
	})
}

// TestQueryThatMayStillCome covers a query that is stored locally but that no verifier has yet.
func TestQueryThatMayStillCome(t *testing.T) {
	level.SkipIfQuick(t)
	for _, tt := range []struct {
		away int
		want string
	}{
		{0, "verifiers may still accept it until 2026-11-18T11:15:"},
		{1, "verifiers may still accept it until "},
		{2, "2 of 4 verifiers reachable, 3 must sign"},
	} {
		synctest.Test(t, func(t *testing.T) {
			w, q := newFakeCluster(t)
			w.Offline = tt.away
			k, err := q.LoadQuery(keepOne(t, q, w.Now()))
			must.OK(t, err)
			_, err = q.Fetch(t.Context(), k, Request{})
			checkError(t, err, cli.Unavailable, tt.want)
		})
	}
}

// TestAnotherLedgerIsReported checks that the reason for a refusal is not repeated if the verifiers
// show another ledger, since they could give any reason. The evidence is stored.
func TestAnotherLedgerIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, q := newFakeCluster(t)
		other := fsmtest.New(t, fsmtest.Options{})
		other.Cut(1)
		other.Keygen()
		w.ShownNote, w.Refuse = other.Note(w.LedgerSize()), []error{errors.New("deadline")}
		_, err := q.Run(t.Context(), lastHour(q))
		checkError(t, err, cli.VerificationFailed, "VERIFICATION FAILED: two ledgers")
		for _, name := range []string{"fork-1.note", "fork-2.note"} {
			if _, err := os.Stat(filepath.Join(q.Dir, "evidence", name)); err != nil {
				t.Error(err)
			}
		}
	})
}

// TestSeriesAsksEachHour checks that a series runs one query for each hour, in order.
func TestSeriesAsksEachHour(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, q := newFakeCluster(t)
		w.Change(func(l *fsmtest.Ledger) {
			l.Must("operator/op-1", l.Policy(`version: 1
cohorts:
  - {id: ward-a, patients: [p-0001, p-0003, p-0005]}
policy:
  - {querier: dr-a, statistics: [series], signals: [rr], cohorts: [ward-a], min_cohort: 3, purpose: clinical}
`))
			l.Cut(20)
		})
		w.OnQuery = tooFew(w)
		const nine = (fsmtest.StartMS/1000/3600 - 2) * 3600
		ask := Request{Spec: stat.Spec{Statistic: stat.Series, Signal: stat.RR}, From: time.Unix(nine, 0), To: time.Unix(nine+5400, 0), Timeout: time.Minute}
		_, err := q.Run(t.Context(), ask)
		checkError(t, err, cli.Refused, "only 2 patients accepted, policy requires 3") // of the six patients on the ward at the time
		if len(w.Taken) != 2 || w.Taken[0].From != nine || w.Taken[0].To != nine+3600 || w.Taken[1].From != nine+3600 || w.Taken[1].To != nine+5400 {
			t.Errorf("queries = %+v, want one for the hour and one for the half", w.Taken)
		}
		ask.From, ask.To = time.Unix(nine-32*24*3600, 0), time.Unix(nine, 0)
		_, err = q.Run(t.Context(), ask)
		checkError(t, err, cli.Usage, "--stat series: ")
	})
}

// TestWhenAQueryCannotComeAnyMore checks that the ledger accepts a query until the time that the
// query names.
func TestWhenAQueryCannotComeAnyMore(t *testing.T) {
	_, q := newFakeCluster(t)
	var now int64
	q.Ledger.View(func(s *fsm.State) { now = s.LedgerTime() })
	for after, want := range map[int64]string{0: "no answer: not_registered", 1: "not read", -90 * 24 * 3600_000: "not read"} {
		k := StoredQuery{ID: record.Hash{1}, Record: &record.Query{NotAfter: uint64(now + after)}}
		if got := q.State(k); got != want {
			t.Errorf("%d ms before the end: %q, want %q", after, got, want)
		}
	}
}

func TestAQueryBeforeTheFirstKey(t *testing.T) {
	for away, want := range map[int]string{
		0: "no collective key is active\ncause: the servers are still generating the collective key and wait for server/s1, server/s2, server/s3\n",
		2: "the ledger is not available\ncause: 2 of 4 verifiers reachable",
	} {
		synctest.Test(t, func(t *testing.T) {
			w, q := fakeClusterOf(t, fsmtest.New(t, fsmtest.Options{}))
			w.Offline = away
			_, err := q.Run(t.Context(), lastHour(q))
			checkError(t, err, cli.Unavailable, want)
		})
	}
}
