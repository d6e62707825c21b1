package store

import (
	"errors"
	"fmt"
	"os"

	bolt "go.etcd.io/bbolt"
)

// Check reads every page and every row, and reports the first damage of each kind.
func (s *Store) Check() error {
	return s.view(func(tx *bolt.Tx) error {
		var errs []error
		for err := range tx.Check() {
			errs = append(errs, fmt.Errorf("check store %s: %w: %w", s.path, ErrDamaged, err))
		}
		if errs != nil {
			return errors.Join(errs...) // the rows of broken pages are not worth reading
		}
		rows := func(t table) {
			errs = append(errs, t.each(nil, nil, func(_, _ []byte) error { return nil }))
		}
		_ = tx.Bucket(bucketPatients).ForEachBucket(func(id []byte) error {
			p := s.patient(tx, string(id))
			for _, k := range append([]kind{kindHours, kindRhythm, kindNotes, kindStrips, kindRuns, kindAccepted, kindLost}, enrolled...) {
				rows(p.table(k))
			}
			_, state := p.value(kindState)
			_, closed := p.value(kindClosed)
			errs = append(errs, state, closed)
			return nil
		})
		for _, k := range []kind{kindAnswers, kindBudget, kindSamples} {
			rows(s.table(tx, k))
		}
		return errors.Join(errs...)
	})
}

// ErrReaders is returned by ZeroFirstPages while a read transaction is open.
var ErrReaders = errReaders

// ZeroFirstPages is the first step of zeroFreePages.
func (s *Store) ZeroFirstPages() error {
	file, err := os.OpenFile(s.path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	return s.zeroPages(file, 0, s.db.Info().PageSize)
}
