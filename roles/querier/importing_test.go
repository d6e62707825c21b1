package querier

import (
	"slices"
	"testing"

	"statnet/chain/record"
	"statnet/roles/querier/report"
	"statnet/test/queriertest"
)

// TestImportingGatewaysAreNamed checks the warning in the query that a gateway declined, and in a
// retry that no longer asks that gateway.
func TestImportingGatewaysAreNamed(t *testing.T) {
	w, q := newFakeCluster(t)
	earlier := w.Complete()
	id := w.L.Ask(w.L.QueryRecord())
	answers := queriertest.HonestAnswers(w.L, id, "gateway/gw-1", "gateway/gw-3")
	answers["gateway/gw-2"] = &record.Answer{QueryID: id, HomeServer: "server/s2", Outcome: record.DeclinedImporting}
	list := w.L.RepliesOf(id, answers)
	want := []string{"gw-2 is still importing its history, proving it or waiting for the trusted setup, so its patients are missing from this result"}
	if got := importWarnings(w.L.Taken(id, list), nil); !slices.Equal(got, want) {
		t.Errorf("warnings of the first attempt = %q, want %q", got, want)
	}

	w.ends(id, record.OutcomeTooClose, earlier, list)
	rec := w.L.QueryRecord()
	rec.After = id
	for _, p := range w.L.Own("gateway/gw-2") {
		rec.Without = append(rec.Without, record.Gap{Patient: p, From: rec.From, To: rec.To})
	}
	retry := w.L.Query(w.L.Ask(rec))
	w.CatchUp(t, q.Ledger)
	notAsked := suppressedGateways(retry, q.firstAttempt(t.Context(), retry))
	if want := []report.Excluded{{ID: "gw-2", Reason: "declined_importing"}}; !slices.Equal(notAsked, want) {
		t.Errorf("not asked in the retry = %v, want %v", notAsked, want)
	}
	if got := importWarnings(retry, notAsked); !slices.Equal(got, want) {
		t.Errorf("warnings of the retry = %q, want %q", got, want)
	}
}
