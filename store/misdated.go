package store

import (
	"context"
	"errors"
	"slices"
	"time"

	bolt "go.etcd.io/bbolt"
)

// A gateway whose clock was ahead has closed epochs that have not come yet, and would refuse every beat until then.
// [Store.Rewind] opens them again. What it recorded in them has wrong times and can be in no result, so it moves to
// the patient's bucket misdated, where an export still finds it.

// misdatedSuffix cannot be part of a patient's id.
const misdatedSuffix = "/misdated"

// MisdatedOf returns the name under which the Each methods read the rows that [Store.Rewind] has set aside.
func MisdatedOf(id string) string { return id + misdatedSuffix }

// The kinds that are set aside, by the unit of their keys. Sums follow from them, and are deleted.
var (
	recordedByTime  = []kind{kindBeats, kindSegments, kindGaps}
	recordedByEpoch = []kind{kindNotes, kindFound, kindFoundRR, kindEvents, kindEvents3, kindStrips}
)

// moveRows bounds the rows that one transaction sets aside, and moveBytes their size.
const moveRows, moveBytes = eraseRows, eraseBytes

// HasMisdated reports whether rows of a patient are set aside.
func (s *Store) HasMisdated(id string) (has bool, err error) {
	err = s.view(func(tx *bolt.Tx) error {
		p := s.patient(tx, id)
		has = p.b != nil && p.misdated().b != nil
		return nil
	})
	return has, err
}

func (p patient) misdated() patient { return patient{p.s, p.id, p.b.Bucket(bucketMisdated)} }

// FirstUnsigned returns the first epoch, at or after from, beyond which no SAMPLE has been signed. Earlier epochs must
// never be opened again, because a second SAMPLE would be equivocation.
func (s *Store) FirstUnsigned(from int64) (int64, error) {
	first := from
	err := s.Samples(from, func(k int64, sm Sample) error {
		if sm.Status >= SampleSealed {
			first = k + 1
		}
		return nil
	})
	return first, err
}

// Rewind makes k the patient's first open epoch again, and stores the state from which the source resumes, unless that
// is nil. k must not precede [Store.FirstUnsigned]. No source may run meanwhile. An interrupted call can be repeated.
func (s *Store) Rewind(ctx context.Context, id string, k int64, state []byte) error {
	err := s.update(func(tx *bolt.Tx) error {
		p, err := s.knownPatient(tx, id)
		if err != nil {
			return err
		}
		return errors.Join(s.withdrawUnsigned(tx, k), p.dropDerived(k))
	})
	if err != nil {
		return wrap(err, "rewind to epoch %d", k)
	}
	return wrap(s.updateInSteps(ctx, func(tx *bolt.Tx) (more bool, err error) {
		p := s.patient(tx, id)
		if more, err = p.setAside(k); more || err != nil {
			return more, err
		}
		return false, p.reopen(k, state)
	}), "rewind to epoch %d", k)
}

// withdrawUnsigned deletes the SAMPLEs from epoch k on, with their commitments.
func (s *Store) withdrawUnsigned(tx *bolt.Tx, k int64) error {
	return s.eachSample(tx, k, func(e int64, sm Sample) (bool, error) {
		if sm.Status >= SampleSealed {
			return false, errors.New("a later SAMPLE is signed")
		}
		return true, s.cutSample(tx, e, sm)
	})
}

// dropDerived deletes the sums from epoch k on, and what indexes them.
func (p patient) dropDerived(k int64) (err error) {
	for _, derived := range []kind{kindSums, kindRhythm, kindAll} {
		err = errors.Join(err, p.table(derived).delete(timeKey(k), timeKey(maxEpoch)))
	}
	return errors.Join(err, p.endRunsAt(kindRuns, k), p.lower(kindIndexed, k), p.lower(kindCovered, k))
}

// endRunsAt deletes the epochs from k on from the runs of a kind.
func (p patient) endRunsAt(runs kind, k int64) error {
	err := p.table(runs).delete(timeKey(k), timeKey(maxEpoch))
	if key, end, _ := p.table(runs).last(k); end != nil && keyTime(end) > k {
		err = errors.Join(err, p.table(runs).put(slices.Clone(key), timeKey(k)))
	}
	return err
}

