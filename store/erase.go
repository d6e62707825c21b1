package store

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"os"
	"slices"

	bolt "go.etcd.io/bbolt"
)

// An erasure shares the store with recording, so it consists of short transactions:
//
//	move the bucket to "erasing" ─▶ delete budgets ─▶ delete rows ─▶ zero free pages ─▶ remove the entry
//
// After the first one the patient's data can no longer be read. The entry in "erasing" lets a
// later call finish an erasure that a crash interrupted.

// Limits on the work in one transaction of an erasure.
const (
	eraseRows    = 16384
	eraseBytes   = 2 << 20
	eraseAnswers = 256
)

// BeginErasure makes a departed patient's data unreadable, and [Store.FinishErasures] then leaves no
// trace of it in the file. Beyond what [Store.Forget] does, an erasure deletes the patient's budget
// charges and overwrites the free pages, where bbolt leaves deleted rows. Only the id and the end of the
// erased time remain. The epochs below until, in which the patient's stays lie, take no data again.
//
// Other patients may be recorded meanwhile, but the caller must ensure that nothing more is
// written for this one. found reports whether there was anything to erase.
func (s *Store) BeginErasure(id string, until int64) (found bool, err error) {
	s.erasing.Lock()
	defer s.erasing.Unlock()
	err = s.update(func(tx *bolt.Tx) (err error) {
		found, err = s.beginErasure(tx, id, until)
		return err
	})
	return found, wrap(err, "erase a patient's recordings")
}

// FinishErasures completes every erasure that has begun, even before a crash.
func (s *Store) FinishErasures(ctx context.Context) error {
	s.erasing.Lock()
	defer s.erasing.Unlock()
	return wrap(s.finishErasures(ctx), "finish an erasure")
}

func (s *Store) beginErasure(tx *bolt.Tx, id string, until int64) (found bool, err error) {
	all, err := tx.CreateBucketIfNotExists(bucketErasing)
	if err != nil {
		return false, err
	}
	prefix := append([]byte(id), 0)
	unfinished, _ := all.Cursor().Seek(prefix)
	found = bytes.HasPrefix(unfinished, prefix) || s.patient(tx, id).hasRecords()
	number, err := all.NextSequence()
	if err != nil {
		return false, err
	}
	entry, err := all.CreateBucket(binary.BigEndian.AppendUint64(prefix, number))
	if err != nil {
		return false, err
	}
	return found, s.resetPatient(tx, id, until, func() error { return tx.Bucket(bucketPatients).MoveBucket([]byte(id), entry) })
}

// hasRecords reports whether the patient has a row or the state of a source.
func (p patient) hasRecords() (found bool) {
	if p.b == nil {
		return false
	}
	_ = p.b.ForEachBucket(func(name []byte) error {
		key, _ := p.b.Bucket(name).Cursor().First()
		found = found || key != nil
		return nil
	})
	return found || p.b.Get(kindState.name) != nil
}

func (s *Store) finishErasures(ctx context.Context) error {
	var entries [][]byte
	err := s.view(func(tx *bolt.Tx) error {
		all := tx.Bucket(bucketErasing)
		if all == nil {
			return nil
		}
		return all.ForEachBucket(func(name []byte) error { entries = append(entries, slices.Clone(name)); return nil })
	})
	if err != nil || len(entries) == 0 {
		return err
	}
	var damaged error // one unreadable answer must not keep the patient's heartbeats in the file
	for _, name := range entries {
		id := string(name[:max(len(name)-9, 0)])
		damaged = errors.Join(damaged, s.forgetSpending(ctx, id))
		if err := s.updateInSteps(ctx, func(tx *bolt.Tx) (bool, error) { return deleteSome(tx.Bucket(bucketErasing).Bucket(name)) }); err != nil {
			return err
		}
	}
	// Release 0.3 erased by copying the store, and may have been interrupted.
	if err := errors.Join(damaged, os.RemoveAll(s.path+".new"), s.zeroFreePages(ctx)); err != nil {
		return err
	}
	return s.update(func(tx *bolt.Tx) error { return tx.DeleteBucket(bucketErasing) })
}

// updateInSteps runs step in successive transactions until it returns false.
func (s *Store) updateInSteps(ctx context.Context, step func(*bolt.Tx) (more bool, err error)) (err error) {
	for more := true; more && err == nil; {
		if err = ctx.Err(); err == nil {
			err = s.update(func(tx *bolt.Tx) (err error) {
				more, err = step(tx)
				return err
			})
		}
	}
	return err
}

// deleteSome deletes a bounded part of a bucket's contents, and reports whether more may be left.
func deleteSome(b *bolt.Bucket) (more bool, err error) {
	c, size := b.Cursor(), 0
	key, value := c.First()
	for rows := 0; key != nil; rows++ {
		if rows == eraseRows || size >= eraseBytes {
			return true, nil
		}
		if size += len(value); value != nil {
			err = c.Delete()
		} else if more, err = deleteSome(b.Bucket(key)); err == nil && !more {
			err = b.DeleteBucket(key) // it is empty; the next one needs a transaction of its own
			more = true
		}
		if more || err != nil {
			return more, err
		}
		key, value = c.Seek(key)
	}
	return false, nil
}

// forgetSpending removes the patient from all answers and then deletes the patient's budgets.
// The order matters, because refunding an answer that still names the patient would recreate a
// budget row.
func (s *Store) forgetSpending(ctx context.Context, id string) error {
	var from []byte
	return s.updateInSteps(ctx, func(tx *bolt.Tx) (more bool, err error) {
		var queries [][]byte // a cursor does not survive changes
		c := tx.Bucket(kindAnswers.name).Cursor()
		key, _ := c.Seek(from)
		for ; key != nil && len(queries) < eraseAnswers; key, _ = c.Next() {
			queries = append(queries, slices.Clone(key))
		}
		from = slices.Clone(key)
		for _, query := range queries {
			if err := s.removeFromAnswer(tx, query, id); err != nil {
				return false, err
			}
		}
		if from != nil {
			return true, nil
		}
		// The patient's keys are the bare id, and the id followed by 0 and a day.
		return false, s.table(tx, kindBudget).delete([]byte(id), append([]byte(id), 1))
	})
}

func (s *Store) removeFromAnswer(tx *bolt.Tx, query []byte, id string) error {
	isPatient := func(sp Spending) bool { return sp.Patient == id }
	a, status, _, err := s.readAnswer(tx, query)
	if err != nil || !slices.ContainsFunc(a.Spent, isPatient) {
		return err
	}
	a.Spent = slices.DeleteFunc(a.Spent, isPatient)
	return s.putAnswer(tx, query, a, status)
}
