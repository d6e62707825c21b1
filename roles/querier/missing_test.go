package querier

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/chain/disclosure"
	"statnet/chain/fsm"
	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/roles/querier/failure"
	"statnet/roles/querier/report"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/queriertest"
)

const gw1, gw2, gw3 = "gateway/gw-1", "gateway/gw-2", "gateway/gw-3"

// assessed returns the result of a query whose answers are loaded, without a value. lists are those of
// earlier attempts.
func assessed(t *testing.T, l *fsmtest.Ledger, query *fsm.Query, lists ...[]byte) (*Querier, *Result) {
	t.Helper()
	w, q := fakeClusterOf(t, l)
	for _, list := range lists {
		w.Blobs[sha256.Sum256(list)] = list
	}
	if l.State.Proofs() {
		w.HoldBatches()
	}
	w.CatchUp(t, q.Ledger)
	a := &Result{Query: query, Window: Window{int64(query.Record.From), int64(query.Record.To)}, Report: &receipt.Report{}}
	a.Result.Patients.Count = query.Participants()
	q.assessResult(t.Context(), a)
	return q, a
}

// listMissing returns the missing parts of the JSON output.
func listMissing(s *report.Shortfall) (out []string) {
	if s == nil {
		return nil
	}
	for _, m := range s.Missing {
		out = append(out, fmt.Sprintf("%s %s %s-%s %s", m.Patient, m.Gateway, m.From.Format("15:04"), m.To.Format("15:04"), m.Reason))
	}
	return out
}

func pseudonymOf(id string) record.Pseudonym { return record.PseudonymOf("ward.example", id) }

// allWornBut returns a [fsmtest.Ledger.Worn] for patients of whom some wear no patch.
func allWornBut(ids ...string) func(record.Pseudonym, uint64) bool {
	return func(p record.Pseudonym, _ uint64) bool {
		return !slices.ContainsFunc(ids, func(id string) bool { return pseudonymOf(id) == p })
	}
}

// askAndLoad registers a query, and returns it with the honest answers after an edit.
func askAndLoad(l *fsmtest.Ledger, rec *record.Query, edit func(id record.Hash, answers map[string]*record.Answer)) (*fsm.Query, []byte) {
	rec.PolicyLeaf = l.State.Policy().Leaf
	id := l.Ask(rec)
	answers := queriertest.HonestAnswers(l, id, l.Query(id).Asked...)
	if edit != nil {
		edit(id, answers)
	}
	list := l.RepliesOf(id, answers)
	return l.Taken(id, list), list
}

func TestAResultNamesASpentBudget(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{})
	query, _ := askAndLoad(l, l.QueryRecord(), func(id record.Hash, answers map[string]*record.Answer) {
		answers[gw1] = &record.Answer{QueryID: id, HomeServer: answers[gw1].HomeServer, Outcome: record.DeclinedBudget}
	})
	_, a := assessed(t, l, query)
	must.Equal(t, a.Report.Warnings, []string{"gw-1 declined, because " + report.BudgetSpent})
}

// TestAResultSaysWhatItLacks lets gw-1 omit a part of p-0001 from the two hours up to 11:10.
func TestAResultSaysWhatItLacks(t *testing.T) {
	level.SkipIfQuick(t)
	for _, tt := range []struct {
		name     string
		cause    record.Cause
		from, to uint64 // minutes into the window
		missing  []string
		partial  bool
		warning  string
	}{
		{"a lost disk", record.CauseLost, 0, 20, []string{"p-0001 gw-1 09:10-09:30 data_lost"}, true, ""},
		{"an erasure", record.CauseErased, 0, 120, []string{"p-0001 gw-1 09:10-11:10 erased"}, true, ""},
		{"the last epochs", record.CauseNotCommitted, 110, 120, []string{"p-0001 gw-1 11:00-11:10 not_committed"}, false, "gw-1 has committed up to 11:00 only: it is 10 min behind"},
		{"almost an hour", record.CauseNotCommitted, 65, 120, []string{"p-0001 gw-1 10:15-11:10 not_committed"}, false, "gw-1 has committed up to 10:15 only: it is 55 min behind"},
		{"more than an hour", record.CauseNotCommitted, 55, 120, []string{"p-0001 gw-1 10:05-11:10 not_committed"}, true, ""},
		{"no usable beat", record.CauseNoBeats, 0, 120, nil, false, "gw-1 omitted 1 of its patients (p-0001), although it recorded them in this window"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := fsmtest.Keyed(t, fsmtest.Options{})
			rec := l.QueryRecord()
			rec.From -= 3600
			query, _ := askAndLoad(l, rec, func(id record.Hash, answers map[string]*record.Answer) {
				if tt.to-tt.from == 120 {
					answers[gw1] = l.AnswerWithout(id, gw1, tt.cause, pseudonymOf("p-0001"))
				}
				answers[gw1].Omissions = []record.Omission{{Patient: pseudonymOf("p-0001"), From: rec.From + 60*tt.from, To: rec.From + 60*tt.to, Cause: tt.cause}}
			})
			q, a := assessed(t, l, query)
			must.Equal(t, listMissing(q.output(a).Partial), tt.missing)
			must.Equal(t, a.Partial(), tt.partial)
			warning, _, _ := strings.Cut(strings.Join(a.Report.Warnings, "\n"), ": they had")
			must.Equal(t, warning, tt.warning)
		})
	}
}

