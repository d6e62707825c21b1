package notify

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/roles/querier/failure"
	"statnet/roles/querier/report"
	"statnet/stat"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/trends"
)

// fault changes the result of a query about some patients over a length of time.
type fault func(all report.Trends, ids []string, length time.Duration) (report.Trends, error)

// inject applies a fault to the queries from now on; nil ends it.
func (w *ward) inject(f fault) {
	w.observer.(*rhythm).query = func(ctx context.Context, ids []string, from, to time.Time) (report.Trends, error) {
		all, err := w.query(ctx, ids, from, to)
		if err != nil || f == nil {
			return all, err
		}
		return f(all, ids, to.Sub(from))
	}
}

// failing makes every query fail that names one of some patients.
func failing(err error, patients ...string) fault {
	return func(all report.Trends, ids []string, _ time.Duration) (report.Trends, error) {
		if slices.ContainsFunc(ids, func(id string) bool { return slices.Contains(patients, id) }) {
			return nil, err
		}
		return all, nil
	}
}

// emptying removes the data of the patients of a gateway from every result that has the first of them.
func emptying(reason string, patients ...string) fault {
	return func(all report.Trends, ids []string, length time.Duration) (report.Trends, error) {
		for i, id := range ids {
			if slices.Contains(ids, patients[0]) && slices.Contains(patients, id) {
				all[i] = trends.Pack(length, stat.PatientTrend{Patient: id, Missing: reason})[0]
			}
		}
		return all, nil
	}
}

func TestOnePatientsTroubleLeavesTheOthersWatched(t *testing.T) {
	level.SkipIfQuick(t)
	const spent, unseen = " not watched, because today's budget of queries is spent.", "02:48 1 patient has not been watched for 45 min or more"
	omitting := func(all report.Trends, _ []string, _ time.Duration) (report.Trends, error) {
		return slices.DeleteFunc(all, func(c report.Trend) bool { return c.Summary.Patient == "p-0001" }), nil
	}
	for name, tt := range map[string]struct {
		fault fault
		want  []string
	}{
		"her budget is spent":             {emptying("declined_budget", "p-0001", "p-0002"), []string{"02:19" + finding + " 1 patient is" + spent}},
		"it is spent at the only gateway": {failing(errBudgetSpent, "p-0001"), []string{"02:19" + finding + " 1 patient is" + spent}},
		"a budget is spent in each half":  {failing(errBudgetSpent, "p-0001", "p-0003"), []string{"02:19" + finding + " 2 patients are" + spent}},
		"her trend makes a query fail":    {failing(errors.New("a trend does not decode"), "p-0001"), []string{"02:19" + finding, unseen}},
		"the result omits her":            {omitting, []string{"02:18" + finding, unseen}},
		"her trend fails verification":    {emptying(receipt.MissingCheck, "p-0001"), []string{"02:18" + finding, unseen}},
		"her trend gives no absence":      {emptying("no_answer", "p-0001"), []string{"02:18" + finding, unseen}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWard(t)
			w.happens("p-0002", vf, "2:05", 0, minute, 0)
			w.happens("p-0001", vf, "2:35", 0, minute, 0)
			w.runUntil("2:10")
			w.pings.got = nil
			w.inject(tt.fault)
			w.runUntil("4:10")
			w.expect(tt.want...)
			must.Equal(t, len(w.pings.got), 4) // the watch of the others works

			w.inject(nil)
			w.runUntil("4:40")
			w.expect("04:18" + finding)
		})
	}
}

func TestASpentBudgetIsToldFromOtherFailures(t *testing.T) {
	declining := func(o record.AnswerOutcome) error {
		return failure.New(failure.NoResult{Excluded: []record.Excluded{{Code: record.ExcludedMissing}, {Code: o.Exclusion()}}})
	}
	must.Equal(t, isBudgetSpent(declining(record.DeclinedBudget)), true)
	must.Equal(t, isBudgetSpent(declining(record.DeclinedWindow)), false)
	must.Equal(t, isBudgetSpent(errors.New("no verifier answers")), false)
}

