package ledger

import (
	"strings"
	"testing"
	"time"

	"statnet/internal/cli"
	"statnet/test/level"
	"statnet/test/must"
)

func TestAYearOfWatchingHasOneLineADay(t *testing.T) {
	level.SkipIfQuick(t)
	var all []Query
	add := func(querier string, at time.Time, within string, plain bool) {
		all = append(all, Query{Index: uint64(len(all)), Signer: querier, Summary: "course", Asked: at, Within: within, plainTrend: plain})
	}
	start := time.Date(2027, 1, 1, 0, 3, 0, 0, time.UTC)
	for round := range 365 * 96 {
		at, within := start.Add(time.Duration(round)*15*time.Minute), "yes"
		if round == 5 {
			within = "no answer: no_answers"
		}
		if add("querier/watch", at, within, true); round == 40 {
			add("querier/watch", at, "yes", false) // with ECG
			add("querier/dr-a", at, "yes", true)
		}
	}
	table := queryRows(all, cli.Table).Cells
	must.Equal(t, len(table), 365+2)
	if got := strings.Join(table[0], " "); !strings.Contains(got, "querier/watch 96 trends, the last at 23:48 by name yes: 95; no answer: 1") {
		t.Errorf("the first day is %q", got)
	}
	must.Equal(t, len(queryRows(all, cli.CSV).Cells), len(all))
}
