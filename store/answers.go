package store

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math/bits"

	"github.com/fxamacker/cbor/v2"
	bolt "go.etcd.io/bbolt"
)

const (
	maxAnswerParts = 50 // the ledger's bound
	maxCiphertext  = 1 << 20
	maxPartProof   = 128 << 10 // a patient trend stores its commitments here: 72,612 bytes for 7 days
	maxLeaf        = 64 << 10
	maxDay         = 1 << 31 // fits a key
	answerRest     = 4 << 10 // typical upper bound on a row's size beyond ciphertexts, proofs and record
)

// ErrNoAnswer means that this gateway never answered the query.
var ErrNoAnswer = errors.New("no answer is stored for this query")

// SaveAnswer stores the answer and charges its budget in one synced transaction. Query step Q4.
// It must return before any byte of the answer is sent, because a second encryption of the same
// totals for the same query would be a new answer.
//
// Saving the same answer again succeeds and costs nothing. SaveAnswer returns [ErrConflict] if a
// different answer is stored or the query is closed. It returns [ErrBudget], and stores nothing,
// if any patient's daily budget is insufficient.
func (s *Store) SaveAnswer(id [32]byte, a Answer) error {
	body, err := encodeAnswer(a, queryOpen)
	if err != nil {
		return fmt.Errorf("save answer %x: %w", id[:4], err)
	}
	err = s.write(headroom{forAnswers, int64(len(body))}, func(tx *bolt.Tx) error {
		rows := s.table(tx, kindAnswers)
		switch stored, err := rows.get(id[:]); {
		case err != nil || bytes.Equal(stored, body):
			return err
		case stored != nil:
			return ErrConflict
		}
		for _, sp := range a.Spent {
			if err := s.spend(tx, sp); err != nil {
				return err
			}
		}
		return rows.put(id[:], body)
	})
	return wrap(err, "save answer %x", id[:4])
}

func encodeAnswer(a Answer, status byte) ([]byte, error) {
	if len(a.Parts) > maxAnswerParts || len(a.Leaf) > maxLeaf {
		return nil, fmt.Errorf("%d parts, record of %d bytes: %w", len(a.Parts), len(a.Leaf), ErrBatch)
	}
	size := 0
	for i, p := range a.Parts {
		size += len(p.Ciphertext) + len(p.Proof)
		if len(p.Ciphertext) > maxCiphertext || len(p.Proof) > maxPartProof {
			return nil, fmt.Errorf("part %d of %d bytes, proof of %d: %w", i, len(p.Ciphertext), len(p.Proof), ErrBatch)
		}
	}
	for _, sp := range a.Spent {
		if sp.Patient == "" || len(sp.Patient) > maxPatientID || sp.Day < 0 || sp.Day > maxDay {
			return nil, fmt.Errorf("budget of a patient id of %d bytes on day %d: %w", len(sp.Patient), sp.Day, ErrBatch)
		}
	}
	body := bytes.NewBuffer([]byte{status})
	body.Grow(size + len(a.Leaf) + answerRest) // ciphertexts are copied once
	err := cbor.MarshalToBuffer(a, body)
	return body.Bytes(), err
}

func (s *Store) spend(tx *bolt.Tx, sp Spending) error {
	spent, err := s.spent(tx, sp.Patient, sp.Day)
	if err != nil {
		return err
	}
	total, carry := bits.Add64(spent, sp.Units, 0)
	if carry != 0 || (sp.Limit != 0 && total > sp.Limit) {
		return fmt.Errorf("spend %d of %d, %d spent: %w", sp.Units, sp.Limit, spent, ErrBudget)
	}
	return s.setSpent(tx, sp.Patient, sp.Day, total)
}

// budgetKey returns the key of a patient's budget for one day. Day 0 is the single row of releases
// that had no daily budgets.
func budgetKey(patient string, day int64) []byte {
	if day == 0 {
		return []byte(patient)
	}
	return binary.BigEndian.AppendUint32(append([]byte(patient), 0), uint32(day))
}

func (s *Store) spent(tx *bolt.Tx, patient string, day int64) (uint64, error) {
	body, err := s.table(tx, kindBudget).get(budgetKey(patient, day))
	if body == nil {
		return 0, err
	}
	return binary.BigEndian.Uint64(body), nil
}

