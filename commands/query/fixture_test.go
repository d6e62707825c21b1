package query

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/crypto/he"
	"statnet/roles/querier"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/queriertest"
	"statnet/test/testkit"
)

func init() { time.Local = time.UTC } // messages show local times

// newQuerier returns a cluster that serves l, and its querier dr-a.
func newQuerier(t *testing.T, l *fsmtest.Ledger) (*queriertest.Cluster, *querier.Querier) {
	t.Helper()
	hctx, err := he.New(he.Std4096())
	must.OK(t, err)
	w := queriertest.New(l)
	f := w.Follower(t)
	return w, &querier.Querier{ID: "dr-a", Dir: t.TempDir(), Cluster: l.Cluster, Origin: l.State.Origin(), Policy: f.Policy(1),
		Signer: fsmtest.Signer("querier/dr-a"), Ledger: f, Verifiers: w, ServerUp: w.ServerUp, HE: hctx, Now: w.Now, Log: slog.New(slog.DiscardHandler)}
}

// lastHour returns a query that the policy of fsmtest allows.
func lastHour(q *querier.Querier) querier.Request {
	now := q.Now()
	return querier.Request{Spec: stat.Spec{Statistic: stat.Mean, Signal: stat.RR}, From: now.Add(-time.Hour), To: now, Timeout: 2 * time.Minute}
}

func unixTime(s uint64) time.Time { return time.Unix(int64(s), 0).UTC() }

func hexOf(id record.Hash) string { return fmt.Sprintf("%x", id) }

// partialResult returns the mean of four patients, to which gw-3 has not contributed.
func partialResult(t *testing.T) (*querier.Querier, *querier.Result) {
	t.Helper()
	l := fsmtest.Keyed(t, fsmtest.Options{})
	query, _ := queriertest.RunQuery(l, "gateway/gw-1", "gateway/gw-2")
	spec := stat.Spec{Statistic: stat.Mean, Signal: stat.RR}
	a := &querier.Result{
		Query: query, Window: querier.Window{From: int64(query.Record.From), To: int64(query.Record.To)},
		Ask: querier.Request{Spec: spec}, Result: queriertest.Result(t, spec), Report: &receipt.Report{Query: query},
	}
	a.Incomplete = true
	return &querier.Querier{ID: "dr-a", Cluster: l.Cluster}, a
}

// storeQuery puts into a querier's data directory a query that was planned at the given time.
func storeQuery(t *testing.T, dir string, at time.Time) record.Hash {
	t.Helper()
	rec := &record.Query{Statistic: "mean", Params: []byte("v1 rr"), From: 300, To: 900, Cohort: "all", MinCohort: 1,
		Purpose: "clinical", NotAfter: uint64(at.Add(5 * time.Minute).UnixMilli()), TimeoutMS: 60_000, Coordinator: "server/s1"}
	leaf, err := record.Seal("ward/00", fsmtest.Signer("querier/dr-a"), rec)
	must.OK(t, err)
	e, err := record.Decode(leaf)
	must.OK(t, err)
	dir = filepath.Join(dir, "queries", hexOf(e.QueryID()))
	must.OK(t, os.MkdirAll(dir, 0o700))
	testkit.Write(t, filepath.Join(dir, "query.cbor"), leaf)
	return e.QueryID()
}
