package querier

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/queriertest"
	"statnet/test/testkit"
)

// TestTimeCovered by a query about three hours of six patients on three gateways.
func TestTimeCovered(t *testing.T) {
	w, q := newFakeCluster(t)
	w.CatchUp(t, q.Ledger)
	const from, hour = (fsmtest.StartMS/1000/3600 - 3) * 3600, 3600 // 08:00
	patients := w.L.State.PatientsOf(w.L.QueryRecord())
	gaps := func(from, to uint64, of ...record.Pseudonym) (out []record.Gap) {
		for _, p := range of {
			out = append(out, record.Gap{Patient: p, From: from, To: to})
		}
		return out
	}
	allBehind := func(through uint64) backlog {
		b := backlog{through: map[string]uint64{}}
		for _, g := range w.L.Gateways {
			b.through[g] = through
		}
		return b
	}
	for _, tt := range []struct {
		name     string
		without  []record.Gap
		cells    uint32
		gateways int
		late     backlog
		want     string
		missing  uint64 // seconds
	}{
		{"everything", nil, 0, 3, backlog{}, "", 0},
		{"the last hour is suppressed", gaps(from+2*hour, from+3*hour, patients...), 0, 3, backlog{},
			"Partial result: lacks 1 h of the 3 h requested.", 6 * hour},
		{"one epoch of one patient", gaps(from, from+300, patients[0]), 0, 3, backlog{}, "Partial result: lacks 5 min for 1 of 6 patients.", 300},
		{"a closed cell", nil, 0b101, 3, backlog{}, "Partial result: lacks 1 h of the 3 h requested.", 6 * hour},
		{"a gateway is missing", nil, 0, 2, backlog{}, "Partial result: lacks 2 of 6 patients.", 6 * hour},
		{"one is missing, the others are behind", nil, 0, 2, allBehind(from + hour),
			"Partial result: lacks 2 of 6 patients, and 2 h for 4 more.", 14 * hour},
		{"the gateways have proven 20 minutes", nil, 0, 3, allBehind(from + 1200), "Partial result: lacks 2 h 40 min of the 3 h requested.", 16 * hour},
		{"gaps of two lengths", append(gaps(from, from+hour, patients[0]), gaps(from, from+600, patients[1])...), 0, 3, backlog{},
			"Partial result: lacks 10 min to 1 h for 2 of 6 patients.", hour + 600},
	} {
		t.Run(tt.name, func(t *testing.T) {
			rec := w.L.QueryRecord()
			rec.From, rec.To, rec.Without = from, from+3*hour, tt.without
			if tt.cells != 0 {
				rec.Statistic, rec.Params = string(stat.Profile), stat.Spec{Statistic: stat.Profile, Signal: stat.RR, Cells: tt.cells, Closed: true}.Params()
			}
			query := q.draftOf(rec)
			for _, silent := range w.L.Gateways[tt.gateways:] {
				delete(query.Answers, silent)
			}
			got := q.newCoverage(query.Segments(), tt.late.applyTo(query).Missing(nil)).shortfall(nil, false)
			if said, _, _ := strings.Cut(got.String(), " Missing: "); said != tt.want || got != nil && (got.RequestedSeconds != 18*hour || got.RequestedSeconds-got.CoveredSeconds != tt.missing) {
				t.Errorf("got %#v, want %q with %d s missing", got, tt.want, tt.missing)
			}
		})
	}
}

