package ward

import (
	"fmt"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// The ledger's dr-a stands for the watch.
func TestAWatchIsStoppedAfter45MinutesWithPatientsAndNoQuery(t *testing.T) {
	l := fsmtest.NewWard(fsmtest.Keyed(t, fsmtest.Options{}))
	l.State.SetLeaves(l.LeafAt)
	after := func(d time.Duration) string {
		l.Cut(uint64(d.Milliseconds()))
		var p wardPage
		p.addIfStopped(l.State, "dr-a", time.UnixMilli(l.State.LedgerTime()))
		return fmt.Sprint(p.Needs)
	}
	must.Equal(t, after(time.Hour), "[]") // it has no patients

	l.Named = []string{"p-0001"} // who has been here for long
	l.Amend()
	must.Equal(t, after(44*time.Minute), "[]")
	l.Named = []string{"p-0002"}
	l.Amend()
	must.Contains(t, after(time.Minute), "has made no query.")

	end := l.LastEpoch() * record.WindowGrain
	id := l.Ask(fsmtest.Asking(l.Want(fsmtest.Doctor, record.Span{From: end - 3600, To: end}, "p-0002"), stat.Trend, 0))
	l.Settle(id, l.Replies(id))
	must.Equal(t, after(44*time.Minute), "[]")
	must.Contains(t, after(time.Minute), "has made no query since")

	l.Discharge("p-0002")
	must.Equal(t, after(0), "[]")
}

func TestOnlyAWatchMustQuery(t *testing.T) {
	r := openStaffRoom(t, 1)
	r.insert("dpo-1")
	r.sign(r.preview(admissionTo("12")), "dpo-1")
	r.policies()
	var p wardPage
	r.server.ledger.View(func(s *fsm.State) { p.addStoppedWatches(s, time.UnixMilli(s.LedgerTime()).Add(watchLimit)) })
	must.Equal(t, len(p.Needs), 1)
	must.Contains(t, p.Needs[0].Title, "(watch)")
}
