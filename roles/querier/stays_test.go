package querier

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/roles/querier/failure"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/queriertest"
)

// TestAPatientWhoMovedCountsOnce moves p-0001 from gw-1 to gw-2 in the middle of the window. Her intervals
// alternate 16 ms around 800 ms there, and around 824 ms here.
func TestAPatientWhoMovedCountsOnce(t *testing.T) {
	level.SkipIfQuick(t)
	for _, tt := range []struct {
		name     string
		named    []string
		patients uint64
		sdnn     stat.Decimal
	}{
		{"alone", []string{"p-0001"}, 1, "20.001136"}, // √((16² + 12²) · 8800/8799)
		{"with another patient", []string{"p-0001", "p-0003"}, 2, ""},
		{"in the cohort", nil, 6, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := fsmtest.New(t, fsmtest.Options{})
			world, stays := fsmtest.NewReal(l), queriertest.TreatAll(l)
			stays.Cut(25 * 60_000)
			stays.Place("p-0001", "gw-2")
			l.Must("operator/op-1", l.Policy(strings.ReplaceAll(stays.Document(), "variance", "summary")))
			stays.Cut(39 * 60_000)
			w, q := fakeClusterOf(t, l)
			w.Blobs = world.Blobs
			w.OnQuery = func(id record.Hash) { w.Change(func(*fsmtest.Ledger) { w.playSegments(world, id) }) }
			ask := lastHour(q)
			ask.Spec.Statistic, ask.Patients = stat.Summary, tt.named
			ask.From, ask.To = WindowEndingNow(time.Hour, q.Now())
			a, err := q.Run(t.Context(), ask)
			must.OK(t, err)
			for _, answer := range a.Query.Answers {
				answer.Record.Synthetic = uint64(answer.Record.Patients())
			}
			o := q.output(a)
			must.Equal(t, []uint64{o.Patients.Count, o.Gateways.Synthetic, o.Coverage.ExpectedSeconds / 3600}, []uint64{tt.patients, tt.patients, tt.patients})
			must.Equal(t, o.Partial, nil)
			sdnn, _ := o.Value.Object.(stat.Members).Get("sdnn")
			must.Equal(t, sdnn.Value, tt.sdnn)
			must.ContainsIf(t, fmt.Sprint(o.Notes), "withheld, because a patient moved or was readmitted in this window", tt.sdnn == "")
		})
	}
}

// playSegments lets every gateway answer with one slot for each of its segments.
func (w *fakeCluster) playSegments(world *fsmtest.Real, id record.Hash) {
	query := world.Query(id)
	to, err := world.HE.ParseQuerierBlob(1, w.Blobs[query.Record.QuerierKey])
	must.OK(w.L.T, err)
	world.Play(id, to, func(gateway string) []uint16 {
		var slots []stat.Totals
		for range query.SegmentsAt(gateway) {
			slots = append(slots, queriertest.OneHour(map[bool]int32{true: 800, false: 824}[gateway == gw1]))
		}
		values, err := stat.Encode(slots, StoredQuery{Record: query.Record}.Spec().Selection())
		must.OK(w.L.T, err)
		return values[:]
	})
	w.Hold(w.Blobs[world.Query(id).LatestTally().List])
}

func TestWhySDNNIsWithheldWithoutAMove(t *testing.T) {
	for gap, want := range map[bool]string{false: "together with an earlier result", true: "suppressed time divides"} {
		l := fsmtest.Keyed(t, fsmtest.Options{})
		rec := l.QueryRecord()
		if gap {
			rec.Without = []record.Gap{{Patient: pseudonymOf("p-0001"), From: rec.From + 300, To: rec.From + 600}}
		}
		if query, _ := askAndLoad(l, rec, nil); !strings.HasPrefix(whyUndivided(query), want) {
			t.Errorf("got %q, want %q", whyUndivided(query), want)
		}
	}
}

