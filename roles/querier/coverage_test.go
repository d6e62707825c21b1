package querier

import (
	"context"
	"strings"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/queriertest"
)

// TestTimeCovered by a query about three hours of six patients on three gateways.
func TestTimeCovered(t *testing.T) {
	w, q := newWard(t)
	w.CatchUp(t, q.Ledger)
	const from, hour = (fsmtest.StartMS/1000/3600 - 3) * 3600, 3600 // 08:00
	patients := w.L.State.PatientsOf(w.L.QueryRecord())
	gaps := func(from, to uint64, of ...record.Pseudonym) (out []record.Gap) {
		for _, p := range of {
			out = append(out, record.Gap{Patient: p, From: from, To: to})
		}
		return out
	}
	allBehind := func(part committedPart) backlog {
		b := backlog{committed: map[string]committedPart{}}
		for _, g := range w.L.Gateways {
			b.committed[g] = part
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
			"Partial result: covers 2 h of the 3 h requested. That is Wed 18 Nov 2026, 08:00 to 10:00 UTC.", 6 * hour},
		{"one epoch of one patient", gaps(from, from+300, patients[0]), 0, 3, backlog{}, "Partial result: covers 3 h for 5 of 6 patients, 2 h 55 min for 1.", 300},
		{"a closed cell", nil, 0b101, 3, backlog{}, "Partial result: covers 2 h of the 3 h requested.", 6 * hour},
		{"a gateway is missing", nil, 0, 2, backlog{}, "Partial result: covers 3 h for 4 of 6 patients, nothing for 2.", 6 * hour},
		{"one is missing, the others are behind", nil, 0, 2, allBehind(committedPart{from + hour, 3 * hour}),
			"Partial result: covers 1 h of 3 h for 4 of 6 patients, nothing for 2.", 14 * hour},
		{"new gateways have proven 20 minutes", nil, 0, 3, allBehind(committedPart{from + hour, 1200}), "Partial result: covers 20 min of the 3 h requested.", 16 * hour},
		{"gaps of two lengths", append(gaps(from, from+hour, patients[0]), gaps(from, from+600, patients[1])...), 0, 3, backlog{},
			"Partial result: covers 3 h for 4 of 6 patients, 2 h to 2 h 50 min for 2.", hour + 600},
	} {
		t.Run(tt.name, func(t *testing.T) {
			rec := w.L.QueryRecord()
			rec.From, rec.To, rec.Without = from, from+3*hour, tt.without
			if tt.cells != 0 {
				rec.Statistic, rec.Params = string(stat.Profile), stat.Spec{Statistic: stat.Profile, Signal: stat.RR, Cells: tt.cells, Closed: true}.Params()
			}
			got := q.measureTime(rec, q.currentHolders(), w.L.Gateways[:tt.gateways], tt.late).shortfall(Window{from, from + 3*hour}, nil)
			if got.String() != tt.want || got != nil && (got.RequestedSeconds != 18*hour || got.RequestedSeconds-got.CoveredSeconds != tt.missing) {
				t.Errorf("got %#v, want %q with %d s missing", got, tt.want, tt.missing)
			}
		})
	}
}

// TestTimeCoveredByASeries checks that an hour without heartbeats counts as covered, and that a
// failed one does not.
func TestTimeCoveredByASeries(t *testing.T) {
	hour := func(i uint64) record.Span { return record.Span{From: i * 3600, To: (i + 1) * 3600} }
	answered := []*Result{{time: timeCovered{{1}: {requested: 3600, covered: 3600, bounds: hour(0)}}}}
	if got := joinHours(answered, []record.Span{hour(1)}, nil).shortfall(Window{0, 7200}, nil); got != nil {
		t.Errorf("with an empty hour: %q, want a complete result", got)
	}
	got := joinHours(answered, []record.Span{hour(1)}, []record.Span{hour(2)}).shortfall(Window{0, 10800}, nil)
	if want := "Partial result: covers 2 h of the 3 h requested. That is Thu 1 Jan 1970, 00:00 to 02:00 UTC."; got.String() != want {
		t.Errorf("with a failed hour: %q, want %q", got, want)
	}
}

