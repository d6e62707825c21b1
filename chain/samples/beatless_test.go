package samples_test

import (
	"slices"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// TestBeatlessEpochsAreNotRecorded checks that this still holds after the runs are counted again.
func TestBeatlessEpochsAreNotRecorded(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Proofs: true})
	first, her := l.LastEpoch()-10, l.Own(gw1)[0]
	for i, epochs := range []uint8{0, 1, 2, 0, 1} {
		s := l.SampleOf(gw1, first+uint64(i), her)
		if epochs != 0 {
			fsmtest.Beatless(s, 0, epochs)
		}
		l.Accept(gw1, s)
	}
	want := []record.Span{{From: first, To: first + 1}, {From: first + 3, To: first + 4}}
	for _, when := range []string{"as they came", "counted again"} {
		runs, known, err := l.Index.Recorded(l.State.ChainAt(her, first), record.Span{From: first, To: first + 10}, l.State.Size())
		if err != nil || !slices.Equal(runs, want) || known.To != first+5 {
			t.Errorf("%s: got %v in %v, %v; want %v in five epochs", when, runs, known, err, want)
		}
		if got := l.Index.Newest(her, first+3, l.State.Size()); got.Epoch != first+2 || got.LastRecorded() != first {
			t.Errorf("%s: got %+v, want the second beatless epoch", when, got)
		}
		must.OK(t, l.Index.RollBack(l.State.Size()))
	}
}

// TestALostRecordedEpochIsAnError indexes a beatless commitment without the recorded one before it, as a
// restore with partial lists can. An answer would sum the lost epoch, so the patient is not unrecorded.
func TestALostRecordedEpochIsAnError(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{Proofs: true})
	epoch, her := l.LastEpoch(), l.Own(gw1)[0]
	l.Accept(gw1, fsmtest.Beatless(l.SampleOf(gw1, epoch, her), 0, 1))
	q := l.Query(l.Ask(l.QueryRecord()))
	bounds := l.State.Bounds(q, q.SegmentsAt(gw1))
	must.Equal(t, len(bounds), 1)
	must.Equal(t, bounds[0].End.Epoch, epoch)

	runs, _, err := l.Index.Recorded(l.State.ChainAt(her, epoch), record.Span{From: epoch, To: epoch + 1}, q.Leaf)
	if err == nil {
		t.Errorf("got the runs %v, want an error", runs)
	}
	must.OK(t, l.Index.Damage())
}

// TestAnIdleGatewayIsNotLate checks that only the newest SAMPLE determines whether a gateway has
// more to commit to.
func TestAnIdleGatewayIsNotLate(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Proofs: true})
	first := l.LastEpoch() - 9
	for i, idle := range []bool{false, true, false} {
		s := l.SampleRecord(gw1, first+uint64(i))
		s.Idle = idle
		batch := l.Accept(gw1, s)
		l.Cut(1000)
		now := time.UnixMilli(l.State.LedgerTime())
		catchingUp, err := reader(l).CatchingUp(batch, now)
		if _, late := catchingUp[gw1]; err != nil || late == idle {
			t.Errorf("SAMPLE %d, idle %t: catching up %t, %v", i, idle, late, err)
		}
		heads, err := reader(l).Heads(batch, l.Gateways, now, time.Hour)
		if head := heads[gw1]; err != nil || head.Idle != idle || head.Through.Unix() != int64(s.Epoch+1)*300 {
			t.Errorf("SAMPLE %d, idle %t: head %+v, %v", i, idle, head, err)
		}
	}
}
