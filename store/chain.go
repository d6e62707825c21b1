package store

import (
	"errors"
	"fmt"

	"statnet/ecg"
	"statnet/ecg/strip"
	"statnet/stat"
)

// Chain is where a patient's run of accepted intervals stands: all that the
// next epoch needs of the ones before. The zero value is enrolment.
type Chain struct {
	At int64 `cbor:"At"` // the last accepted beat, Unix microseconds; 0 for none
	RR int32 `cbor:"RR"` // its interval, ms
}

// ms is the time at which the chain continues.
func (c Chain) ms() int64 { return c.At / 1000 }

// Interval is one accepted beat of an epoch as a proof takes it: it ends
// RR + Gap after the accepted one before it.
type Interval struct {
	RR  uint16 // ms
	Gap uint64 // ms; 0: the two are neighbours and make a pair
}

// Epoch is what one closed epoch adds to a patient's sums, in the terms in which
// it can be proven. The sums are those of Window: both come from one rule.
type Epoch struct {
	Number    int64      // Unix seconds / 300
	Intervals []Interval // at most stat.MaxEpochBeats
	Delta     int        // ms from the end of the intervals to the last one's label; 0 without intervals
	Observed  uint64     // whole seconds
	Rejected  uint64     // declared: intervals that are in no sum
	Totals    stat.Totals
	Pauses    []strip.Pause // those of Totals
	End       Chain
}

const (
	// pairTolerance is how far the time between two beats may differ from the
	// interval of the later one if they are neighbours. Labels are wall-clock
	// times and may be steered; a beat between them would add at least 200 ms.
	pairTolerance = 100_000 // us

	// maxDrift is how far the sum of an epoch's intervals and gaps may be from
	// their labels: each of 1,280 intervals is rounded by at most half a
	// millisecond. A proof has room for no more.
	maxDrift = 640 // ms

	// startSlack is how long before its epoch the first beat of a chain may end,
	// again for rounding: its label lies in the epoch, its interval continues
	// that of a beat before.
	startSlack = 8 // ms
)

// epochRun adds up one epoch, beat by beat. The circuit of an epoch proof has no
// labels: it has a chain of intervals and gaps that starts at the last accepted
// beat, stays inside the epoch and ends, but for rounding, at the last label.
//
//	labels   ──┴──────┴───────────────┴───────┴──
//	chain    ──┤  RR  ├── gap ──┤ RR  │   RR  ├─▶ at
//	           last           a pair: no gap between
//
// So what does not fit the chain must not be in the sums either: there is no
// other rule in this package.
type epochRun struct {
	start int64 // of the epoch, ms
	at    int64 // where the chain ends, ms
	end   Chain
	out   Epoch
}

func newEpochRun(k int64, after Chain) *epochRun {
	return &epochRun{start: k * stat.EpochSeconds * 1000, at: after.ms(), end: after, out: Epoch{Number: k}}
}

// add counts one row. prev is the row before it, accepted or not.
func (r *epochRun) add(b, prev ecg.Beat) {
	t := &r.out.Totals
	if b.Flags&ecg.First != 0 {
		return // no interval: neither accepted nor rejected
	}
	gap, fits := int64(0), b.Flags.Accepted() && b.RR >= stat.MinRR && b.RR <= stat.MaxRR &&
		t.N < stat.MaxEpochBeats && t.S1+uint64(b.RR) <= stat.MaxEpochRR
	if fits {
		gap, fits = r.gap(b, prev.At)
	}
	if !fits {
		if t.REJ < stat.MaxEpochRejected {
			t.Reject()
			if strip.IsPause(b, prev) && t.Pauses < stat.MaxEpochPauses {
				t.Pauses++
				r.out.Pauses = append(r.out.Pauses, strip.Pause{End: uint32(b.At/1000 - r.start), Ms: uint16(b.RR), Moves: strip.NoECG})
			}
		}
		return
	}
	before := int32(0)
	if gap == 0 {
		before = r.end.RR
	}
	t.Accept(b.RR, before)
	r.out.Intervals = append(r.out.Intervals, Interval{RR: uint16(b.RR), Gap: uint64(gap)})
	r.at += int64(b.RR) + gap
	r.end = Chain{b.At, b.RR}
}

// gap returns what lies between the chain's end and b's interval, 0 if b
// continues it; ok is false if the interval overlaps what is in the chain.
//
// A pair needs an accepted beat in the row before and no time missing between
// the two: a beat that was lost or refused breaks it.
func (r *epochRun) gap(b ecg.Beat, prevAt int64) (gap int64, ok bool) {
	at, rr := b.At/1000, int64(b.RR)
	missing := at - rr - r.at
	label := b.At - r.end.At - rr*1000
	first := len(r.out.Intervals) == 0
	if r.end.RR != 0 && prevAt == r.end.At && within(label, pairTolerance) && within(missing, maxDrift) &&
		(!first || r.at+rr+startSlack >= r.start) {
		return 0, true
	}
	gap = max(1, missing)
	return gap, r.at+rr+gap-at <= maxDrift
}

