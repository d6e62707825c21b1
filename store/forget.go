package store

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	bolt "go.etcd.io/bbolt"

	"statnet/internal/disk"
)

// Forget deletes everything that was recorded of a patient, as it was not about her: a
// made-up heart before the real one. Answers and budgets stay. Epochs that were
// committed stay closed: a gateway commits once to each.
func (s *Store) Forget(id string) error {
	return wrap(s.update(func(tx *bolt.Tx) error { return s.forget(tx, id) }), "forget a patient's recordings")
}

func (s *Store) forget(tx *bolt.Tx, id string) error {
	p := s.patient(tx, id)
	if p.b == nil {
		return nil
	}
	closed := int64(0)
	if rows := p.table(kindCommits); rows.b != nil { // damaged rows can be forgotten, too
		if key, _, _ := rows.last(maxEpoch); key != nil {
			closed = keyTime(key) + 1
		}
	}
	if err := tx.Bucket(bucketPatients).DeleteBucket([]byte(id)); err != nil {
		return err
	}
	p, err := s.enrol(tx, id)
	if err != nil || closed == 0 {
		return err
	}
	return p.setValue(kindClosed, timeKey(closed))
}

// Erase is Forget for a patient who has left, without trace in the file: what answers cost her
// goes, too, and the file is written anew, as bbolt leaves in its free pages what was deleted. Her
// id stays, in SAMPLEs and by itself. Nothing else may use the store meanwhile. If it fails, it can
// be called again.
func (s *Store) Erase(id string) error {
	err := s.update(func(tx *bolt.Tx) error {
		return errors.Join(s.forget(tx, id), s.forgetSpending(tx, id))
	})
	if err == nil {
		err = s.rewrite()
	}
	return wrap(err, "erase a patient's recordings")
}

func (s *Store) forgetSpending(tx *bolt.Tx, id string) error {
	// Her keys are her id, and her id with 0 and a day.
	if err := s.table(tx, kindBudget).delete([]byte(id), append([]byte(id), 1)); err != nil {
		return err
	}
	var all [][]byte // a cursor does not survive changes
	err := s.table(tx, kindAnswers).each(nil, nil, func(query, _ []byte) error { all = append(all, slices.Clone(query)); return nil })
	if err != nil {
		return err
	}
	hers := func(sp Spending) bool { return sp.Patient == id }
	for _, query := range all {
		a, question, _, err := s.answer(tx, query)
		if err == nil && slices.ContainsFunc(a.Spent, hers) {
			a.Spent = slices.DeleteFunc(a.Spent, hers)
			err = s.putAnswer(tx, query, a, question)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// rewrite puts a file in the place of this one that holds only what can be read. The old one is
// locked until the new one has its name, so that no other process goes on with it.
func (s *Store) rewrite() error {
	next := s.path + ".new"
	if err := os.Remove(next); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	to, err := disk.OpenBolt(next)
	if err != nil {
		return err
	}
	to.NoSync = true
	err = disk.Guard(s.path, func() error { return bolt.Compact(to, s.db, rewriteStep) })
	if err = errors.Join(isDamage(err), to.Sync(), to.Close()); err == nil {
		err = errors.Join(disk.LikeFolder(next), os.Rename(next, s.path), disk.SyncDir(filepath.Dir(s.path)))
	}
	if err != nil {
		return errors.Join(err, os.RemoveAll(next))
	}
	if err := s.db.Close(); err != nil {
		return err
	}
	s.db, err = s.openFile()
	return err
}

// rewriteStep is how much one transaction copies, for machines with little memory.
const rewriteStep = 4 << 20
