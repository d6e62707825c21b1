package fsm_test

import (
	"testing"
	"time"

	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

func TestTheLastQueryIsFoundPackedOrNot(t *testing.T) {
	level.SkipIfQuick(t)
	l, ids := watched(t, 2)
	want := time.Unix(int64(l.State.PeekQuery(ids[1]).T0/1000), 0)
	must.Equal(t, l.State.LastQueryTime(fsmtest.Doctor), want)
	must.Equal(t, whole(t, l).LastQueryTime(fsmtest.Doctor), want)
	must.Equal(t, l.State.LastQueryTime(fsmtest.Colleague), time.Time{})
	must.Equal(t, whole(t, l).LastQueryTime(fsmtest.Colleague), time.Time{})
}
