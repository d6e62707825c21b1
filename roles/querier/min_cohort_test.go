package querier

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/roles/querier/explain"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/queriertest"
)

// TestARefusalNamesTheQuerysOwnMinimum has a policy that requires 3 of 6 patients.
func TestARefusalNamesTheQuerysOwnMinimum(t *testing.T) {
	level.SkipIfQuick(t)
	const smaller = "gives a result without them"
	for name, tt := range map[string]struct {
		minimum   uint64
		gateways  []string
		importing bool
		want      []string
	}{
		"the flag alone is the cause": {6, []string{gw1, "gateway/gw-2"}, false,
			[]string{"cohort_too_small", "only 4 patients accepted, --min-cohort requires 6; not included: p-0005, p-0006", "--min-cohort 4 " + smaller}},
		"the policy refuses, too":  {6, []string{gw1}, false, []string{"only 2 patients accepted, --min-cohort requires 6; not included: p-0003, "}},
		"a gateway is not ready":   {6, []string{gw1, "gateway/gw-2"}, true, []string{"--min-cohort requires 6; not included: p-0005, p-0006", "next:  wait"}},
		"the policy requires more": {2, []string{gw1}, false, []string{"only 2 patients accepted, policy requires 3", "next:  repeat the query when"}},
	} {
		t.Run(name, func(t *testing.T) {
			w, q := newFakeCluster(t)
			rec := w.L.QueryRecord()
			rec.MinCohort = tt.minimum
			id := w.L.Ask(rec)
			answers := queriertest.HonestAnswers(w.L, id, tt.gateways...)
			if tt.importing {
				answers["gateway/gw-3"] = &record.Answer{QueryID: id, HomeServer: "server/s3", Outcome: record.DeclinedImporting}
			}
			w.ends(id, record.OutcomeCohortTooSmall, record.Hash{}, w.L.RepliesOf(id, answers))
			w.CatchUp(t, q.Ledger)
			err := q.noResultError(t.Context(), w.L.Query(id))
			checkError(t, err, cli.Refused, tt.want...)
			var printed strings.Builder
			cli.Report(&printed, explain.Error(err))
			for _, words := range []string{"policy requires", "query more patients", smaller} {
				must.ContainsIf(t, printed.String(), words, strings.Contains(fmt.Sprint(tt.want), words))
			}
		})
	}
}

func TestARefusalAdvisesWaitingOnlyIfThatCanHelp(t *testing.T) {
	level.SkipIfQuick(t)
	for name, tt := range map[string]struct {
		cause    record.Cause
		gateways []string
		canHelp  bool
	}{
		"erased":                       {record.CauseErased, []string{gw1, "gateway/gw-2"}, false},
		"lost":                         {record.CauseLost, []string{gw1, "gateway/gw-2"}, false},
		"erased, and a silent gateway": {record.CauseErased, []string{gw1}, true},
	} {
		t.Run(name, func(t *testing.T) {
			w, q := newFakeCluster(t)
			rec := w.L.QueryRecord()
			rec.MinCohort = 6
			id := w.L.Ask(rec)
			answers := queriertest.HonestAnswers(w.L, id, tt.gateways...)
			answers["gateway/gw-3"] = w.L.AnswerWithout(id, "gateway/gw-3", tt.cause, w.L.Own("gateway/gw-3")...)
			w.ends(id, record.OutcomeCohortTooSmall, record.Hash{}, w.L.RepliesOf(id, answers))
			w.CatchUp(t, q.Ledger)
			var printed strings.Builder
			cli.Report(&printed, explain.Error(q.noResultError(t.Context(), w.L.Query(id))))
			must.ContainsIf(t, printed.String(), "repeat the query", tt.canHelp)
			must.ContainsIf(t, printed.String(), "erased or lost; --min-cohort 4 gives", !tt.canHelp)
		})
	}
}

// withLaterMember returns a querier whose cohort of six has gained p-0007 after the window of the request.
func withLaterMember(t *testing.T) (*fsmtest.Ward, *fakeCluster, *Querier, Request) {
	t.Helper()
	ward := queriertest.TreatAll(fsmtest.Keyed(t, fsmtest.Options{}))
	from, to := WindowEndingNow(time.Hour, time.UnixMilli(int64(ward.NowMS)))
	ward.Cut(10 * 60_000)
	ward.Place("p-0007", "gw-1")
	w, q := fakeClusterOf(t, ward.Ledger)
	w.CatchUp(t, q.Ledger)
	ask := lastHour(q)
	ask.From, ask.To = from, to
	return ward, w, q, ask
}

func TestAPlanNamesThePatientsThatItsOwnMinimumLacks(t *testing.T) {
	_, _, q, ask := withLaterMember(t)
	ask.MinCohort = 7
	_, err := q.newDraft(ask, q.anyServer())
	checkError(t, err, cli.Refused, "too few patients for --min-cohort 7",
		"only 6 patients can be queried in this window, --min-cohort requires 7; not included: p-0007", "--min-cohort 6 gives")
}

func TestAVerifiersRefusalNamesTheQuerysOwnMinimum(t *testing.T) {
	for minimum, want := range map[uint64]string{6: "too few patients for --min-cohort 6", 1: "refused by policy"} {
		w, q := newFakeCluster(t)
		w.CatchUp(t, q.Ledger)
		rec := w.L.QueryRecord()
		rec.MinCohort = minimum
		refusal := &fsm.Refusal{Code: fsm.PolicyRule, Rule: "P3", Text: fmt.Sprintf(tooFewRecorded, max(minimum, 3))}
		checkError(t, q.planError(t.Context(), rec, refusal), cli.Refused, want)
	}
}