func (s *Store) setSpent(tx *bolt.Tx, patient string, day int64, v uint64) error {
	return s.table(tx, kindBudget).put(budgetKey(patient, day), binary.BigEndian.AppendUint64(nil, v))
}

// Answer returns the stored answer to a query, which a retry must send unchanged. ok is false if
// there is none.
func (s *Store) Answer(id [32]byte) (a Answer, ok bool, err error) {
	err = s.view(func(tx *bolt.Tx) error {
		a, _, ok, err = s.readAnswer(tx, id[:])
		return err
	})
	return a, ok, wrap(err, "read answer %x", id[:4])
}

// readAnswer returns a stored answer and the status of its query.
func (s *Store) readAnswer(tx *bolt.Tx, id []byte) (a Answer, status byte, ok bool, err error) {
	if status, ok, err = s.decodeAnswer(tx, id, &a); !ok {
		a = Answer{}
	}
	return a, status, ok, err
}

// decodeAnswer decodes those fields of a stored answer that v has.
func (s *Store) decodeAnswer(tx *bolt.Tx, id []byte, v any) (status byte, ok bool, err error) {
	body, err := s.table(tx, kindAnswers).get(id)
	if body == nil {
		return 0, false, err
	}
	if err := cbor.Unmarshal(body[1:], v); err != nil {
		return 0, false, fmt.Errorf("decode: %w: %w", ErrDamaged, err)
	}
	return body[0], true, nil
}

func (s *Store) putAnswer(tx *bolt.Tx, id []byte, a Answer, status byte) error {
	body, err := encodeAnswer(a, status)
	if err != nil {
		return err
	}
	return s.table(tx, kindAnswers).put(id, body)
}

// The first byte of an answer's row is the status of its query.
const (
	queryOpen      = iota // as far as this gateway knows
	closedUnopened        // never decrypted, so its budget was refunded
	closedOpened          // possibly decrypted
)

// OpenQueries returns the answered queries for which [Store.CloseQuery] has not been called.
func (s *Store) OpenQueries() (ids [][32]byte, err error) {
	err = s.view(func(tx *bolt.Tx) error {
		return s.table(tx, kindAnswers).each(nil, nil, func(id, body []byte) error {
			if body[0] == queryOpen {
				ids = append(ids, [32]byte(id))
			}
			return nil
		})
	})
	return ids, wrap(err, "list answers")
}

// CloseQuery records that the ledger has closed an answered query. opened says whether the sum
// may have been decrypted; if not, the budget is refunded. The ciphertexts and proofs are
// deleted, since they are never sent again. The row and its ANSWER record remain, so that the
// query is never answered twice. Only the first call for a query has an effect.
func (s *Store) CloseQuery(id [32]byte, opened bool) error {
	err := s.update(func(tx *bolt.Tx) error {
		var kept struct { // an Answer whose parts are skipped, not copied
			Leaf  []byte     `cbor:"Leaf"`
			Spent []Spending `cbor:"Spent"`
		}
		status, ok, err := s.decodeAnswer(tx, id[:], &kept)
		a := Answer{Leaf: kept.Leaf, Spent: kept.Spent}
		switch {
		case err != nil || status != queryOpen:
			return err
		case !ok:
			return ErrNoAnswer
		case opened:
			return s.putAnswer(tx, id[:], a, closedOpened)
		}
		return errors.Join(s.refund(tx, a.Spent), s.putAnswer(tx, id[:], a, closedUnopened))
	})
	return wrap(err, "close query %x", id[:4])
}

func (s *Store) refund(tx *bolt.Tx, spendings []Spending) error {
	for _, sp := range spendings {
		spent, err := s.spent(tx, sp.Patient, sp.Day)
		if err != nil {
			return err
		}
		if err := s.setSpent(tx, sp.Patient, sp.Day, spent-min(spent, sp.Units)); err != nil {
			return err
		}
	}
	return nil
}

// Spent returns the budget units that the patient's answers of a day have cost.
func (s *Store) Spent(patient string, day int64) (units uint64, err error) {
	err = s.view(func(tx *bolt.Tx) error {
		units, err = s.spent(tx, patient, day)
		return err
	})
	return units, err
}
