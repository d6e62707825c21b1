package querier

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/internal/report"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/queriertest"
)

// afterAMove moves p-0004 from gw-2 to gw-1, which has no data of that patient.
func afterAMove(t *testing.T) (*morning, *Querier) {
	t.Helper()
	m, q := newMorning(t, false)
	m.Change(func(l *fsmtest.Ledger) {
		l.Must("operator/op-1", l.Policy(queriertest.CoursePolicy+
			"gateways: [{id: gw-1, server: s1, patients: [p-0001, p-0002, p-0004]}, {id: gw-2, server: s2, patients: [p-0003]}]\n"))
		l.Cut(1000)
	})
	q.Ledger = m.Follower(t)
	return m, q
}

const movedText = "t that time p-0004 was on gw-2, and a query cannot read what was recorded before a move"

func TestAQueryWithoutAnswersNamesTheMove(t *testing.T) {
	m, q := afterAMove(t)
	m.OnQuery = func(id record.Hash) {
		m.Change(func(l *fsmtest.Ledger) {
			list := declined(record.DeclinedNoData, "gateway/gw-1")(l, id)
			m.Hold(list)
			m.Settle(id, list)
		})
	}
	_, err := q.Run(t.Context(), courseAsk(q, "p-0004"))
	queriertest.CheckError(t, err, cli.Unavailable, "; a"+movedText+"\n", "next:  ask about the time since the move")
	onPage(t, err, "A"+movedText)
	q.Ledger = m.Follower(t)
	_, err = q.Run(t.Context(), courseAsk(q, "p-0001"))
	onPage(t, err, "Nothing was recorded at that time")
}

func TestSuppressionNamesTheMove(t *testing.T) {
	m, q := afterAMove(t)
	m.CatchUp(t, q.Ledger)
	for _, tt := range []struct {
		name, patient string
		change        func(*record.Query)
		want          bool
	}{
		{"the patient who moved", "p-0004", func(*record.Query) {}, true},
		{"another patient", "p-0001", func(*record.Query) {}, false},
		{"a window after the move", "p-0004", func(r *record.Query) { r.From, r.To = r.To+3600, r.To+7200 }, false},
		{"a query before the move", "p-0004", func(r *record.Query) { r.PolicyLeaf-- }, false},
	} {
		rec := m.L.QueryRecord()
		rec.PolicyLeaf = m.L.State.Policy().Leaf
		tt.change(rec)
		rec.Without = []record.Gap{{Patient: record.PseudonymOf(q.Cluster.Name, tt.patient), From: rec.From, To: rec.To}}
		if got := q.describeSuppression(rec, plannedEpochs{100, 60, ""}, false).Text; strings.Contains(got, movedText) != tt.want {
			t.Errorf("%s: %q, want the move named: %t", tt.name, got, tt.want)
		}
	}
}

func TestACourseSaysWhereEarlierDataIs(t *testing.T) {
	_, q := afterAMove(t)
	a, err := q.Run(t.Context(), courseAsk(q, "p-0001", "p-0004"))
	must.OK(t, err)
	o, all := q.output(a), report.CoursesOf(a.Result)
	want := []stat.Elsewhere{{Gateway: "gw-2", From: o.Window.From, To: o.Window.To, BeganEarlier: true}}
	must.Equal(t, all[0].Elsewhere, nil)
	must.Equal(t, all[1].Elsewhere, want)
	if f := report.FindingOf(all[1], o.Window.Length()); !strings.HasPrefix(f.Title, "Earlier data is on gateway gw-2 (until ") || f.Advice != "" {
		t.Errorf("her finding: %q", f.Title)
	}
	if got, want := printedAs(t, cli.Table, o), `(?m)^p-0004 +nothing known, gw-1: no data; earlier data on gw-2$`; !regexp.MustCompile(want).MatchString(got) {
		t.Errorf("the terminal shows\n%s\nwant a line that matches %s", got, want)
	}
	if said := o.Finding.Title + o.Finding.Text; !strings.Contains(said, "earlier data of p-0004 on gateway gw-2") || strings.Contains(said, "then the patch") {
		t.Errorf("the finding of both: %q", said)
	}
}

func TestPeriodsElsewhere(t *testing.T) {
	holdings := []fsm.Holding{
		{Gateway: "gw-3", To: unixTime(50)},
		{Gateway: "gw-1", From: unixTime(50), To: unixTime(120), Leaf: 1},
		{Gateway: "gw-2", From: unixTime(120), To: unixTime(130), Leaf: 2, Retired: fsm.GatewayReplaced},
		{Gateway: "gw-2", From: unixTime(130), To: unixTime(150), Leaf: 3},
		{Gateway: "gw-1", From: unixTime(150), To: unixTime(190), Leaf: 4},
		{Gateway: "gw-3", From: unixTime(190), Leaf: 9}, // after the query
	}
	for proofs, want := range map[record.Hash][]string{{}: {"gw-2 120-150"}, {1}: {"gw-1 100-120", "gw-2 120-150"}} {
		var got []string
		for _, p := range periodsElsewhere(holdings, "gw-1", &fsm.Query{Leaf: 5, Proofs: proofs, Record: &record.Query{From: 100, To: 200}}) {
			got = append(got, fmt.Sprintf("%s %d-%d", p.Gateway, p.From.Unix(), p.To.Unix()))
		}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
