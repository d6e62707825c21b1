package querier

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/ecg/event"
	"statnet/stat"
	"statnet/test/days"
	"statnet/test/fsmtest"
)

// TestACourseSaysWhereEarlierDataIs: p-0004 has just moved from gw-2 to gw-1, which has nothing of her.
func TestACourseSaysWhereEarlierDataIs(t *testing.T) {
	m, q := newMorning(t, false)
	m.Change(func(l *fsmtest.Ledger) {
		l.Must("operator/op-1", l.Policy(coursePolicy+
			"gateways: [{id: gw-1, server: s1, patients: [p-0001, p-0002, p-0004]}, {id: gw-2, server: s2, patients: [p-0003]}]\n"))
		l.Cut(1000)
	})
	q.Ledger = m.follower(t)
	a, err := q.Answer(t.Context(), courseAsk(q, "p-0001", "p-0004"))
	if err != nil {
		t.Fatal(err)
	}
	o, all := q.output(a), coursesOf(a.Result)
	want := []stat.Elsewhere{{Gateway: "gw-2", From: o.Window.From, To: o.Window.To, BeganEarlier: true}}
	if all[0].Elsewhere != nil || !reflect.DeepEqual(all[1].Elsewhere, want) {
		t.Fatalf("elsewhere: %+v and %+v, want nothing and %+v", all[0].Elsewhere, all[1].Elsewhere, want)
	}
	if f := FindingOf(all[1], o.Window.length()); !strings.HasPrefix(f.Title, "Earlier data is on gateway gw-2 (until ") || f.Advice != "" {
		t.Errorf("her finding: %q", f.Title)
	}
	if got, want := patientTable(o)[2][1], "nothing known, gw-1: no data; earlier data on gw-2"; got != want {
		t.Errorf("her line in a terminal: %q, want %q", got, want)
	}
	if said := o.Finding.Title + o.Finding.Text; !strings.Contains(said, "earlier data of p-0004 on gateway gw-2") || strings.Contains(said, "then the patch") {
		t.Errorf("the finding of both: %q", said)
	}
}

// TestTimeBeforeAMoveIsNoLostSignal: the patient moved after 6 h, and her patch began 10 min later.
func TestTimeBeforeAMoveIsNoLostSignal(t *testing.T) {
	from := time.Date(2026, 11, 23, 0, 0, 0, 0, time.UTC)
	d := days.New(from, true)
	clear(d.Epoch[:6*12+2])
	c := d.Course("p-0001")
	c.AddElsewhere(stat.Elsewhere{Gateway: "gw-2", From: from, To: from.Add(6 * time.Hour), BeganEarlier: true})
	if lost := c.Total(event.SignalLost); len(c.Events) != 1 || c.Events[0].Duration() != 10*time.Minute || lost.Seconds != 600 || lost.Count != 1 {
		t.Errorf("events %+v with the total %+v, want 10 min without signal", c.Events, lost)
	}
	f := HolterOf(c, from, from.Add(24*time.Hour)).Page("p").Finding
	for _, want := range []string{"Earlier data is on gateway gw-2 (until " + Clock(time.Hour)(from.Add(6*time.Hour)), "Not read: 6 h on gateway gw-2, 10 min without signal."} {
		if !strings.Contains(f.Text, want) {
			t.Errorf("the finding %q lacks %q", f.Text, want)
		}
	}
}

func TestPeriodsElsewhere(t *testing.T) {
	holdings := []fsm.Holding{
		{Gateway: "gw-3", To: second(50)},
		{Gateway: "gw-1", From: second(50), To: second(120), Leaf: 1},
		{Gateway: "gw-2", From: second(120), To: second(130), Leaf: 2, Retired: fsm.GatewayReplaced},
		{Gateway: "gw-2", From: second(130), To: second(150), Leaf: 3},
		{Gateway: "gw-1", From: second(150), To: second(190), Leaf: 4},
		{Gateway: "gw-3", From: second(190), Leaf: 9}, // after the query
	}
	for proofs, want := range map[record.Hash][]string{{}: {"gw-2 120-150"}, {1}: {"gw-1 100-120", "gw-2 120-150"}} {
		var got []string
		for _, p := range elsewhere(holdings, "gw-1", &fsm.Query{Leaf: 5, Proofs: proofs, Record: &record.Query{From: 100, To: 200}}) {
			got = append(got, fmt.Sprintf("%s %d-%d", p.Gateway, p.From.Unix(), p.To.Unix()))
		}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
