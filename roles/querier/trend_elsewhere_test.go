package querier

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/crypto/zk"
	"statnet/internal/cli"
	"statnet/roles/querier/report"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/queriertest"
)

// movedBeforeTheUpgrade moves p-0004 from gw-2 to gw-1, which has no data of her, and then upgrades the
// ledger. The last hour lies before the move.
func movedBeforeTheUpgrade(t *testing.T) (*queriertest.Trends, *Querier) {
	t.Helper()
	l := fsmtest.Keyed(t, fsmtest.Options{Protocol: int(fsm.Stays.Since()) - 1})
	w := queriertest.TreatAll(l)
	w.Cut(1000)
	w.Place("p-0004", "gw-1")
	l.Must("verifier/v1", l.Roster(record.RosterBody{Kind: record.RosterProtocol, Rules: fsm.Version}))
	w.Cut(1000)
	m := queriertest.ServeTrends(t, l, map[record.Pseudonym][]zk.State{record.PseudonymOf(l.Cluster.Name, "p-0001"): queriertest.Beating(l.LastEpoch()-14, 15, false)})
	return m, querierOf(t, m.Cluster)
}

func TestAQueryWithoutAnswersNamesAStayBeforeTheUpgrade(t *testing.T) {
	level.SkipIfQuick(t)
	m, q := movedBeforeTheUpgrade(t)
	m.OnQuery = func(id record.Hash) {
		m.Change(func(l *fsmtest.Ledger) { m.Settle(id, declined(record.DeclinedNoData, "gateway/gw-1")(l, id)) })
	}
	const why = "issing: 50 min of p-0004 (18 Nov 10:15 to 11:05), because that stay on gw-2 ended before the cluster was updated, and no query reads it"
	_, err := q.Run(t.Context(), trendAsk(q, "p-0004"))
	checkError(t, err, cli.Unavailable, "; m"+why+"\n")
	onPage(t, err, "No recording of that time can be read. M"+why)
	q.Ledger = m.Follower(t)
	_, err = q.Run(t.Context(), trendAsk(q, "p-0001"))
	onPage(t, err, "Nothing was recorded at that time")
}

func TestATrendSaysWhereEarlierDataIs(t *testing.T) {
	level.SkipIfQuick(t)
	_, q := movedBeforeTheUpgrade(t)
	a, err := q.Run(t.Context(), trendAsk(q, "p-0001", "p-0004"))
	must.OK(t, err)
	o, all := q.output(a), slices.Collect(report.TrendsOf(a.Result).Unpacked())
	want := []stat.Elsewhere{{Gateway: "gw-2", From: o.Window.From, To: o.Window.To, BeganEarlier: true}}
	must.Equal(t, all[0].Elsewhere, nil)
	must.Equal(t, all[1].Elsewhere, want)
	must.Equal(t, a.Partial(), true)
	if f := report.FindingOf(all[1], o.Window.Length()); !strings.HasPrefix(f.Title, "Earlier data is on gateway gw-2 (until ") || f.Advice != "" {
		t.Errorf("her finding: %q", f.Title)
	}
	if got, want := printedAs(t, cli.Table, o), `(?m)^p-0004 +Earlier data is on gateway gw-2 .*not in this result`; !regexp.MustCompile(want).MatchString(got) {
		t.Errorf("the terminal shows\n%s\nwant a line that matches %s", got, want)
	}
	if said := o.Finding.Title + o.Finding.Text; !strings.Contains(said, "earlier data of p-0004 on gateway gw-2") || strings.Contains(said, "then the patch") {
		t.Errorf("the finding of both: %q", said)
	}
}

// TestPeriodsElsewhere covers a query from before the ledger kept stays.
func TestPeriodsElsewhere(t *testing.T) {
	stay := func(gateway string, began, ended, leaf uint64) fsm.Stay {
		return fsm.Stay{Gateway: "gateway/" + gateway, Began: began, Ended: ended, Leaf: leaf}
	}
	stays := []fsm.Stay{stay("gw-3", 0, 50, 0), stay("gw-1", 50, 120, 1), stay("gw-2", 120, 150, 2), stay("gw-1", 150, 190, 4), stay("gw-3", 190, record.Always, 9)}
	for proofs, want := range map[record.Hash][]string{{}: {"gw-2 120-150"}, {1}: {"gw-1 100-120", "gw-2 120-150"}} {
		var got []string
		for _, p := range periodsElsewhere(stays, "gw-1", &fsm.Query{Leaf: 5, Proofs: proofs, Record: &record.Query{From: 100, To: 200}}) {
			got = append(got, fmt.Sprintf("%s %d-%d", p.Gateway, p.From.Unix(), p.To.Unix()))
		}
		must.Equal(t, got, want)
	}
}