func TestEveryReasonHasWords(t *testing.T) {
	for _, reason := range []fsm.Reason{fsm.GatewaySilent, fsm.GatewayExcluded, fsm.DataLost, fsm.NotCommitted, fsm.Erased, fsm.Suppressed, fsm.NoRight, fsm.BeforeUpgrade} {
		if got := report.DescribeParts([]report.MissingPart{{Reason: string(reason)}})[0]; strings.HasSuffix(got, "because "+strings.ReplaceAll(string(reason), "_", " ")) {
			t.Errorf("%s: %q", reason, got)
		}
	}
}

func TestAnUnwornPatchIsNotMissing(t *testing.T) {
	level.SkipIfQuick(t)
	l := fsmtest.Keyed(t, fsmtest.Options{})
	queriertest.TreatAll(l)
	l.Worn = allWornBut("p-0005", "p-0006")
	query, _ := askAndLoad(l, l.QueryRecord(), nil)
	q, a := assessed(t, l, query)
	must.Equal(t, a.Partial(), false)
	must.Equal(t, q.output(a).Partial, nil)
	must.Equal(t, q.output(a).Notes, []string{"the patients of gw-3 wore no patch", "4 of 6 patients were recorded"})
	must.Equal(t, a.Report.Warnings, nil)

	query, _ = askAndLoad(l, l.ByName(l.QueryRecord(), "p-0001", "p-0005"), nil)
	_, a = assessed(t, l, query)
	must.Equal(t, a.Partial(), false)
	must.Equal(t, a.Report.Warnings, []string{"p-0005 has no heartbeats in this window and is not in the result"})
}

// TestARetryKeepsTheReasonsOfItsFirstAttempt has five gateways, of which the patients of gw-3 wear no patch.
func TestARetryKeepsTheReasonsOfItsFirstAttempt(t *testing.T) {
	level.SkipIfQuick(t)
	for _, silent := range []bool{false, true} {
		l := fsmtest.Keyed(t, fsmtest.Options{Gateways: 5})
		l.Worn = allWornBut("p-0005", "p-0006")
		first, list := askAndLoad(l, l.QueryRecord(), func(_ record.Hash, answers map[string]*record.Answer) {
			if silent {
				delete(answers, gw2)
			}
		})
		l.EndAs(record.EndBody{QueryID: first.ID, Outcome: record.OutcomeTooClose, List: sha256.Sum256(list)})
		rec := l.QueryRecord()
		rec.After = first.ID
		plan, err := disclosure.NewPlanner(l.Index).Plan(l.State, "querier/dr-a", rec, first)
		must.OK(t, err)
		retry, _ := askAndLoad(l, plan.Query, nil)
		q, a := assessed(t, l, retry, list)
		want := map[bool][]string{true: {"p-0003 gw-2 10:10-11:10 gateway_silent", "p-0004 gw-2 10:10-11:10 gateway_silent"}}
		must.Equal(t, listMissing(q.output(a).Partial), want[silent])
		must.Equal(t, a.Partial(), silent)
	}
}

func TestSuppressedTimeMakesAResultPartial(t *testing.T) {
	for _, n := range []int{1, 2} { // of the gateway's two patients
		l := fsmtest.Keyed(t, fsmtest.Options{})
		rec := l.QueryRecord()
		rec.Without = gapsOf(rec, l.Own(gw1)[:n]...)
		query, _ := askAndLoad(l, rec, nil)
		q, a := assessed(t, l, query)
		must.Equal(t, len(q.output(a).Partial.Missing), n)
		must.Equal(t, a.Partial(), true)
		must.Equal(t, q.output(a).Partial.Next(), "use the result as it is, or query a window without that time")
	}
}

