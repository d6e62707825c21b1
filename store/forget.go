package store

import (
	"errors"
	"fmt"

	bolt "go.etcd.io/bbolt"
)

// Forget deletes all of a patient's recordings, as when a real source replaces a synthetic one.
// Answers and budgets remain. Committed epochs stay closed, because a gateway commits to each
// epoch only once. [Store.Absent] reports the deleted time.
func (s *Store) Forget(id string) error {
	err := s.update(func(tx *bolt.Tx) error {
		return s.resetPatient(tx, id, 0, func() error { return tx.Bucket(bucketPatients).DeleteBucket([]byte(id)) })
	})
	return wrap(err, "forget a patient's recordings")
}

// Replace is [Store.Forget] and then [Store.Append] of a whole recording, in one transaction. Without an error
// the patient has all of the new recording, and otherwise the old one.
func (s *Store) Replace(id string, recording []PatientBatch) error {
	err := s.write(headroom{forBeats, 0}, func(tx *bolt.Tx) error {
		if err := s.resetPatient(tx, id, 0, func() error { return tx.Bucket(bucketPatients).DeleteBucket([]byte(id)) }); err != nil {
			return err
		}
		p, err := s.enrol(tx, id)
		if err != nil {
			return err
		}
		var rep Report
		for _, d := range recording {
			if err := d.validate(); err != nil {
				return fmt.Errorf("%w: %w", err, ErrBatch)
			}
			if err := p.append(d, &rep); err != nil {
				return err
			}
		}
		if rep.Late > 0 {
			return fmt.Errorf("%d beats lie in committed epochs: %w", rep.Late, ErrBatch)
		}
		return nil
	})
	return wrap(err, "replace a patient's recording")
}

// discardFrom deletes everything recorded at or after from, which must lie in an open epoch.
func (p patient) discardFrom(from int64) error {
	before, _, err := p.segmentsAround(from - 1)
	if err == nil && before != nil && before.To > from {
		err = p.table(kindSegments).put(timeKey(before.From), timeKey(from))
	}
	for _, k := range []kind{kindBeats, kindSegments, kindGaps} {
		err = errors.Join(err, p.table(k).delete(timeKey(from), timeKey(maxAt)))
	}
	for _, k := range []kind{kindNotes, kindFound, kindFoundRR, kindStrips} {
		err = errors.Join(err, p.table(k).delete(timeKey(from/epochUs), timeKey(maxEpoch)))
	}
	return errors.Join(err, p.discardUnanalysed(from/epochUs))
}

// resetPatient replaces the patient's bucket with one that has only the mark of the erased time. The
// epochs below closed stay closed, and so do the committed ones. remove must delete or move the old
// bucket.
func (s *Store) resetPatient(tx *bolt.Tx, id string, closed int64, remove func() error) error {
	p := s.patient(tx, id)
	if p.b == nil {
		return nil
	}
	erased, resets := p.dataEnd(), p.b.Sequence()
	if p.hasRecords() {
		erased, resets = max(erased, closed), resets+1
	}
	closed = max(closed, p.endOfRows(kindCommits, 1))
	if err := remove(); err != nil {
		return err
	}
	p, err := s.enrol(tx, id)
	if err != nil {
		return err
	}
	return errors.Join(p.b.SetSequence(resets), p.setValue(kindClosed, timeKey(closed)), p.setValue(kindErased, timeKey(erased)))
}