// TestNamingAFormerPatient discharges three patients at 11:35, and readmits p-0002 at once for another doctor.
// It is now 14:35.
func TestNamingAFormerPatient(t *testing.T) {
	level.SkipIfQuick(t)
	stays := queriertest.TreatAll(fsmtest.Keyed(t, fsmtest.Options{Gateways: 4}))
	stays.Cut(25 * 60_000)
	queriertest.DischargeAndKeep(stays, "p-0001", 24*time.Hour)
	queriertest.DischargeAndKeep(stays, "p-0002", 24*time.Hour)
	queriertest.DischargeAndKeep(stays, "p-0003", 3*time.Hour)
	stays.Discharge("p-0004")
	stays.Place("p-0002", "gw-2")
	stays.Cut(3 * 3600_000)
	w, q := fakeClusterOf(t, stays.Ledger)
	w.CatchUp(t, q.Ledger)
	about := func(statistic stat.Statistic, hour int, patients ...string) Request {
		from := time.Date(2026, 11, 18, hour, 0, 0, 0, time.UTC)
		return Request{Spec: stat.Spec{Statistic: statistic, Signal: stat.RR}, From: from, To: from.Add(time.Hour), Patients: patients, Timeout: time.Minute}
	}
	for _, tt := range []struct {
		name, patient string
		hour          int
		code          cli.Code
		words         string
		empty         bool // as an hour of a series
	}{
		{"her stay", "p-0001", 11, cli.OK, "", false},
		{"after her stay", "p-0001", 13, cli.Unavailable, "cause: there was no stay of p-0001 at that time", true},
		{"her first admission", "p-0002", 11, cli.OK, "", false},
		{"her readmission", "p-0002", 13, cli.Refused, "1 h of p-0002 (18 Nov 13:00 to 14:00), because the policy gives no right to that stay on gw-2", false},
		{"an expired right", "p-0003", 11, cli.Refused, "the right of dr-a to the past admission of p-0003 expired on 18 Nov 2026, 14:35 UTC", false},
		{"no right", "p-0004", 11, cli.Refused, "the policy keeps no right for dr-a to the discharged patient p-0004", false},
		{"a stranger", "p-0099", 11, cli.Usage, "is not admitted", false},
	} {
		for _, statistic := range []stat.Statistic{stat.Mean, stat.Trend} {
			t.Run(tt.name+"/"+string(statistic), func(t *testing.T) {
				_, err := q.newDraft(about(statistic, tt.hour, tt.patient), q.anyServer())
				checkError(t, err, tt.code, tt.words)
				must.Equal(t, errors.Is(err, failure.ErrNoData), tt.empty)
			})
		}
	}
	p, err := q.newDraft(about(stat.Trend, 11), q.anyServer())
	must.OK(t, err)
	must.Equal(t, p.ask.Patients, []string{"p-0005", "p-0006", "p-0007", "p-0008"})
	must.Equal(t, p.ask.otherPatients, []string{})
	cohort := about(stat.Mean, 11)
	cohort.MinCohort = 7 // of 5 present members
	_, err = q.newDraft(cohort, q.anyServer())
	must.OK(t, err)
}

func TestAQueryWithTooManyStaysIsRefused(t *testing.T) {
	level.SkipIfQuick(t)
	rec := fsmtest.Keyed(t, fsmtest.Options{}).QueryRecord()
	add := func(n int) {
		for range n {
			i := len(rec.Stays)
			rec.Stays = append(rec.Stays, record.Stay{Patient: record.Pseudonym{byte(i >> 8), byte(i)}, Gateway: "gw-1", From: rec.From, To: rec.To})
		}
	}
	for add(1000); checkSize(rec) == nil; {
		add(1)
	}
	checkError(t, checkSize(rec), cli.Refused, fmt.Sprintf("give it %d stays to list", len(rec.Stays)), "next:  query a shorter window")
	rec.Stays = rec.Stays[1:]
	_, err := record.Seal("origin", fsmtest.Signer("querier/dr-a"), rec)
	must.OK(t, err)
}

// latePlanner changes the ledger once, between the querier's draft and its plan.
type latePlanner struct {
	*fakeCluster
	change func()
}

func (v *latePlanner) Plan(ctx context.Context, query []byte) ([]byte, error) {
	if change := v.change; change != nil {
		v.change = nil
		v.Change(func(*fsmtest.Ledger) { change() })
	}
	return v.fakeCluster.Plan(ctx, query)
}

// TestARightThatExpiresDuringThePlan changes the stays that the query must state, although the policy is the same.
func TestARightThatExpiresDuringThePlan(t *testing.T) {
	stays := queriertest.TreatAll(fsmtest.Keyed(t, fsmtest.Options{}))
	queriertest.DischargeAndKeep(stays, "p-0001", time.Minute)
	w, q := fakeClusterOf(t, stays.Ledger)
	q.Verifiers, w.OnQuery = &latePlanner{w, func() { stays.Cut(60_000) }}, tooFew(w)
	_, err := q.Run(t.Context(), lastHour(q))
	checkError(t, err, cli.Refused, "cohort_too_small", "the policy gives no right to that stay on gw-1")
	must.Equal(t, len(w.Taken), 1)
}
