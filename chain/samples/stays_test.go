package samples_test

import (
	"testing"

	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// TestRunsOfAMovedPatient lets the old gateway finish its backlog, with a reset, after the new one has begun.
// The runs of both stays must be the same when the index counts them again in the order of their epochs.
func TestRunsOfAMovedPatient(t *testing.T) {
	const gw2 = "gateway/gw-2"
	for _, reset := range []bool{false, true} {
		w := fsmtest.NewWard(fsmtest.Keyed(t, fsmtest.Options{Proofs: true}))
		w.Place("p-0001", "gw-2")
		her := w.Pseudonym("p-0001")
		moved := w.State.StaysOf(her)[1].From / record.WindowGrain
		w.Cut(3600_000)
		at := func(from, to int) record.Span { return record.Span{From: moved + uint64(from), To: moved + uint64(to)} }
		commit := func(gateway string, epoch int, anew bool) {
			s := w.SampleOf(gateway, moved+uint64(epoch), her)
			if anew {
				s.Anew = []record.Pseudonym{her}
			}
			w.Accept(gateway, s)
		}
		commit(gw2, 1, false)
		early := w.State.Size()
		commit(gw1, -5, false)
		commit(gw1, -2, reset)
		commit(gw1, -1, false)
		commit(gw2, 2, false)

		check := func(stay record.Span, leaf uint64, want ...record.Span) {
			t.Helper()
			runs, known, err := w.Index.Recorded(w.State.ChainAt(her, stay.From), stay, leaf)
			must.OK(t, err)
			must.Equal(t, runs, want)
			if must.Equal(t, known.Empty(), want == nil); want != nil {
				must.Equal(t, known, record.Span{From: want[0].From, To: want[len(want)-1].To})
			}
		}
		old := []record.Span{at(-5, -4), at(-2, 0)}
		if reset {
			old = old[1:]
		}
		for range 2 {
			check(at(-9, 0), early)
			check(at(0, 9), early, at(1, 2))
			check(at(-9, 0), w.State.Size(), old...)
			check(at(0, 9), w.State.Size(), at(1, 3))
			must.OK(t, w.Index.RollBack(w.State.Size()))
		}
	}
}
