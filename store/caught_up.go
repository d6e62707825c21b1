package store

import (
	"encoding/binary"

	bolt "go.etcd.io/bbolt"
)

var keyCaughtUp = []byte("caught-up")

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
