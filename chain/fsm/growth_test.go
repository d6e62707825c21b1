package fsm_test

import (
	"fmt"
	"runtime"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// heapOf returns the bytes that the state which build returns keeps alive.
func heapOf(build func() *fsm.State) int64 {
	live := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	before := live()
	s := build()
	defer runtime.KeepAlive(s)
	return live() - before
}

// TestAClosedQueryReleasesItsPolicy admits patients to a cluster of 100 gateways, and follows each admission with a query
// about one patient. A node that has applied these leaves should need about as much memory as one that was restarted.
func TestAClosedQueryReleasesItsPolicy(t *testing.T) {
	level.SkipIfQuick(t)
	const admissions = 30
	w := newTimedWard(t, fsmtest.Options{Gateways: 100, Patients: 3}, "p-0001")
	for i := range admissions {
		delete(w.At, fmt.Sprintf("p-%04d", 999+i))
		w.Place(fmt.Sprintf("p-%04d", 1000+i), "gw-1")
		w.cutAt((i + 1) * 60)
		w.Run(w.Want(fsmtest.Doctor, w.span(i*60, (i+1)*60), "p-0001"))
	}
	running := heapOf(func() *fsm.State {
		s := fsm.New(w.Cluster)
		s.AssumeCheckpointed("")
		s.SetLeaves(w.LeafAt)
		for i, leaf := range w.Leaves {
			cmd, err := record.Command(leaf)
			must.OK(t, err)
			_, err = s.Step(uint64(i), cmd)
			must.OK(t, err)
		}
		return s
	})
	if restarted := heapOf(w.Restored); running > 3*restarted {
		t.Errorf("the state takes %d kB, and %d kB after a restart: %d kB more for each admission", running>>10, restarted>>10, (running-restarted)/admissions>>10)
	}
}

// TestAClosedQueryReadsItsPolicyAgain moves a patient more often than the state keeps policies in memory. Each
// earlier query must still name the gateway of its own time.
func TestAClosedQueryReadsItsPolicyAgain(t *testing.T) {
	level.SkipIfQuick(t)
	w := newTimedWard(t, fsmtest.Options{Gateways: 9, Patients: 1}, "p-0001")
	w.State.SetLeaves(w.LeafAt)
	want := map[record.Hash]string{}
	for i, g := range w.Cluster.Gateways {
		w.Place("p-0001", g.ID)
		w.cutAt((i + 1) * 60)
		id, _ := w.Run(w.Want(fsmtest.Doctor, w.span(i*60+30, (i+1)*60), "p-0001"))
		want[id] = "gateway/" + g.ID
	}
	for id, gateway := range want {
		must.Equal(t, w.Query(id).Segments()[0].Gateway, gateway)
	}
}

// TestAStateWithoutItsIndexFails checks that such a state does not take every chain of commitments for empty.
func TestAStateWithoutItsIndexFails(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{Proofs: true})
	defer func() {
		if recover() == nil {
			t.Error("a restored state without an index has reported a chain's head")
		}
	}()
	l.Restored().HeadAt(l.Gateways[0], l.Own(l.Gateways[0])[0])
}