// TestTimeOutsideAStayIsNotMissing discharges two patients in the middle of the window. dr-a keeps her right
// to p-0001 only.
func TestTimeOutsideAStayIsNotMissing(t *testing.T) {
	level.SkipIfQuick(t)
	w := queriertest.TreatAll(fsmtest.Keyed(t, fsmtest.Options{}))
	w.Cut(25 * 60_000)
	queriertest.DischargeAndKeep(w, "p-0001", 24*time.Hour)
	w.Discharge("p-0003")
	w.Cut(35 * 60_000)
	query, _ := askAndLoad(w.Ledger, w.QueryRecord(), nil)
	q, a := assessed(t, w.Ledger, query)
	got := q.output(a).Partial
	must.Equal(t, listMissing(got), []string{"p-0003 gw-2 11:10-11:35 no_right"})
	must.Equal(t, got.Title, "Partial result: lacks 1 of 6 patients.")
	must.Equal(t, got.RequestedSeconds, 4*3600+2*25*60)
	must.Equal(t, a.Partial(), true)

	w.Cut(3600_000)
	query, _ = askAndLoad(w.Ledger, w.ByName(w.QueryRecord(), "p-0001", "p-0002"), nil)
	_, a = assessed(t, w.Ledger, query)
	must.Equal(t, a.Partial(), false)
	must.Equal(t, a.Report.Warnings, []string{"p-0001 was not admitted in this window and is not in the result"})
}

// TestAnOlderResultIsStillDescribed uses protocol version 6: gw-1 omits a patient, gw-2 is one epoch behind,
// and gw-3 has a new disk.
func TestAnOlderResultIsStillDescribed(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{Proofs: true, Protocol: int(fsm.Stays.Since()) - 1})
	epoch := l.LastEpoch()
	l.SampleBy([]string{gw2, gw3}, epoch-1)
	anew := l.SampleRecord(gw3, epoch)
	anew.Anew = l.Own(gw3)
	l.Batch([]string{gw1, gw3}, l.SampleRecord(gw1, epoch), anew)
	l.Cut(20)
	query, _ := askAndLoad(l, l.QueryRecord(), func(id record.Hash, answers map[string]*record.Answer) {
		answers[gw1] = l.AnswerWithout(id, gw1, record.CauseNoBeats, pseudonymOf("p-0002"))
		answers[gw1].Omissions, answers[gw1].Omitted, answers[gw3].Anew = nil, 1, l.Own(gw3)
	})
	q, a := assessed(t, l, query)
	want := []string{"gw-1 omitted 1 of its patients (p-0002)", "gw-3 reset the commitment chains of 2 of its patients", "gw-2 has committed up to 11:05 only"}
	if !slices.EqualFunc(a.Report.Warnings, want, strings.HasPrefix) {
		t.Errorf("warnings = %q, want them to begin with %q", a.Report.Warnings, want)
	}
	must.Equal(t, listMissing(q.output(a).Partial), []string{"p-0003 gw-2 11:05-11:10 not_committed", "p-0004 gw-2 11:05-11:10 not_committed"})
	must.Equal(t, a.Partial(), false)
}

func TestAQueryWithoutAResultSaysWhy(t *testing.T) {
	for cause, want := range map[record.Cause]string{record.CauseErased: "was erased", record.CauseLost: "was lost"} {
		w, q := newFakeCluster(t)
		query, list := askAndLoad(w.L, w.L.ByName(w.L.QueryRecord(), "p-0001"), func(id record.Hash, answers map[string]*record.Answer) {
			answers[gw1] = w.L.AnswerWithout(id, gw1, cause, pseudonymOf("p-0001"))
		})
		w.Settle(query.ID, list)
		w.CatchUp(t, q.Ledger)
		err := q.noResultError(t.Context(), w.L.Query(query.ID))
		why := "issing: 1 h of p-0001 (18 Nov 10:10 to 11:10), because the recording on gw-1 " + want
		checkError(t, err, cli.Unavailable, "; m"+why+"\n")
		onPage(t, err, "No recording of that time can be read. M"+why)
		must.Equal(t, errors.Is(err, failure.ErrNoData), false) // a series would take the hour for empty
	}
}

