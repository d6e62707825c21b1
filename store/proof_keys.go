package store

import (
	"crypto/sha256"

	bolt "go.etcd.io/bbolt"
)

var keyProofKeys = []byte("proof-keys")

// ProofKeys says with which keys the newest SAMPLEs were proven.
type ProofKeys struct {
	Manifest [sha256.Size]byte
	After    int64 // the SAMPLEs through this epoch may have been proven with other keys
}

// ProofKeys returns what [Store.SetProofKeys] has stored. It returns the zero value for a store
// that is new, restored or written by statnet 0.9 or earlier, and for a value of another length.
func (s *Store) ProofKeys() (keys ProofKeys, err error) {
	err = s.view(func(tx *bolt.Tx) error {
		if v := tx.Bucket(bucketMeta).Get(keyProofKeys); len(v) == sha256.Size+8 {
			keys = ProofKeys{Manifest: [sha256.Size]byte(v), After: keyTime(v[sha256.Size:])}
		}
		return nil
	})
	return keys, wrap(err, "read which proof keys are in use")
}

// SetProofKeys stores with which keys the following SAMPLEs are proven.
func (s *Store) SetProofKeys(keys ProofKeys) error {
	err := s.update(func(tx *bolt.Tx) error {
		return tx.Bucket(bucketMeta).Put(keyProofKeys, append(keys.Manifest[:], timeKey(keys.After)...))
	})
	return wrap(err, "store which proof keys are in use")
}
