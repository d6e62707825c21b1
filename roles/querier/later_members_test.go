package querier

import (
	"fmt"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/queriertest"
)

func TestOnlyPresentMembersWhoJoinedAfterTheWindowAreCounted(t *testing.T) {
	ward := queriertest.TreatAll(fsmtest.Keyed(t, fsmtest.Options{}))
	ward.Place("p-0010", "gw-1") // within the window
	ward.Cut(10 * 60_000)
	end := ward.NowMS / 1000 / record.WindowGrain * record.WindowGrain
	ward.Cut(10 * 60_000)
	ward.Place("p-0011", "gw-1")
	ward.Place("p-0012", "gw-1")
	ward.Cut(10 * 60_000)
	ward.Discharge("p-0012") // before the query
	window := record.Span{From: end - 3600, To: end}
	cohort, named := ward.Ask(ward.Want("querier/dr-a", window)), ward.Ask(ward.Want("querier/dr-a", window, "p-0001"))
	ward.Cut(0)
	ward.Cut(60_000)
	ward.Place("p-0013", "gw-1") // after the query
	later := func(query *fsm.Query) []record.Pseudonym { return laterMembers(ward.State, query) }
	must.Equal(t, later(ward.Query(cohort)), []record.Pseudonym{ward.Pseudonym("p-0011")})
	must.Equal(t, later(ward.Query(named)), nil)

	series := Result{laterMembers: later(ward.Query(cohort))}
	must.Equal(t, series.countLaterMembers(), 1)
	series.coverage = coverage{ward.Pseudonym("p-0011"): {}} // she is in another hour
	must.Equal(t, series.countLaterMembers(), 0)
}

func TestAResultNotesTheMembersWhoJoinedLater(t *testing.T) {
	level.SkipIfQuick(t)
	l := fsmtest.New(t, fsmtest.Options{})
	world, ward := fsmtest.NewReal(l), queriertest.TreatAll(l)
	from, to := WindowEndingNow(time.Hour, time.UnixMilli(int64(ward.NowMS)))
	ward.Cut(10 * 60_000)
	ward.Place("p-0007", "gw-1")
	w, q := fakeClusterOf(t, l)
	w.Blobs = world.Blobs
	w.OnQuery = func(id record.Hash) { w.Change(func(*fsmtest.Ledger) { w.playSegments(world, id) }) }
	ask := lastHour(q)
	ask.From, ask.To = from, to
	a, err := q.Run(t.Context(), ask)
	must.OK(t, err)
	must.Contains(t, fmt.Sprint(q.output(a).Notes), "1 present member of the cohort joined it after this window, and is not in the result")
	must.Equal(t, a.Incomplete, false)
}
