package store

import (
	"fmt"
	"hash/crc32"
	"io"
	"slices"

	bolt "go.etcd.io/bbolt"
)

// Mark is the position of a dump. The zero value precedes everything.
type Mark struct {
	Open     int64                  `cbor:"Open"`   // the SAMPLEs below this epoch were decided
	Signed   int64                  `cbor:"Signed"` // and those below this one were signed
	Patients map[string]PatientMark `cbor:"Patients"`

	// Damage has the damaged rows of the dump that has returned the mark, or those that a [Loader] has kept.
	Damage Damage `cbor:"-"`
}

// PatientMark is one patient's part of a [Mark].
type PatientMark struct {
	_        struct{} `cbor:",toarray"`
	Closed   int64    // the first open epoch
	Pending  int64    // the first open epoch that has a beat, which the dump lacks; 0 if none has
	Resets   uint64   // how often the recordings were deleted
	Erased   int64    // see [Absent]; it shows a deletion by an earlier release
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

// IsAheadOf reports whether a dump at m has more than one at other: a later SAMPLE or, with the same
// SAMPLEs, more closed epochs or erasures, and no erasure less.
func (m Mark) IsAheadOf(other Mark) bool {
	if m.Signed != other.Signed {
		return m.Signed > other.Signed
	}
	for id, theirs := range other.Patients {
		if theirs.Erased > m.Patients[id].Erased {
			return false
		}
	}
	for id, own := range m.Patients {
		if theirs := other.Patients[id]; own.Closed > theirs.Closed || own.Erased > theirs.Erased {
			return true
		}
	}
	return false
}

// ReadMark returns the position of the dump with which r begins.
func ReadMark(r io.Reader) (Mark, error) {
	p, err := readPart(r)
	if err == nil && p.Mark == nil {
		err = ErrDump
	}
	if err != nil {
		return Mark{}, fmt.Errorf("read the position of a dump: %w", err)
	}
	return *p.Mark, nil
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
	samples := s.table(tx, kindSamples)
	for k := samples.nextKey(since.Open, maxEpoch); k < maxEpoch; k = samples.nextKey(k+1, maxEpoch) {
		sm, isRead, _ := s.sample(tx, k)
		if !isRead { // a dump has a damaged one once a later one is signed
			continue
		}
		if sm.Status == SampleProven { // and so are all later ones
			break
		}
		if sm.Status.Final() && m.Open == m.Signed {
			m.Open = k + 1
		}
		m.Signed = k + 1
	}
	return m, tx.Bucket(bucketPatients).ForEachBucket(func(id []byte) error {
		m.Patients[string(id)] = s.patient(tx, string(id)).mark(since.Patients[string(id)])
		return nil
	})
}

// mark puts a damaged value at its earlier position or later, so that no dump takes the damage for a rewrite of the patient.
func (p patient) mark(was PatientMark) PatientMark {
	m := PatientMark{Resets: p.b.Sequence(), Erased: p.epochValueOr(kindErased, was.Erased)}
	var damaged error
	if m.Closed, damaged = p.epochValue(kindClosed); damaged != nil {
		m.Closed = max(was.Closed, p.endOfRows(kindSums, 1), p.endOfRows(kindCommits, 1)) // only closed epochs have those
		m.Pending = m.Closed                                                              // nothing has been stored since, so that time is lost
	} else if at := p.table(kindBeats).nextKey(m.Closed*epochUs, maxAt); at < maxAt {
		m.Pending = at / epochUs
	}
	if aside := p.misdated(); aside.b != nil {
		m.Misdated = aside.epochValueOr(kindSince, was.Misdated)
	}
	for _, r := range p.headRows() {
		m.Head = crc32.Update(m.Head, crc32.IEEETable, slices.Concat(r.Key, r.Value))
	}
	return m
}

// epochValueOr returns a single value that holds an epoch, or a substitute if it is damaged.
func (p patient) epochValueOr(k kind, substitute int64) int64 {
	epoch, err := p.epochValue(k)
	if err != nil {
		return substitute
	}
	return epoch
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