func within(x, limit int64) bool { return -limit <= x && x <= limit }

// finish returns the epoch. observed is given by the caller.
func (r *epochRun) finish(observed uint64) Epoch {
	e := r.out
	if len(e.Intervals) > 0 {
		e.Delta = int(r.end.ms() - r.at)
	}
	e.Totals.OBS = observed
	e.Totals.CountRhythm()
	e.Observed, e.Rejected, e.End = observed, e.Totals.REJ, r.end
	return e
}

// run adds up the rows of epoch k behind the given chain, without observed time.
func (p patient) run(k int64, after Chain) (*epochRun, error) {
	prev, _, err := p.lastBeat(k * epochUs)
	if err != nil { // it belongs to another epoch: only no pause may rest on it
		prev = ecg.Beat{At: prev.At, Flags: ecg.Quality}
	}
	r := newEpochRun(k, after)
	err = p.eachBeat(k*epochUs, (k+1)*epochUs, func(b ecg.Beat) error {
		r.add(b, prev)
		prev = b
		return nil
	})
	return r, err
}

// NextEpoch returns the patient's first closed epoch from k on in which a beat was found in a
// good signal, accepted or not: a patch that lies on a table has none, whatever it observes. ok is
// false if there is none yet; then k is the first one that may be.
func (s *Store) NextEpoch(id string, from int64) (k int64, ok bool, err error) {
	err = s.of(id, func(p patient) error {
		k = max(from, 0)
		c := p.table(kindSums).b.Cursor()
		for key, _ := c.Seek(timeKey(k)); key != nil && !ok; key, _ = c.Next() {
			if k = keyTime(key); p.worn(k) {
				ok = true
			} else {
				k++
			}
		}
		return nil
	})
	return k, ok, err
}

// Beatless reports whether epoch k lacks a beat in a good signal, so that [Store.NextEpoch] passes it.
func (s *Store) Beatless(id string, k int64) (beatless bool, err error) {
	err = s.of(id, func(p patient) error {
		beatless = !p.worn(k)
		return nil
	})
	return beatless, err
}

// worn reports whether an epoch has a beat in a good signal. One that cannot be read counts, too:
// Epoch says what is wrong with it.
func (p patient) worn(k int64) bool {
	return nil != p.eachBeat(k*epochUs, (k+1)*epochUs, func(b ecg.Beat) error {
		if b.Flags&(ecg.First|ecg.Quality) == 0 {
			return errWorn
		}
		return nil
	})
}

var errWorn = errors.New("a beat in a good signal")

// Epoch returns what closed epoch k adds to sums that end in after: the chain of
// the epoch that was committed last, the zero value for none. ok is false if the
// epoch adds nothing or is not closed.
//
// Rows of a closed epoch do not change, so the answer never does. It fails with
// ErrDamaged if the rows do not give what the prefix sums say.
func (s *Store) Epoch(id string, k int64, after Chain) (e Epoch, ok bool, err error) {
	err = s.of(id, func(p patient) error {
		e, ok, err = p.epoch(k, after)
		return err
	})
	return e, ok, wrap(err, "read epoch %d", k)
}

func (p patient) epoch(k int64, after Chain) (Epoch, bool, error) {
	body, err := p.table(kindSums).get(timeKey(k))
	if body == nil {
		return Epoch{}, false, err
	}
	end, err := p.sums(timeKey(k), body)
	if err != nil {
		return Epoch{}, false, err
	}
	start, err := p.sumsBefore(k)
	if err != nil {
		return Epoch{}, false, err
	}
	added, err := end.minus(start)
	if err != nil {
		return Epoch{}, false, err
	}
	r, err := p.run(k, after)
	if err != nil {
		return Epoch{}, false, err
	}
	// Segments that were reported late are stored but do not count, so the
	// observed time is the prefix sum's. Older builds kept no rhythm beside it.
	e := r.finish(added.OBS)
	added.Analysable, added.Irregular, added.Pauses = e.Totals.Analysable, e.Totals.Irregular, e.Totals.Pauses
	if after == start.chain && (e.Totals != added || e.End != end.chain) {
		return Epoch{}, false, fmt.Errorf("read store %s: beats and prefix sum of epoch %d differ: %w", p.s.path, k, ErrDamaged)
	}
	return e, true, nil
}
