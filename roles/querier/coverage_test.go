package querier

import (
	"context"
	"io"
	"strings"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/fsmtest"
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