// lower sets a value that holds an epoch to k, if it is later.
func (p patient) lower(value kind, k int64) error {
	now, err := p.epochValue(value)
	if err != nil || now <= k {
		return err
	}
	return p.setValue(value, timeKey(k))
}

// setAside moves some of the rows from epoch k on to the bucket misdated, and reports whether more may be left.
func (p patient) setAside(k int64) (more bool, err error) {
	for _, rows := range recordedByTime {
		if more, err = p.moveSome(rows, k*epochUs, k); more || err != nil {
			return more, err
		}
	}
	for _, rows := range recordedByEpoch {
		if more, err = p.moveSome(rows, k, k); more || err != nil {
			return more, err
		}
	}
	return false, nil
}

// moveSome moves rows of one kind from the given key on, unchanged and so with their checksums. now is the present epoch.
func (p patient) moveSome(k kind, from, now int64) (moved bool, err error) {
	source := p.table(k)
	if source.b == nil {
		return false, nil
	}
	var target *bolt.Bucket
	c, size := source.b.Cursor(), 0
	for rows := 0; rows < moveRows && size < moveBytes; rows++ {
		key, row := c.Seek(timeKey(from))
		if key == nil {
			break
		}
		if target == nil {
			if target, err = p.misdatedTable(k, now); err != nil {
				return false, err
			}
		}
		size += len(row)
		if err := errors.Join(target.Put(slices.Clone(key), slices.Clone(row)), c.Delete()); err != nil {
			return false, err
		}
	}
	return target != nil, nil
}

// misdatedTable returns the bucket for set-aside rows of a kind. Their retention counts from the epoch now.
func (p patient) misdatedTable(k kind, now int64) (*bolt.Bucket, error) {
	aside, err := p.enrolMisdated()
	if err != nil {
		return nil, err
	}
	if err := aside.setValue(kindSince, timeKey(now)); err != nil {
		return nil, err
	}
	return aside.b.CreateBucketIfNotExists(k.name)
}

// enrolMisdated returns the patient's bucket misdated, creating it if necessary.
func (p patient) enrolMisdated() (patient, error) {
	b, err := p.b.CreateBucketIfNotExists(bucketMisdated)
	for _, required := range enrolled {
		if err == nil {
			_, err = b.CreateBucketIfNotExists(required.name)
		}
	}
	return p.misdated(), err
}

// reopen ends the last segment and gap at epoch k, and opens that epoch.
func (p patient) reopen(k int64, state []byte) error {
	from := k * epochUs
	err := errors.Join(p.discardFrom(from), p.endGapAt(from), p.lower(kindErased, k), p.lower(kindClosed, k))
	if err != nil || state == nil {
		return err
	}
	return p.setValue(kindState, slices.Clone(state))
}

// endGapAt cuts off the last gap that begins before at, if that gap ends after at. A clock that
// jumps ahead is recorded as a gap, which would otherwise cover the epochs that are opened again.
func (p patient) endGapAt(at int64) error {
	gaps := p.table(kindGaps)
	key, cause, err := gaps.last(at)
	if err != nil || key == nil || keyTime(key[8:]) <= at {
		return err
	}
	shorter := Gap{From: keyTime(key), To: at, Cause: string(cause)}
	if err := gaps.b.Delete(key); err != nil {
		return err
	}
	return p.appendGaps([]Gap{shorter})
}

// tidyMisdated applies the retention periods of beats and strips to the rows that are set aside. Their own times say nothing.
func (p patient) tidyMisdated(dropBeats, dropStrips time.Time) (more bool, err error) {
	aside := p.misdated()
	if aside.b == nil {
		return false, nil
	}
	k, err := aside.epochValue(kindSince)
	if err != nil {
		return false, err
	}
	switch since := time.UnixMicro(k * epochUs); {
	case since.Before(dropBeats):
		if more, err = deleteSome(aside.b); more || err != nil {
			return more, err
		}
		return false, p.b.DeleteBucket(bucketMisdated)
	case since.Before(dropStrips):
		return false, aside.table(kindStrips).delete(nil, timeKey(maxEpoch))
	}
	return false, nil
}
