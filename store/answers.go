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
	maxPartProof   = 128 << 10 // a course has its commitments here: 72,612 bytes for 7 days
	maxLeaf        = 64 << 10
	maxDay         = 1 << 31 // fits a key
	answerRest     = 4 << 10 // more than a row mostly has beside ciphertexts, proofs and record
)

// ErrNoAnswer reports a question that was never answered here.
var ErrNoAnswer = errors.New("no answer is stored for this question")

// SaveAnswer stores the answer and spends its budget in one synced transaction.
// It must return before any byte of the answer is sent: a second encryption of
// the same totals under the same question would be a new answer. Query step Q4.
//
// Saving the same answer again is no error and spends nothing. It fails with
// ErrConflict if another answer is stored or the question is closed, and with
// ErrBudget, storing nothing, if one patient's budget of the day does not
// suffice.
func (s *Store) SaveAnswer(id [32]byte, a Answer) error {
	body, err := encodeAnswer(a, questionOpen)
	if err != nil {
		return fmt.Errorf("save answer %x: %w", id[:4], err)
	}
	err = s.write(need{forAnswers, int64(len(body))}, func(tx *bolt.Tx) error {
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

func encodeAnswer(a Answer, question byte) ([]byte, error) {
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
	body := bytes.NewBuffer([]byte{question})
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

// budgetKey is a patient's row of one day; day 0 is the one row of answers that
// were made before days were counted.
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

// Answer returns the stored answer to the question; ok is false if there is
// none. A retry sends it unchanged.
func (s *Store) Answer(id [32]byte) (a Answer, ok bool, err error) {
	err = s.view(func(tx *bolt.Tx) error {
		a, _, ok, err = s.answer(tx, id[:])
		return err
	})
	return a, ok, wrap(err, "read answer %x", id[:4])
}

// answer reads an answer, and what has become of its question.
func (s *Store) answer(tx *bolt.Tx, id []byte) (a Answer, question byte, ok bool, err error) {
	body, err := s.table(tx, kindAnswers).get(id)
	if body == nil {
		return a, 0, false, err
	}
	if err := cbor.Unmarshal(body[1:], &a); err != nil {
		return Answer{}, 0, false, fmt.Errorf("decode: %w: %w", ErrDamaged, err)
	}
	return a, body[0], true, nil
}

func (s *Store) putAnswer(tx *bolt.Tx, id []byte, a Answer, question byte) error {
	body, err := encodeAnswer(a, question)
	if err != nil {
		return err
	}
	return s.table(tx, kindAnswers).put(id, body)
}

// The first byte of an answer's row says what has become of its question.
const (
	questionOpen   = iota // as far as this gateway knows
	closedUnopened        // nobody decrypted the answer: its budget was given back
	closedOpened          // somebody may have
)

// OpenQuestions lists the answered questions for which CloseQuestion has not
// been called.
func (s *Store) OpenQuestions() (ids [][32]byte, err error) {
	err = s.view(func(tx *bolt.Tx) error {
		return s.table(tx, kindAnswers).each(nil, nil, func(id, body []byte) error {
			if body[0] == questionOpen {
				ids = append(ids, [32]byte(id))
			}
			return nil
		})
	})
	return ids, wrap(err, "list answers")
}

// CloseQuestion notes that the ledger has closed an answered question. opened
// says that somebody may have decrypted the answer; if not, its budget is given
// back. Ciphertexts and proofs are deleted, since they are never sent again; the
// row and its ANSWER record stay, so that the question is never encrypted a second
// time. Only the first call for a question has an effect.
func (s *Store) CloseQuestion(id [32]byte, opened bool) error {
	err := s.update(func(tx *bolt.Tx) error {
		a, question, ok, err := s.answer(tx, id[:])
		a.Parts = nil
		switch {
		case err != nil || question != questionOpen:
			return err
		case !ok:
			return ErrNoAnswer
		case opened:
			return s.putAnswer(tx, id[:], a, closedOpened)
		}
		return errors.Join(s.refund(tx, a.Spent), s.putAnswer(tx, id[:], a, closedUnopened))
	})
	return wrap(err, "close question %x", id[:4])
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
