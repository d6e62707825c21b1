package store

import (
	"encoding/binary"
	"slices"

	bolt "go.etcd.io/bbolt"
)

var (
	keyCaughtUp       = []byte("caught-up")
	keyConfirmedLoans = []byte("confirmed-loans")
)

// CaughtUp returns what [Store.SetCaughtUp] has stored. It returns 0 for a store that is new or restored, because no dump
// has the value, and for a value of another length.
func (s *Store) CaughtUp() (size uint64, err error) {
	err = s.view(func(tx *bolt.Tx) error {
		if v := tx.Bucket(bucketMeta).Get(keyCaughtUp); len(v) == 8 {
			size = binary.BigEndian.Uint64(v)
		}
		return nil
	})
	return size, wrap(err, "read how far the ledger was read")
}

// SetCaughtUp stores the size at which the gateway's copy of the ledger had caught up with the verifiers.
func (s *Store) SetCaughtUp(size uint64) error {
	err := s.update(func(tx *bolt.Tx) error {
		return tx.Bucket(bucketMeta).Put(keyCaughtUp, binary.BigEndian.AppendUint64(nil, size))
	})
	return wrap(err, "store how far the ledger was read")
}

// LoanSet holds digests that each identify a strap with its wearer.
type LoanSet map[[32]byte]bool

// ConfirmedLoans returns what [Store.SetConfirmedLoans] has stored. Like [Store.CaughtUp], it is in no dump.
func (s *Store) ConfirmedLoans() (LoanSet, error) {
	loans := LoanSet{}
	err := s.view(func(tx *bolt.Tx) error {
		for digest := range slices.Chunk(tx.Bucket(bucketMeta).Get(keyConfirmedLoans), 32) {
			if len(digest) == 32 {
				loans[[32]byte(digest)] = true
			}
		}
		return nil
	})
	return loans, wrap(err, "read the confirmed loans")
}

// SetConfirmedLoans stores the loans of the last policy that the gateway had caught up with.
func (s *Store) SetConfirmedLoans(loans LoanSet) error {
	var value []byte
	for digest := range loans {
		value = append(value, digest[:]...)
	}
	err := s.update(func(tx *bolt.Tx) error { return tx.Bucket(bucketMeta).Put(keyConfirmedLoans, value) })
	return wrap(err, "store the confirmed loans")
}