func TestATrendThatIsEmptyForGoodIsAResult(t *testing.T) {
	level.SkipIfQuick(t)
	for _, reason := range []string{receipt.MissingData, "declined_no_data", string(fsm.Erased), stat.NotAdmitted} {
		w := newWard(t)
		w.inject(emptying(reason, "p-0001"))
		w.runUntil("2:00")
		w.expect()
		must.Equal(t, w.pings.got, []string{"01:03", "01:33"})
	}
}

func TestPatientsWhoseBudgetIsSpentAreQueriedApart(t *testing.T) {
	w := newWard(t)
	w.inject(failing(errBudgetSpent, "p-0001", "p-0003"))
	w.runUntil("1:10")
	w.restart()
	w.queries = nil
	w.runUntil("1:30")
	must.Equal(t, w.queries, []string{"00:15-01:15[p-0002]", "00:15-01:15[p-0001 p-0003]"})
}

func TestAFailedRoundIsRepeatedOnceAfterAMinute(t *testing.T) {
	w := newWard(t)
	w.down = true
	start := w.clock
	for _, step := range []struct {
		after   time.Duration
		queries []string
	}{
		{0, []string{"00:00-01:00[p-0001 p-0002 p-0003]"}},
		{minute - second, nil},
		{minute, []string{"00:00-01:00[p-0001 p-0002]", "00:00-01:00[p-0003]"}},
		{2 * minute, nil},
		{14 * minute, nil},
		{15 * minute, []string{"00:15-01:15[p-0001 p-0002 p-0003]"}},
	} {
		w.clock, w.queries = start.Add(step.after), nil
		w.step(t.Context())
		must.Equal(t, w.queries, step.queries)
	}
}

func TestOnlyPatientsWithoutAResultAreQueriedAgain(t *testing.T) {
	for from, want := range map[string][]string{"2:00": {"01:15-02:15[p-0002]"}, "2:05": {}} {
		w := newWard(t)
		w.runUntil("2:18")
		w.missing["p-0002"] = stat.Absence{Reason: string(fsm.NotCommitted), From: at(from), To: at("2:15")}
		w.queries = nil
		w.runUntil("2:30")
		must.Equal(t, w.queries[1:], want)
	}
}

func TestAPatientWhoLeavesDuringARoundDelaysTheOthersByAMinute(t *testing.T) {
	w := newWard(t)
	w.happens("p-0002", vf, "2:05", 0, minute, 0)
	w.runUntil("2:18")
	w.inject(failing(errors.New("the policy has changed"), "p-0001"))
	w.runUntil("2:19")
	w.config.Policy[0].Patients = []string{"p-0002", "p-0003"}
	w.config.Gateways[0].Patients = []string{"p-0002", "p-0003"}
	w.runUntil("4:00")
	w.expect("02:19" + finding)
	must.Equal(t, w.state.Worked, true)
}

func TestAGapThatFailsTwiceIsGivenUpForThatPatientAlone(t *testing.T) {
	w := newWard(t)
	w.happens("p-0002", vf, "2:35", 0, minute, 0)
	w.runUntil("2:10")
	w.clock, w.pings.got = at("5:04"), nil
	w.inject(func(all report.Trends, ids []string, length time.Duration) (report.Trends, error) {
		if length == window {
			return all, nil
		}
		return failing(errBudgetSpent, "p-0001")(all, ids, length)
	})
	w.runUntil("5:30")
	w.expect("05:04 3 patients have not been watched", "05:05"+finding+" 1 patient is watched again, but not all")
	must.Equal(t, w.pings.got, []string{"05:05"})
}

func TestRepeatedQueriesDoNotDependOnFindings(t *testing.T) {
	quiet, ill := newWard(t), newWard(t)
	ill.happens("p-0002", vf, "1:20", 0, minute, 0)
	ill.happens("p-0003", vf, "1:35", 0, minute, 0)
	for _, w := range []*ward{quiet, ill} {
		w.inject(failing(errors.New("a trend does not decode"), "p-0001"))
		w.runUntil("3:00")
	}
	must.Equal(t, ill.queries, quiet.queries)
}
