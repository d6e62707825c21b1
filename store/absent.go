package store

import (
	"encoding/binary"
	"errors"
	"fmt"

	bolt "go.etcd.io/bbolt"
)

// The store remembers which data it no longer has, because an answer must tell that time from time
// in which a patient wore no patch.

// Absent describes the data of one patient that was deleted or cannot be opened.
type Absent struct {
	Erased  int64 // the recordings before this epoch were erased or forgotten; 0 if none were
	Lost    []Run // the ledger has commitments to these epochs that the store cannot open; ascending
	Unsaved []Run // these epochs died with an earlier card, before a deposit had them; ascending
}

// Absent returns what the store lacks of a patient. It is the zero value for an unknown one.
func (s *Store) Absent(id string) (a Absent, err error) {
	err = s.view(func(tx *bolt.Tx) error {
		p := s.patient(tx, id)
		if p.b == nil {
			return nil
		}
		if a.Erased, err = p.epochValue(kindErased); err != nil {
			return err
		}
		if a.Lost, err = p.allRuns(kindLost); err != nil {
			return err
		}
		a.Unsaved, err = p.allRuns(kindUnsaved)
		return err
	})
	return a, wrap(err, "read what is absent")
}

// allRuns returns the stored runs of a kind, without merging them.
func (p patient) allRuns(k kind) (runs []Run, err error) {
	err = p.table(k).each(nil, nil, func(key, body []byte) error {
		runs = append(runs, Run{keyTime(key), keyTime(body)})
		return nil
	})
	return runs, err
}

// DropCommitments deletes the patient's commitments of a run of epochs, and records the run as lost.
// It prepares a reset, when the ledger holds a different chain for these epochs. A patient without
// data is enrolled.
func (s *Store) DropCommitments(id string, r Run) error {
	err := s.update(func(tx *bolt.Tx) error {
		p, err := s.enrol(tx, id)
		if err != nil {
			return err
		}
		return errors.Join(p.table(kindCommits).delete(timeKey(r.From), timeKey(r.To)), p.table(kindLost).put(timeKey(r.From), timeKey(r.To)))
	})
	return wrap(err, "drop commitments in [%d, %d)", r.From, r.To)
}

// dataEnd returns the epoch before which all of the patient's data lies, including absent data.
// Damaged rows count as far as their keys show.
func (p patient) dataEnd() int64 {
	end, _ := p.epochValue(kindErased)
	if !p.hasRecords() {
		return end
	}
	closed, _ := p.epochValue(kindClosed)
	if _, body, _ := p.table(kindLost).last(maxEpoch); body != nil {
		end = max(end, keyTime(body))
	}
	return max(end, closed, p.endOfRows(kindBeats, epochUs), p.endOfRows(kindSums, 1), p.endOfRows(kindCommits, 1))
}

// endOfRows returns the epoch after the newest row of a kind, or 0. Its keys count perEpoch in an epoch.
func (p patient) endOfRows(k kind, perEpoch int64) int64 {
	if rows := p.table(k); rows.b != nil {
		if key, _, _ := rows.last(maxEpoch * perEpoch); len(key) == 8 {
			return keyTime(key)/perEpoch + 1
		}
	}
	return 0
}

// Loss describes what was lost with an earlier store of the same gateway. The zero value means nothing.
type Loss struct {
	Until int64  // the earlier store may have had the epochs before this one
	Leaf  uint64 // of the stays that began below this leaf
}

// Loss returns the decision of [Store.DecideLoss]. decided is false while a newly created store has
// none. A store that 0.4 or earlier created has lost nothing.
func (s *Store) Loss() (l Loss, decided bool, err error) {
	err = s.view(func(tx *bolt.Tx) error {
		l, decided, err = s.loss(tx, keyLoss)
		return err
	})
	return l, decided, err
}

// DecideLoss stores what was lost before this store was created. Only the first call has an effect.
func (s *Store) DecideLoss(l Loss) error {
	return wrap(s.update(func(tx *bolt.Tx) error {
		if _, decided, err := s.loss(tx, keyLoss); err != nil || decided {
			return err
		}
		return tx.Bucket(bucketMeta).Put(keyLoss, l.encode())
	}), "store what was lost")
}

func (l Loss) encode() []byte { return binary.BigEndian.AppendUint64(timeKey(l.Until), l.Leaf) }

func (s *Store) loss(tx *bolt.Tx, key []byte) (l Loss, decided bool, err error) {
	switch v := tx.Bucket(bucketMeta).Get(key); {
	case v == nil:
		return l, true, nil
	case string(v) == lossUndecided:
		return l, false, nil
	case len(v) != 16:
		return l, false, fmt.Errorf("read store %s: %s has %d bytes, want 16: %w", s.path, key, len(v), ErrDamaged)
	default:
		return Loss{Until: keyTime(v), Leaf: binary.BigEndian.Uint64(v[8:])}, true, nil
	}
}
