package outcome

import (
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/record"
	"statnet/crypto/he"
	"statnet/internal/cli"
	"statnet/roles/querier"
	"statnet/roles/querier/explain"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/queriertest"
	"statnet/test/testkit"
)

// querierOf returns the querier dr-a of a cluster.
func querierOf(t *testing.T, w *queriertest.Cluster) *querier.Querier {
	t.Helper()
	hctx, err := he.New(he.Std4096())
	must.OK(t, err)
	f := w.Follower(t)
	return &querier.Querier{ID: "dr-a", Dir: t.TempDir(), Cluster: w.L.Cluster, Origin: w.L.State.Origin(), Policy: f.Policy(1),
		Signer: fsmtest.Signer("querier/dr-a"), Ledger: f, Verifiers: w, ServerUp: w.ServerUp, HE: hctx, Now: w.Now, Log: slog.New(slog.DiscardHandler)}
}

func newTrends(t *testing.T) (*queriertest.Trends, *querier.Querier) {
	t.Helper()
	m := queriertest.NewTrends(t, false)
	return m, querierOf(t, m.Cluster)
}

func lastHour(q *querier.Querier) querier.Request {
	return querier.Request{Spec: stat.Spec{Statistic: stat.Mean, Signal: stat.RR}, From: q.Now().Add(-time.Hour), To: q.Now(), Timeout: 2 * time.Minute}
}

func trendOf(q *querier.Querier, window time.Duration, patients ...string) querier.Request {
	return querier.Request{Spec: stat.Spec{Statistic: stat.Trend, Signal: stat.RR}, Patients: patients, From: q.Now().Add(-window), To: q.Now(), Timeout: 20 * time.Second}
}

// theQuery returns the only stored query.
func theQuery(t *testing.T, q *querier.Querier) querier.StoredQuery {
	t.Helper()
	stored, err := q.History()
	must.OK(t, err)
	must.Equal(t, len(stored), 1)
	return stored[0]
}

// write stores an outcome as another build has written it.
func write(t *testing.T, q *querier.Querier, k querier.StoredQuery, content string) {
	t.Helper()
	must.OK(t, os.MkdirAll(filepath.Dir(q.OutcomeOf(k.ID)), 0o700))
	testkit.Write(t, q.OutcomeOf(k.ID), content)
}

// TestARefusalIsStored checks that a query's stored outcome survives a later query that is refused before it
// has an id.
func TestARefusalIsStored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := queriertest.New(fsmtest.Keyed(t, fsmtest.Options{}))
		w.OnQuery = func(id record.Hash) {
			w.Change(func(l *fsmtest.Ledger) { w.Settle(id, l.Replies(id, "gateway/gw-1")) })
		}
		q := querierOf(t, w)
		if _, err := Run(t.Context(), q, lastHour(q)); cli.CodeOf(err) != cli.Refused {
			t.Fatal(err)
		}
		q.Ledger = w.Follower(t)
		crowd := lastHour(q)
		crowd.MinCohort = 1000
		if _, err := Run(t.Context(), q, crowd); cli.CodeOf(err) != cli.Refused {
			t.Fatal(err)
		}
		kept := theQuery(t, q)
		s, err := Load(q, kept)
		if err != nil || s.Page != nil || s.Why == nil || !strings.HasSuffix(s.Why.What, "Too few patients are in the result: 2, and it needs 3") {
			t.Errorf("shown %+v, %v", s, err)
		}
		if got, want := s.To.Sub(s.From), crowd.To.Sub(crowd.From); got != want {
			t.Errorf("about %v, want %v", got, want)
		}
		again, err := kept.Repeat(s.To.Sub(s.From), q.Now())
		if err != nil || again.To.Sub(again.From) != crowd.To.Sub(crowd.From) || again.Spec != crowd.Spec {
			t.Errorf("asked again as %+v, %v", again, err)
		}
	})
}

