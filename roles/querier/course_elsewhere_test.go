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

// TestACourseSaysWhereEarlierDataIs moves p-0004 from gw-2 to gw-1, which has no data of that
// patient.
func TestACourseSaysWhereEarlierDataIs(t *testing.T) {
	m, q := newMorning(t, false)
	m.Change(func(l *fsmtest.Ledger) {
		l.Must("operator/op-1", l.Policy(queriertest.CoursePolicy+
			"gateways: [{id: gw-1, server: s1, patients: [p-0001, p-0002, p-0004]}, {id: gw-2, server: s2, patients: [p-0003]}]\n"))
		l.Cut(1000)
	})
	q.Ledger = m.Follower(t)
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
