package table

import (
	"iter"
	"slices"

	"statnet/ecg"
)

func (x interval) isPause() bool { return x.rr > ecg.MaxRR*1e6 }

// isFiller reports whether n intervals like x are what a recorder writes while it has no signal. A
// heart may repeat a pause too, so together they must be longer than any pause.
func (x interval) isFiller(n int64) bool {
	return x.isPause() && n >= 3 && n > ecg.MaxListedRR*1e6/x.rr
}

// joinFillers yields a run of fillers as one interval, which then counts as lost signal. The pause at
// each end joins it, because the signal ended or returned within that one. At most 11 are held back.
func (t *Table) joinFillers(list iter.Seq[interval]) iter.Seq[interval] {
	return func(yield func(interval) bool) {
		var held []interval
		releaseBut := func(keep int) bool {
			n := len(held) - keep
			isStopped := slices.ContainsFunc(held[:n], func(x interval) bool { return !yield(x) })
			held = slices.Delete(held, 0, n)
			return !isStopped
		}
		last, equal := interval{}, int64(0) // the run so far
		for x := range list {
			mayJoin := x.isPause() && x.at > last.at // a time that falls must be refused at its own line
			follows := mayJoin && len(held) > 0 && !x.cut
			endsFillers := follows && last.isFiller(equal)
			keep := 0
			switch {
			case follows && x.rr == last.rr:
				equal, keep = equal+1, len(held)
			case follows:
				equal, keep = 1, 1
			default:
				equal = 1
			}
			if !releaseBut(keep) {
				return
			}
			last, held = x, append(held, x)
			if endsFillers || x.isFiller(equal) {
				t.caution("equal intervals of over 3 s that last over 30 s together are read as lost signal, and so is a pause at either end of them")
				for _, later := range held[1:] {
					held[0].at, held[0].rr = later.at, min(held[0].rr+later.rr, maxDuration)
				}
				held = held[:1]
			}
			if !mayJoin && !releaseBut(0) {
				return
			}
		}
		releaseBut(0)
	}
}
