package querier

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/roles/querier/explain"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
)

// lastHour returns a query that the policy of fsmtest allows.
func lastHour(q *Querier) Request {
	now := q.Now()
	return Request{Spec: stat.Spec{Statistic: stat.Mean, Signal: stat.RR}, From: now.Add(-time.Hour), To: now, Timeout: 2 * time.Minute}
}

// tooFew lets one gateway of three answer and the others miss the deadline.
func tooFew(w *fakeCluster) func(record.Hash) {
	return func(id record.Hash) {
		w.Change(func(l *fsmtest.Ledger) { w.Settle(id, l.Replies(id, "gateway/gw-1")) })
	}
}

// TestQueryIsAskedOnce follows a query until it is closed without a result.
func TestQueryIsAskedOnce(t *testing.T) {
	level.SkipIfQuick(t)
	stale := &fsm.Refusal{Code: fsm.Stale, Text: "a new key"}
	for _, tt := range []struct {
		name   string
		change func(*fakeCluster, *Request)
		first  string // server that answers; none: nothing is asked
		code   cli.Code
		words  string // of the error
	}{
		{"the first server coordinates", func(*fakeCluster, *Request) {}, "s1", cli.Refused, "only 2 patients accepted, policy requires 3"},
		{"the next one, if it is down", func(w *fakeCluster, _ *Request) { w.Down = []string{"s1"} }, "s2", cli.Refused, "only 2 patients accepted"},
		{"a stale plan is made once more", func(w *fakeCluster, _ *Request) { w.Refuse = []error{stale} }, "s1", cli.Refused, "only 2 patients accepted"},
		{"but not for ever", func(w *fakeCluster, _ *Request) { w.Refuse = slices.Repeat([]error{stale}, 1+maxReplans) }, "", cli.Unavailable, "refused by the ledger"},
		{"unknown to the ledger", func(w *fakeCluster, _ *Request) { w.Refuse = []error{&fsm.Refusal{Code: fsm.UnknownSigner}} }, "", cli.NotAuthorised, "not authorised"},
		{"verifiers are silent", func(w *fakeCluster, _ *Request) { w.Refuse = []error{errors.New("deadline")} }, "", cli.Unavailable, "4 of 4 verifiers reachable"},
		{"too few servers", func(w *fakeCluster, _ *Request) { w.Down = []string{"s1", "s3"} }, "", cli.Unavailable, "1 of 3 servers reachable, want 2 for threshold decryption"},
		{"not allowed", func(_ *fakeCluster, a *Request) { a.Spec.Statistic = stat.RMSSD }, "", cli.Refused, "statnet query --stat mean --signal rr --window 24h --purpose clinical --cohort ward-a"},
		{"more patients than there are", func(_ *fakeCluster, a *Request) { a.MinCohort = 7 }, "", cli.Refused, "--min-cohort 7: cohort ward-a has 6"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, q := newFakeCluster(t)
				w.OnQuery = tooFew(w)
				ask := lastHour(q)
				tt.change(w, &ask)
				a, err := q.Run(t.Context(), ask)
				var said strings.Builder
				if code := cli.Report(&said, explain.Error(err)); a != nil || code != tt.code || !strings.Contains(said.String(), tt.words) {
					t.Errorf("exit code %d, want %d; said %q, want %q in it", code, tt.code, said.String(), tt.words)
				}
				if tt.first == "" {
					if len(w.Taken) != 0 {
						t.Errorf("%d queries on the ledger, want none", len(w.Taken))
					}
					return
				}
				if len(w.Taken) != 1 {
					t.Fatalf("%d queries on the ledger, want 1", len(w.Taken))
				}
				rec := w.Taken[0]
				if rec.Coordinator != "server/"+tt.first || rec.Cohort != "ward-a" || rec.Purpose != "clinical" || rec.To-rec.From > 3600 || rec.TimeoutMS != 120_000 {
					t.Errorf("query = %+v", rec)
				}
				if w.Blobs[rec.QuerierKey] == nil {
					t.Error("the verifiers do not have the key that servers encrypt for")
				}
			})
		})
	}
}

// TestQueryIsKeptBeforeItIsSent checks that a query's files exist even if submitting it fails.
func TestQueryIsKeptBeforeItIsSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, q := newFakeCluster(t)
		w.Refuse = []error{errors.New("deadline")}
		if _, err := q.Run(t.Context(), lastHour(q)); err == nil {
			t.Fatal("no error of a verifier that is silent")
		}
		files, err := filepath.Glob(filepath.Join(q.Dir, "queries", "*", "*"))
		var names []string
		for _, f := range files {
			names = append(names, filepath.Base(f))
			if info, err := os.Stat(f); err != nil || info.Mode().Perm() != 0o600 {
				t.Errorf("%s: mode %v, %v, want 0600", f, info.Mode(), err)
			}
		}
		if want := []string{requestName, keyName, QueryName}; err != nil || !slices.Equal(names, want) {
			t.Errorf("kept %v, %v, want %v", names, err, want)
		}
		kept, err := q.History()
		if err != nil || len(kept) != 1 || !kept[0].To.Equal(w.Now()) || q.State(kept[0]) != "not read" {
			t.Errorf("kept = %+v, %v", kept, err)
		}
	})
}

// TestNobodyCanAnswerYet checks that no query is sent without a collective key or during an
// upgrade, and that the error says why.
func TestNobodyCanAnswerYet(t *testing.T) {
	older := fsmtest.New(t, fsmtest.Options{Protocol: fsm.TallyVersion - 1})
	older.Keygen()
	for why, l := range map[string]*fsmtest.Ledger{
		"cause: the servers are still generating the collective key":            fsmtest.New(t, fsmtest.Options{}),
		"cause: the network is being updated: the verifiers run an older build": older,
	} {
		synctest.Test(t, func(t *testing.T) {
			w, q := fakeClusterOf(t, l)
			a, err := q.Run(t.Context(), lastHour(q))
			checkError(t, err, cli.Unavailable, why, "statnet status")
			if a != nil || len(w.Taken) != 0 {
				t.Errorf("answer %v, %d queries on the ledger, want none", a, len(w.Taken))
			}
		})
	}
}