// TestASeriesJoinsWhatItsHoursLack asks about p-0001 and p-0003. gw-1 has lost the first two hours, the third
// fails, and the fourth is empty.
func TestASeriesJoinsWhatItsHoursLack(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{})
	queriertest.TreatAll(l)
	const from = (fsmtest.StartMS/1000/3600 - 4) * 3600 // 07:00
	hours, err := stat.Hours(from, from+4*3600)
	must.OK(t, err)
	spec := stat.Spec{Statistic: stat.Series, Signal: stat.RR}
	var q *Querier
	a, err := joinParts(Request{Spec: spec}, hours, func(hour Request) (a *Result, _ error) {
		if err := map[int]error{9: failure.ErrNoResult, 10: failure.ErrNoData}[hour.From.Hour()]; err != nil {
			return nil, err
		}
		rec := l.ByName(fsmtest.Asking(l.QueryRecord(), stat.Series, 0), "p-0001", "p-0003")
		rec.From, rec.To = uint64(hour.From.Unix()), uint64(hour.To.Unix())
		query, _ := askAndLoad(l, rec, func(id record.Hash, answers map[string]*record.Answer) {
			answers[gw1] = l.AnswerWithout(id, gw1, record.CauseLost, pseudonymOf("p-0001"))
		})
		q, a = assessed(t, l, query)
		a.Result = queriertest.Result(t, spec)
		return a, nil
	}, func(rec *record.Query, hour stat.Window, err error) coverage { return q.coverageOfPart(rec, hour, err) })
	must.OK(t, err)
	got := q.output(a).Partial
	must.Equal(t, listMissing(got), []string{"p-0001 gw-1 07:00-09:00 data_lost", "p-0001 gw-1 09:00-10:00 query_failed", "p-0003 gw-2 09:00-10:00 query_failed"})
	must.Equal(t, []uint64{got.RequestedSeconds, got.CoveredSeconds}, []uint64{8 * 3600, 4 * 3600})
}

func TestACohortsResultCountsItsMembersAndNamesNone(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{})
	queriertest.TreatAll(l)
	l.Worn = allWornBut("p-0005")
	query, _ := askAndLoad(l, l.QueryRecord(), nil)
	q, a := assessed(t, l, query)
	for _, format := range []cli.Format{cli.Table, cli.JSON, cli.CSV} {
		got := printedAs(t, format, q.output(a))
		must.Contains(t, got, "ward-a", "5 of 6 patients")
		must.Equal(t, strings.Contains(got, "p-000"), false)
	}
}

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

func TestOnlyPresentMembersWhoJoinedAfterTheWindowAreCounted(t *testing.T) {
	ward := queriertest.TreatAll(fsmtest.Keyed(t, fsmtest.Options{}))
	ward.Place("p-0010", "gw-1") // within the window
	ward.Cut(10 * 60_000)
	end := ward.NowMS / 1000 / record.WindowGrain * record.WindowGrain
	ward.Cut(10 * 60_000)
	ward.Place("p-0011", "gw-1")
	ward.Place("p-0012", "gw-1")
	ward.Cut(10 * 60_000)
	ward.Discharge("p-0012") // before the query
	window := record.Span{From: end - 3600, To: end}
	cohort, named := ward.Ask(ward.Want("querier/dr-a", window)), ward.Ask(ward.Want("querier/dr-a", window, "p-0001"))
	ward.Cut(0)
	ward.Cut(60_000)
	ward.Place("p-0013", "gw-1") // after the query
	later := func(query *fsm.Query) []record.Pseudonym { return laterMembers(ward.State, query) }
	must.Equal(t, later(ward.Query(cohort)), []record.Pseudonym{ward.Pseudonym("p-0011")})
	must.Equal(t, later(ward.Query(named)), nil)

	series := Result{laterMembers: later(ward.Query(cohort))}
	must.Equal(t, series.countLaterMembers(), 1)
	series.coverage = coverage{ward.Pseudonym("p-0011"): {}} // she is in another hour
	must.Equal(t, series.countLaterMembers(), 0)
}

func TestAResultNotesTheMembersWhoJoinedLater(t *testing.T) {
	level.SkipIfQuick(t)
	l := fsmtest.New(t, fsmtest.Options{})
	world, ward := fsmtest.NewReal(l), queriertest.TreatAll(l)
	from, to := WindowEndingNow(time.Hour, time.UnixMilli(int64(ward.NowMS)))
	ward.Cut(10 * 60_000)
	ward.Place("p-0007", "gw-1")
	w, q := fakeClusterOf(t, l)
	w.Blobs = world.Blobs
	w.OnQuery = func(id record.Hash) { w.Change(func(*fsmtest.Ledger) { w.playSegments(world, id) }) }
	ask := lastHour(q)
	ask.From, ask.To = from, to
	a, err := q.Run(t.Context(), ask)
	must.OK(t, err)
	must.Contains(t, fmt.Sprint(q.output(a).Notes), "1 present member of the cohort joined it after this window, and is not in the result")
	must.Equal(t, a.Incomplete, false)
}