// TestPartialResultSaysSoFirst covers a gw-3 that does not answer.
func TestPartialResultSaysSoFirst(t *testing.T) {
	const title, text = "Partial result: lacks 2 of 6 patients.", "Missing: 1 h of each of p-0005, p-0006 (18 Nov 10:10 to 11:10), because gw-3 did not answer."
	l := fsmtest.New(t, fsmtest.Options{Proofs: true})
	world := fsmtest.NewReal(l)
	queriertest.AllowNaming(l)
	l.Sample(l.LastEpoch()-20, l.LastEpoch())
	l.Cut(200_000)
	w, q := fakeClusterOf(t, l)
	w.Blobs = world.Blobs
	w.HoldBatches()
	q.Proofs = func(context.Context, record.Hash) (ProofKeys, error) { return &queriertest.Keys{}, nil }
	w.OnQuery = func(id record.Hash) { w.Change(func(*fsmtest.Ledger) { w.play(world, id) }) }
	ask := lastHour(q)
	ask.From, ask.To = WindowEndingNow(time.Hour, q.Now())
	a, err := q.Run(t.Context(), ask)
	must.OK(t, err)
	in := q.ReportInput(a)
	o := in.Output
	if table := printedAs(t, cli.Table, o); !strings.HasPrefix(table, title) {
		t.Errorf("got\n%s\nwant it to begin with %q", table, title)
	}
	page := testkit.Written(t, in.WriteHTML)
	sheet := testkit.Written(t, in.WriteCSV)
	bundle := testkit.Written(t, func(w io.Writer) error { return in.WriteFHIR(w, "") })
	head, _, _ := strings.Cut(string(page), "</header>")
	for name, got := range map[string]string{"json": printedAs(t, cli.JSON, o), "csv": printedAs(t, cli.CSV, o), "head of the page": head, "sheet": string(sheet), "fhir": string(bundle)} {
		if !strings.Contains(got, title) || !strings.Contains(got, text) {
			t.Errorf("%s lacks %q or %q", name, title, text)
		}
	}
}

// TestWhenALagIsReported checks that a forecast reports a gateway whose commitments have stalled for an
// hour.
func TestWhenALagIsReported(t *testing.T) {
	for minutes, want := range map[uint64]int{20: 1, 55: 1, 65: 0} {
		l := fsmtest.New(t, fsmtest.Options{Proofs: true, Gateways: 2})
		l.Sample(l.LastEpoch())
		l.Cut(20)
		l.Cut(minutes * 60_000)
		l.SampleBy(l.Gateways[:1], l.LastEpoch())
		l.Cut(20)
		w, q := fakeClusterOf(t, l)
		w.HoldBatches()
		w.CatchUp(t, q.Ledger)
		to := int64(l.LastEpoch()+1) * record.WindowGrain
		if b := q.findBacklog(t.Context(), l.Gateways, Window{to - 86400, to}, record.Always, q.Now(), longestLag); len(b.through) != want || len(b.catchingUp) != 0 {
			t.Errorf("after %d minutes: %+v, want %d gateways behind", minutes, b, want)
		}
	}
}

const neverCommitted = "because gw-1 can no longer commit to that time"

// committedUntil1105 returns a ledger whose gateways have committed all but the last epoch of the hour up to 11:10.
func committedUntil1105(t *testing.T) *fsmtest.Ledger {
	l := fsmtest.Keyed(t, fsmtest.Options{Proofs: true})
	l.SampleBy(l.Gateways, l.LastEpoch()-1)
	l.Cut(20)
	return l
}

func uncommitted(from, to uint64) record.Omission {
	return record.Omission{Patient: pseudonymOf("p-0001"), From: from, To: to, Cause: record.CauseNotCommitted}
}

func TestAResultTellsUnprovableTimeFromADelay(t *testing.T) {
	level.SkipIfQuick(t)
	for beforeEnd, isUnprovable := range map[uint64]bool{0: false, 300: true} {
		l := committedUntil1105(t)
		rec := l.QueryRecord()
		query, _ := askAndLoad(l, rec, func(_ record.Hash, answers map[string]*record.Answer) {
			answers[gw1].Omissions = []record.Omission{uncommitted(rec.To-beforeEnd-300, rec.To-beforeEnd)}
		})
		q, a := assessed(t, l, query)
		got := q.output(a).Partial
		must.ContainsIf(t, got.Text, neverCommitted, isUnprovable)
		must.Equal(t, got.Next() != "statnet status", isUnprovable)
		must.ContainsIf(t, strings.Join(a.Report.Warnings, "\n"), "gw-1 has committed up to", !isUnprovable)
		must.Equal(t, got.Missing[0].Reason, string(fsm.NotCommitted))
		must.Equal(t, a.Partial(), false)
	}
}

