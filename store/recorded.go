package store

import (
	"errors"

	"statnet/stat"
)

// Run is a stretch of consecutive epochs, half open.
type Run struct{ From, To int64 }

// indexStep bounds the rows of sums that one transaction adds to a patient's runs, so that a store
// of 0.3 or earlier is indexed without holding up recording.
const indexStep = 2048

// Recorded returns the runs of closed epochs in [from, to) in which the patient has a beat in a
// good signal. These are the epochs that [Store.NextEpoch] returns. The result does not change
// when beats are deleted or sums are thinned out.
func (s *Store) Recorded(id string, from, to int64) (runs []Run, err error) {
	err = s.viewPatient(id, func(p patient) error {
		runs, err = p.recorded(from, to)
		return err
	})
	return runs, wrap(err, "read recorded epochs in [%d, %d)", from, to)
}

// RecordedWindow is [Store.Window] without the observed seconds and rejected beats of epochs that are
// not recorded. Of an hour that was thinned out it takes all or nothing.
func (s *Store) RecordedWindow(id string, from, to int64) (t stat.Totals, err error) {
	d, err := s.RecordedSums(id, from, to)
	return d.Totals, err
}

// RecordedSums is [Store.RecordedWindow], and also reports whether the sums of all intervals cover it.
func (s *Store) RecordedSums(id string, from, to int64) (d Difference, err error) {
	err = s.viewPatient(id, func(p patient) error {
		d, err = p.recordedWindow(from, to, false)
		return err
	})
	return d, wrap(err, "read recorded sums in [%d, %d)", from, to)
}

// RecordedBeats is [Store.RecordedSums], but lacks no beat of a recorded epoch. The two differ in an hour
// without accepted intervals that was thinned out without [Keep.Runs], of which this method takes all.
func (s *Store) RecordedBeats(id string, from, to int64) (d Difference, err error) {
	err = s.viewPatient(id, func(p patient) error {
		d, err = p.recordedWindow(from, to, true)
		return err
	})
	return d, wrap(err, "read recorded beats in [%d, %d)", from, to)
}

func (p patient) recordedWindow(from, to int64, everyBeat bool) (sum Difference, err error) {
	runs, err := p.recorded(from, to)
	if err != nil {
		return sum, err
	}
	for i, r := range runs {
		t, err := p.window(r.From, r.To)
		if err != nil {
			return sum, err
		}
		sum.add(t)
		// The only row of a thinned hour may lie behind the run whose beats it holds.
		end := min((r.To+hourEpochs-1)/hourEpochs*hourEpochs, to)
		if i+1 < len(runs) {
			end = min(end, runs[i+1].From)
		}
		if end == r.To {
			continue
		}
		if t, err = p.window(r.To, end); err != nil {
			return sum, err
		}
		takesRejected := everyBeat && !p.table(kindSums).has(timeKey(r.To-1)) // the run has lost its last row
		if t.N > 0 || t.Pauses > 0 || takesRejected {
			sum.add(t)
		} else if t.All.N > 0 || t.LacksAll { // the skipped row holds a pure bigeminy, or may hold one
			sum.add(Difference{LacksAll: true})
		}
	}
	return sum, nil
}

func (p patient) recorded(from, to int64) (runs []Run, err error) {
	indexed, err := p.epochValue(kindIndexed)
	if err != nil {
		return nil, err
	}
	if runs, err = p.readRuns(kindRuns, from, to); err != nil {
		return nil, err
	}
	rest, _ := p.scanRecorded(max(from, indexed), to, maxEpoch)
	for _, r := range rest {
		runs = appendRun(runs, r)
	}
	return runs, nil
}

// readRuns returns the parts of the stored runs of a kind that lie in [from, to).
func (p patient) readRuns(k kind, from, to int64) (runs []Run, err error) {
	rows := p.table(k)
	first, _, _ := rows.last(from + 1) // the call of each below reports a damaged row
	err = rows.each(first, timeKey(to), func(key, body []byte) error {
		runs = appendRun(runs, Run{max(keyTime(key), from), min(keyTime(body), to)})
		return nil
	})
	return runs, err
}

// putRuns stores runs that follow the stored ones. A damaged last run stays as it is, and
// readRuns reports it.
func (p patient) putRuns(k kind, runs []Run) error {
	if key, body, err := p.table(k).last(maxEpoch); err == nil && key != nil && len(runs) > 0 && keyTime(body) == runs[0].From {
		runs[0].From = keyTime(key)
	}
	for _, r := range runs {
		if err := p.table(k).put(timeKey(r.From), timeKey(r.To)); err != nil {
			return err
		}
	}
	return nil
}

// appendRun appends r to the ascending runs, merging it with the last one if they touch.
func appendRun(runs []Run, r Run) []Run {
	switch n := len(runs); {
	case r.From >= r.To:
	case n > 0 && runs[n-1].To == r.From:
		runs[n-1].To = r.To
	default:
		runs = append(runs, r)
	}
	return runs
}

// scanRecorded finds the recorded epochs of [from, to) in at most limit rows of sums, and returns the
// epoch at which it stopped.
//
// Sums that have gained an interval or a pause prove a beat in a good signal, even if an earlier release
// has deleted the beats. An hour that an earlier release has thinned out counts as one epoch, because
// time without heartbeats must never count as recorded.
func (p patient) scanRecorded(from, to int64, limit int) (runs []Run, next int64) {
	before, beforeErr := p.sumsBefore(from)
	rows := p.table(kindSums)
	for next = from; ; limit-- {
		key, body, err := rows.first(next)
		if key == nil || keyTime(key) >= to {
			return runs, max(to, from)
		}
		if limit == 0 {
			return runs, next
		}
		var now sums
		if err == nil {
			now, err = p.decodeSums(key, body)
		}
		k := keyTime(key)
		gained := err == nil && beforeErr == nil && (now.totals.N > before.totals.N || now.totals.Pauses > before.totals.Pauses)
		if gained || p.hasGoodBeat(k) {
			runs = appendRun(runs, Run{k, k + 1})
		}
		before, beforeErr, next = now, err, k+1
	}
}

// indexRecorded adds closed epochs to the patient's runs, and reports whether more are left. It
// also catches up with epochs that 0.3 or earlier has closed.
func (p patient) indexRecorded() (more bool, err error) {
	closed, closedErr := p.epochValue(kindClosed)
	indexed, err := p.epochValue(kindIndexed)
	if err := errors.Join(closedErr, err); err != nil || indexed >= closed {
		return false, err
	}
	runs, next := p.scanRecorded(indexed, closed, indexStep)
	return next < closed, errors.Join(p.putRuns(kindRuns, runs), p.setValue(kindIndexed, timeKey(next)))
}
