package store

import (
	"hash/crc32"
	"slices"

	bolt "go.etcd.io/bbolt"
)

// Mark is the position of a dump. The zero value precedes everything.
type Mark struct {
	Open     int64                  `cbor:"Open"`   // the SAMPLEs below this epoch were decided
	Signed   int64                  `cbor:"Signed"` // and those below this one were signed
	Patients map[string]PatientMark `cbor:"Patients"`
}

// PatientMark is one patient's part of a [Mark].
type PatientMark struct {
	_        struct{} `cbor:",toarray"`
	Closed   int64    // the first open epoch
	Pending  int64    // the first open epoch that has a beat, which the dump lacks; 0 if none has
	Resets   uint64   // how often the recordings were deleted
	Erased   int64    // see [Absent]; it shows a deletion by an earlier build
	Misdated int64    // when rows were last set aside
	Head     uint32   // checksum of the rows that no epoch orders
}

func (now PatientMark) isErasedSince(was PatientMark) bool {
	return now.Resets != was.Resets || now.Erased > was.Erased
}

// isRewrittenSince reports whether rows of epochs that were closed have changed.
func (now PatientMark) isRewrittenSince(was PatientMark) bool {
	return now.isErasedSince(was) || now.Closed < was.Closed || now.Misdated > was.Misdated
}

// HasErasureSince reports whether recordings have been deleted that dumps up to an earlier mark may hold.
func (m Mark) HasErasureSince(earlier Mark) bool {
	for id, now := range m.Patients {
		if now.isErasedSince(earlier.Patients[id]) {
			return true
		}
	}
	return false
}

// Mark returns the position that a dump would have now, after an earlier one.
func (s *Store) Mark(since Mark) (m Mark, err error) {
	err = s.view(func(tx *bolt.Tx) error {
		m, err = s.mark(tx, since)
		return err
	})
	return m, wrap(err, "read the position of a dump")
}

func (s *Store) mark(tx *bolt.Tx, since Mark) (Mark, error) {
	m := Mark{Open: since.Open, Signed: since.Open, Patients: map[string]PatientMark{}}
	err := s.eachSample(tx, since.Open, func(k int64, sm Sample) (bool, error) {
		if sm.Status == SampleProven { // and so are all later ones
			return false, nil
		}
		if sm.Status.Final() && m.Open == m.Signed {
			m.Open = k + 1
		}
		m.Signed = k + 1
		return true, nil
	})
	if err != nil {
		return m, err
	}
	return m, tx.Bucket(bucketPatients).ForEachBucket(func(id []byte) error {
		m.Patients[string(id)] = s.patient(tx, string(id)).mark()
		return nil
	})
}

// mark takes a damaged value for 0. The dump then has that value as it is, and no rows of epochs.
func (p patient) mark() PatientMark {
	m := PatientMark{Resets: p.b.Sequence()}
	m.Closed, _ = p.epochValue(kindClosed)
	if at := p.table(kindBeats).nextKey(m.Closed*epochUs, maxAt); at < maxAt {
		m.Pending = at / epochUs
	}
	m.Erased, _ = p.epochValue(kindErased)
	if aside := p.misdated(); aside.b != nil {
		m.Misdated, _ = aside.epochValue(kindSince)
	}
	for _, r := range p.headRows() {
		m.Head = crc32.Update(m.Head, crc32.IEEETable, slices.Concat(r.Key, r.Value))
	}
	return m
}

// DepositState returns what [Store.SetDepositState] has stored, or nil. No dump has it.
func (s *Store) DepositState() (state []byte, err error) {
	err = s.view(func(tx *bolt.Tx) error {
		state = slices.Clone(tx.Bucket(bucketMeta).Get(keyDeposits))
		return nil
	})
	return state, wrap(err, "read the state of the deposits")
}

// SetDepositState stores how far the gateway's deposits are. The state is opaque here.
func (s *Store) SetDepositState(state []byte) error {
	return wrap(s.update(func(tx *bolt.Tx) error { return tx.Bucket(bucketMeta).Put(keyDeposits, state) }), "store the state of the deposits")
}