func TestNoQueryAdvisesWaitingForUnprovableTime(t *testing.T) {
	level.SkipIfQuick(t)
	const day = 24 * 3600
	for name, tt := range map[string]struct {
		hasCommitted bool
		age          uint64   // of the window's end, in seconds
		beforeEnd    []uint64 // the ends of the omitted epochs
		waits        bool
	}{
		"before the newest SAMPLE":     {true, 0, []uint64{300}, false},
		"after the newest SAMPLE":      {true, 0, []uint64{0}, true},
		"with an open last epoch":      {true, 0, []uint64{900, 0}, true},
		"six days old, with no SAMPLE": {false, 6 * day, []uint64{0}, true},
		"eight days old":               {false, 8 * day, []uint64{0}, false},
	} {
		t.Run(name, func(t *testing.T) {
			l := fsmtest.Keyed(t, fsmtest.Options{Proofs: true})
			if tt.hasCommitted {
				l = committedUntil1105(t)
			}
			rec := l.QueryRecord()
			rec.From, rec.To = rec.From-tt.age, rec.To-tt.age
			query, list := askAndLoad(l, l.ByName(rec, "p-0001"), func(id record.Hash, answers map[string]*record.Answer) {
				answers[gw1] = &record.Answer{QueryID: id, HomeServer: answers[gw1].HomeServer, Outcome: record.DeclinedNoData}
				for _, d := range tt.beforeEnd {
					answers[gw1].Omissions = append(answers[gw1].Omissions, uncommitted(rec.To-d-300, rec.To-d))
				}
			})
			w, q := fakeClusterOf(t, l)
			w.HoldBatches()
			w.Settle(query.ID, list)
			w.CatchUp(t, q.Ledger)
			err := q.noResultError(t.Context(), l.Query(query.ID))
			if tt.waits {
				lacks, _ := errors.AsType[*lackingError](err)
				must.Equal(t, lacks.missing[0].Reason, fsm.NotCommitted)
				checkError(t, err, cli.Unavailable, "had not imported or committed the recording\n", "repeat the query in some minutes")
			} else {
				checkError(t, err, cli.Unavailable, neverCommitted, "query another time")
			}
		})
	}
}

// TestRefusedTimeIsUnprovable covers the time until a BATCH accepts a later SAMPLE of the gateway.
func TestRefusedTimeIsUnprovable(t *testing.T) {
	level.SkipIfQuick(t)
	for name, tt := range map[string]struct {
		gateway      string
		beforeLast   uint64 // epochs between the refused one and the window's last
		isAfterQuery bool
		want         string
	}{
		"all of it":       {gw1, 0, false, "missing: 15 min unprovable"},
		"its beginning":   {gw1, 2, false, "missing: 5 min unprovable 10 min not_committed"},
		"earlier time":    {gw1, 3, false, "missing: 15 min not_committed"},
		"another gateway": {"gateway/gw-2", 0, false, "missing: 15 min not_committed"},
		"after the query": {gw1, 0, true, "missing: 15 min not_committed"},
	} {
		t.Run(name, func(t *testing.T) {
			l := fsmtest.Keyed(t, fsmtest.Options{Proofs: true})
			l.SampleBy(l.Gateways, l.LastEpoch()-4)
			refusal := record.Refused{Gateway: tt.gateway, Epoch: l.LastEpoch() - tt.beforeLast, Code: record.CodeInvalid}
			if !tt.isAfterQuery {
				l.Refuse(refusal)
			}
			l.Cut(20)
			rec := l.QueryRecord()
			query, _ := askAndLoad(l, rec, func(_ record.Hash, answers map[string]*record.Answer) {
				answers[gw1].Omissions = []record.Omission{uncommitted(rec.To-900, rec.To)}
			})
			if tt.isAfterQuery {
				l.Refuse(refusal)
			}
			l.SampleBy(l.Gateways[2:], l.LastEpoch())
			q, a := assessed(t, l, query)
			got := "missing:"
			for _, m := range q.markUnprovable(t.Context(), query, query.Missing(nil)) {
				got += fmt.Sprintf(" %d min %s", (m.To-m.From)/60, m.Reason)
			}
			must.Equal(t, got, tt.want)
			must.ContainsIf(t, q.output(a).Partial.Text, neverCommitted, strings.Contains(tt.want, "unprovable"))
		})
	}
}