// TestAFailedCheckIsStoredAsAPage uses a gateway that falsifies a patient's states after it has committed to them.
func TestAFailedCheckIsStoredAsAPage(t *testing.T) {
	m := queriertest.NewTrends(t, true)
	m.Falsified = []record.Pseudonym{record.PseudonymOf(m.L.Cluster.Name, "p-0003")}
	q := querierOf(t, m.Cluster)
	_, err := Run(t.Context(), q, trendOf(q, time.Hour, "p-0003"))
	queriertest.CheckError(t, err, cli.VerificationFailed, "VERIFICATION FAILED: trend of p-0003")
	s, err := Load(q, theQuery(t, q))
	must.OK(t, err)
	must.Equal(t, s.Page.Stopped(), true)
}

// TestAnOutageIsNotStored checks that a query whose result may still arrive stays open for a later fetch.
func TestAnOutageIsNotStored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := querierOf(t, queriertest.New(fsmtest.Keyed(t, fsmtest.Options{})))
		_, err := Run(t.Context(), q, lastHour(q))
		queriertest.CheckError(t, err, cli.Unavailable, "not closed within")
		_, err = Load(q, theQuery(t, q))
		must.Is(t, err, fs.ErrNotExist)
	})
}

// TestAWeekIsStoredCompactly bounds the bytes for each patient. As JSON, a week takes 600 kB.
func TestAWeekIsStoredCompactly(t *testing.T) {
	const patients, limit = 3, 100_000
	m, q := newTrends(t)
	for p := range m.States {
		m.States[p] = queriertest.Beating(m.L.LastEpoch()-stat.MaxTrend, stat.MaxTrend, false)
	}
	a, err := Run(t.Context(), q, trendOf(q, 7*24*time.Hour, "p-0001", "p-0003", "p-0005"))
	must.OK(t, err)
	if epochs := a.Result.ObservedSeconds.Count / stat.EpochSeconds; epochs < patients*2000 {
		t.Fatalf("the result has %d epochs, want a week of each patient", epochs)
	}
	if size := len(testkit.Read(t, q.OutcomeOf(a.Query.ID))); size > patients*limit {
		t.Errorf("the outcome has %d bytes, want at most %d", size, patients*limit)
	}
}

// TestAnOlderRefusalOpens reads the reason as builds up to d0e2723e stored it.
func TestAnOlderRefusalOpens(t *testing.T) {
	q, k := &querier.Querier{Dir: t.TempDir()}, querier.StoredQuery{Record: &record.Query{Cohort: "ward-a"}}
	write(t, q, k, `{"why":{"what":"Too few patients are in the answer: 2, and it needs 3","cause":"","next":"ask about more patients"}}`)
	s, err := Load(q, k)
	must.OK(t, err)
	must.Equal(t, *s.Why, explain.Text{What: "Too few patients are in the answer: 2, and it needs 3", Next: "ask about more patients"})
}

// TestOlderStoredResultIsRepaired checks that reading applies the corrections of package report.
func TestOlderStoredResultIsRepaired(t *testing.T) {
	q, k := &querier.Querier{Dir: t.TempDir()}, querier.StoredQuery{Record: &record.Query{Cohort: "ward-a"}}
	write(t, q, k, `{"page":{"Note":"What describes fewer than 1 patients is hidden."},
		"fhir":{"entry":[{"resource":{"code":{"coding":[{"system":"http://loinc.org","code":"8867-4"}]}}}]}}`)
	s, err := Load(q, k)
	must.OK(t, err)
	must.Equal(t, s.Page.Note, "")
	if !strings.Contains(string(s.FHIR), "mean_heart_rate") {
		t.Errorf("the bundle keeps LOINC 8867-4 for a cohort: %s", s.FHIR)
	}
}

// TestStoredPageOfANamedPatientIsMarked although an earlier release stored it without the mark.
func TestStoredPageOfANamedPatientIsMarked(t *testing.T) {
	q := &querier.Querier{Dir: t.TempDir()}
	k := querier.StoredQuery{Record: &record.Query{Pseudonyms: make([]record.Pseudonym, 1)}}
	write(t, q, k, `{"page":{"Title":"Heart rhythm"}}`)
	if s, err := Load(q, k); err != nil || !strings.EqualFold(s.Page.Handling, cli.IndividualLevel) {
		t.Errorf("page = %+v, %v; want it marked", s.Page, err)
	}
}