// TestPartialResultSaysSoFirst covers a gw-3 that does not answer, and a gw-2 whose commitments are
// one or two epochs behind, which is too little to count as catching up.
func TestPartialResultSaysSoFirst(t *testing.T) {
	for behind, want := range []string{
		"Partial result: covers 1 h for 4 of 6 patients, nothing for 2.",
		"Partial result: covers 1 h for 2 of 6 patients, 55 min for 2, nothing for 2.",
		"Partial result: covers 1 h for 2 of 6 patients, 50 min for 2, nothing for 2.",
	} {
		l := fsmtest.New(t, fsmtest.Options{Proofs: true})
		world := fsmtest.NewReal(l)
		queriertest.AllowNaming(l)
		last := l.LastEpoch()
		l.Sample(last-20, last-3)
		l.SampleBy([]string{"gateway/gw-2"}, last-uint64(behind))
		l.SampleBy([]string{"gateway/gw-1", "gateway/gw-3"}, last)
		l.Cut(200_000)
		w, q := wardOf(t, l)
		w.Blobs = world.Blobs
		w.HoldBatches()
		q.Proofs = func(context.Context, record.Hash) (ProofKeys, error) { return &testKeys{}, nil }
		w.OnQuery = func(id record.Hash) { w.Change(func(*fsmtest.Ledger) { w.play(world, id) }) }
		ask := lastHour(q)
		ask.From, ask.To = WindowEndingNow(time.Hour, q.Now())
		a, err := q.Run(t.Context(), ask)
		must.OK(t, err)
		in := q.ReportInput(a)
		o := in.Output
		if table := printedAs(t, cli.Table, o); !strings.HasPrefix(table, want+"\n") || strings.Contains(table, "gw-2 has committed up to") != (behind > 0) {
			t.Errorf("%d epochs behind: got\n%s\nwant the first line %q", behind, table, want)
		}
		page, err := in.HTML()
		must.OK(t, err)
		sheet, err := in.CSV()
		must.OK(t, err)
		bundle, err := in.FHIR("")
		must.OK(t, err)
		if head, _, _ := strings.Cut(string(page), "</header>"); !strings.Contains(head, want) {
			t.Errorf("%d epochs behind: the head of the page lacks %q", behind, want)
		}
		for name, got := range map[string]string{"json": printedAs(t, cli.JSON, o), "csv": printedAs(t, cli.CSV, o),
			"sheet": string(sheet), "fhir": string(bundle)} {
			if !strings.Contains(got, want) {
				t.Errorf("%d epochs behind: %s lacks %q", behind, name, want)
			}
		}
	}
}

// TestWhenALagIsReported checks that a gateway whose commitments have stalled is reported for an
// hour.
func TestWhenALagIsReported(t *testing.T) {
	for minutes, want := range map[uint64]int{20: 1, 55: 1, 65: 0} {
		l := fsmtest.New(t, fsmtest.Options{Proofs: true, Gateways: 2})
		l.Sample(l.LastEpoch())
		l.Cut(20)
		l.Cut(minutes * 60_000)
		l.SampleBy(l.Gateways[:1], l.LastEpoch())
		l.Cut(20)
		w, q := wardOf(t, l)
		w.HoldBatches()
		w.CatchUp(t, q.Ledger)
		to := int64(l.LastEpoch()+1) * record.WindowGrain
		if b := q.findBacklog(t.Context(), l.Gateways, Window{to - 86400, to}, record.Always, q.Now(), longestLag); len(b.lagging) != want || len(b.committed) != want || len(b.catchingUp) != 0 {
			t.Errorf("after %d minutes: %+v, want %d gateways behind", minutes, b, want)
		}
	}
}
