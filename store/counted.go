package store

import bolt "go.etcd.io/bbolt"

// SaveCounted stores, for each patient, the digest of what an answer to a query contains of her. The
// digests are part of her recordings: a dump has them, and they are deleted together.
func (s *Store) SaveCounted(query [32]byte, digests map[string][32]byte) error {
	err := s.write(headroom{forAnswers, 0}, func(tx *bolt.Tx) error {
		for id, digest := range digests {
			p, err := s.knownPatient(tx, id)
			if err == nil {
				err = p.table(kindCounted).put(query[:], digest[:])
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
	return wrap(err, "save the digests of answer %x", query[:4])
}

// Counted returns a patient's digest that [Store.SaveCounted] has stored for a query, or the zero value.
func (s *Store) Counted(id string, query [32]byte) (digest [32]byte, err error) {
	err = s.viewPatient(id, func(p patient) error {
		body, err := p.table(kindCounted).get(query[:])
		copy(digest[:], body)
		return err
	})
	return digest, wrap(err, "read a digest of answer %x", query[:4])
}
