package store

import (
	"statnet/ecg"
	"statnet/stat"
)

// addToAll counts what a beat adds to all intervals beyond the accepted ones. isAccepted and
// isPaired say whether the accepted sums have its interval and its pair.
func (r *epochBuilder) addToAll(b, prev ecg.Beat, isAccepted, isPaired bool) {
	m, rr := &r.added, uint64(b.RR)
	if b.IsInAll() && !isAccepted {
		m.N, m.S1, m.S2 = m.N+1, m.S1+rr, m.S2+rr*rr
	}
	// The circuit allows two pairs for each added interval, and one more. Only drifting timestamps,
	// which separate accepted intervals, can ask for others.
	hasRoom := m.M <= 2*m.N
	if b.PairsInAll(prev) && !isPaired && hasRoom {
		change := int64(b.RR - prev.RR)
		m.M, m.D2 = m.M+1, m.D2+uint64(change*change)
	}
}

// allIntervals returns the sums of all intervals of the epoch. They are those of the accepted ones
// if the circuit would refuse the others, because they overlap and last longer than the epoch. Its
// other conditions hold for whatever [epochBuilder.addToAll] counts: at most 1,520 intervals fit,
// which is less than the cap of rejected beats without that of pauses.
func (r *epochBuilder) allIntervals() stat.Moments {
	t := &r.out.Totals
	all := t.Accepted()
	if t.S1+r.added.S1 <= stat.MaxEpochRR {
		for i, sum := range all.Fields() {
			*sum += *r.added.Fields()[i]
		}
	}
	return all
}

// allSums is a row of the bucket all: the prefix sums of all intervals.
//
// The bucket lacks the epochs that 0.10 or earlier has closed, and those of a deposit without it.
// So each row also sums two ordinary counters over the epochs that it covers. A window is complete
// if they have grown by as much as in the bucket sums. A missing or damaged row counts as zeros,
// and fails that comparison, as does one that such a release has left behind in [Store.Rewind].
type allSums struct {
	stat.Moments
	acceptedS2, rejected uint64
}

func (a *allSums) counters() []*uint64 {
	return []*uint64{&a.N, &a.S1, &a.S2, &a.M, &a.D2, &a.acceptedS2, &a.rejected}
}

// add adds an epoch's totals.
func (a *allSums) add(t stat.Totals) {
	epoch := allSums{t.All, t.S2, t.REJ}
	for i, sum := range a.counters() {
		*sum += *epoch.counters()[i]
	}
}

// since returns the sums that were added after an earlier row, if they cover a window's totals.
func (a allSums) since(before allSums, window stat.Totals) (m stat.Moments, isComplete bool) {
	if window.N == 0 && window.REJ == 0 {
		return m, true
	}
	for i, sum := range a.counters() {
		*sum -= *before.counters()[i]
	}
	if a.acceptedS2 != window.S2 || a.rejected != window.REJ {
		return m, false
	}
	return a.Moments, true
}

// allSumsAt returns the prefix sums of all intervals at the end of epoch k. It ignores a damaged
// row, which must neither stop recording nor keep the other sums from an answer.
func (p patient) allSumsAt(k int64) (a allSums) {
	if _, body, _ := p.table(kindAll).last(k + 1); body != nil {
		decodeCounters(a.counters(), body)
	}
	return a
}

// allRowsIn returns the rows of the bucket all for a dump of some epochs. They begin with the row
// before, which an earlier dump may lack and which a window from the first epoch needs.
func (p patient) allRowsIn(r Run) []row {
	rows := p.table(kindAll)
	if rows.nextKey(r.From, r.To) == r.To {
		return nil
	}
	before, _, _ := rows.last(r.From)
	return rows.rawRows(before, timeKey(r.To))
}
