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
//	move her bucket to "erasing" ─▶ delete her budgets ─▶ delete her rows ─▶ zero free pages ─▶ remove the entry
//
// After the first one nothing of hers can be read. The entry in "erasing" lets a later call finish
// what a crash has interrupted.

// The most that one transaction of an erasure deletes or reads.
const (
	eraseRows    = 16384
	eraseBytes   = 2 << 20
	eraseAnswers = 256
)

// Erase is Forget for a patient who has left, without a trace in the file: what answers cost her is
// deleted too, and the free pages, in which bbolt leaves deleted rows, are overwritten. Her id
// stays, in SAMPLEs and by itself. Other patients may be recorded meanwhile, but the caller must
// see to it that nothing more is written of her. found reports whether anything was left to erase.
// After an error, Erase or [Store.FinishErasures] completes the work.
func (s *Store) Erase(ctx context.Context, id string) (found bool, err error) {
	s.erasing.Lock()
	defer s.erasing.Unlock()
	err = s.update(func(tx *bolt.Tx) (err error) {
		found, err = s.beginErasure(tx, id)
		return err
	})
	if err == nil {
		err = s.finishErasures(ctx)
	}
	return found, wrap(err, "erase a patient's recordings")
}

// FinishErasures completes the erasures that a crash or a cancelled command has left.
func (s *Store) FinishErasures(ctx context.Context) error {
	s.erasing.Lock()
	defer s.erasing.Unlock()
	return wrap(s.finishErasures(ctx), "finish an erasure")
}

func (s *Store) beginErasure(tx *bolt.Tx, id string) (found bool, err error) {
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
	return found, s.reset(tx, id, func() error { return tx.Bucket(bucketPatients).MoveBucket([]byte(id), entry) })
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
		if err := s.repeat(ctx, func(tx *bolt.Tx) (bool, error) { return deleteSome(tx.Bucket(bucketErasing).Bucket(name)) }); err != nil {
			return err
		}
	}
	// Released builds erased by copying the store, and may have been interrupted.
	if err := errors.Join(damaged, os.RemoveAll(s.path+".new"), s.zeroFreePages(ctx)); err != nil {
		return err
	}
	return s.update(func(tx *bolt.Tx) error { return tx.DeleteBucket(bucketErasing) })
}

// repeat runs step in one transaction after another, as long as it has more to do.
func (s *Store) repeat(ctx context.Context, step func(*bolt.Tx) (more bool, err error)) (err error) {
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

// forgetSpending deletes the patient from all answers, and then her budgets: an answer that still
// names her writes her budget again when it is refunded.
func (s *Store) forgetSpending(ctx context.Context, id string) error {
	var from []byte
	return s.repeat(ctx, func(tx *bolt.Tx) (more bool, err error) {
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
		// Her keys are her id, and her id with 0 and a day.
		return false, s.table(tx, kindBudget).delete([]byte(id), append([]byte(id), 1))
	})
}

func (s *Store) removeFromAnswer(tx *bolt.Tx, query []byte, id string) error {
	hers := func(sp Spending) bool { return sp.Patient == id }
	a, question, _, err := s.answer(tx, query)
	if err != nil || !slices.ContainsFunc(a.Spent, hers) {
		return err
	}
	a.Spent = slices.DeleteFunc(a.Spent, hers)
	return s.putAnswer(tx, query, a, question)
}
