package store

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/fxamacker/cbor/v2"
	bolt "go.etcd.io/bbolt"
)

// SampleStatus is the state of an epoch's SAMPLE.
type SampleStatus uint8

const (
	SampleProven   SampleStatus = iota // every patient's commitment is stored; nothing is sealed
	SampleSealed                       // the record is signed; it may have been sent
	SampleTaken                        // likewise; written by earlier releases
	SampleAccepted                     // a BATCH has accepted it
	SampleRejected                     // verifiers refused it or an earlier one
	SampleRefused                      // likewise; written by earlier releases
)

// String names the status.
func (s SampleStatus) String() string {
	names := [...]string{"proven", "sealed", "taken", "accepted", "rejected", "refused"}
	if int(s) < len(names) {
		return names[s]
	}
	return fmt.Sprintf("status %d", uint8(s))
}

// Final reports whether the status can no longer change.
func (s SampleStatus) Final() bool { return s >= SampleAccepted }

// Sample is the gateway's SAMPLE for one epoch, a single record for all its patients.
type Sample struct {
	_        struct{} `cbor:",toarray"`
	Status   SampleStatus
	Patients []string // sorted; those with a commitment of the epoch
	Leaf     []byte   // the sealed record, sent again as it is
	Index    uint64   // of the BATCH that accepted it
}

// ErrSample means that a SAMPLE's status does not allow the requested transition.
var ErrSample = errors.New("SAMPLE's status does not allow this step")

// Commit stores the commitments of epoch k, keyed by patient, and creates its SAMPLE with status
// [SampleProven]. It must return before any commitment or proof is sent, so that the gateway can
// open everything it has published.
//
// It returns [ErrSample] if epoch k or a later one already has a SAMPLE. Each SAMPLE names its
// predecessor, and a second one for an epoch would allow two openings of its sums.
func (s *Store) Commit(k int64, made map[string]Commitment) error {
	for _, c := range made {
		switch {
		case c.Epoch != k || k <= 0 || k >= maxEpoch || c.Previous < 0 || c.Previous >= k:
			return fmt.Errorf("commit to epoch %d: commitment of epoch %d after %d: %w", k, c.Epoch, c.Previous, ErrBatch)
		case len(c.State) > maxProofState || len(c.Value) > maxCommitment || len(c.Proof) > maxProof || c.Dead:
			return fmt.Errorf("commit to epoch %d: state of %d, value of %d, proof of %d bytes: %w", k, len(c.State), len(c.Value), len(c.Proof), ErrBatch)
		}
	}
	err := s.write(headroom{forAnswers, 0}, func(tx *bolt.Tx) error {
		if later, _, _ := s.table(tx, kindSamples).first(k); later != nil || len(made) == 0 {
			return ErrSample
		}
		for id, c := range made {
			p, err := s.knownPatient(tx, id)
			if err != nil {
				return err
			}
			if err := p.table(kindCommits).putCBOR(k, c); err != nil {
				return err
			}
		}
		return s.table(tx, kindSamples).putCBOR(k, Sample{Patients: slices.Sorted(maps.Keys(made))})
	})
	return wrap(err, "commit to epoch %d", k)
}

// SealSample stores the signed record of a proven SAMPLE. It must return before the record is
// sent, because a second record for the same epoch would be evidence of equivocation.
func (s *Store) SealSample(k int64, leaf []byte) error {
	if len(leaf) == 0 || len(leaf) > maxLeaf {
		return fmt.Errorf("seal SAMPLE of epoch %d: record of %d bytes: %w", k, len(leaf), ErrBatch)
	}
	err := s.update(func(tx *bolt.Tx) error {
		sm, ok, err := s.sample(tx, k)
		if err != nil {
			return err
		}
		if !ok || sm.Status != SampleProven {
			return fmt.Errorf("status is %v, want %v: %w", sm.Status, SampleProven, ErrSample)
		}
		sm.Status, sm.Leaf = SampleSealed, leaf
		return s.table(tx, kindSamples).putCBOR(k, sm)
	})
	return wrap(err, "seal SAMPLE of epoch %d", k)
}

// AcceptSample records the leaf of the BATCH that accepted a sealed SAMPLE, and deletes its
// proofs. It has no effect on a SAMPLE whose status is final.
func (s *Store) AcceptSample(k int64, batch uint64) error {
	err := s.update(func(tx *bolt.Tx) error {
		sm, ok, err := s.sample(tx, k)
		switch {
		case err != nil:
			return err
		case !ok || sm.Status == SampleProven:
			return ErrSample
		case sm.Status.Final():
			return nil
		}
		sm.Status, sm.Index = SampleAccepted, batch
		return errors.Join(s.dropProofs(tx, k, sm.Patients), s.table(tx, kindSamples).putCBOR(k, sm))
	})
	return wrap(err, "accept SAMPLE of epoch %d", k)
}

func (s *Store) dropProofs(tx *bolt.Tx, k int64, patients []string) error {
	for _, id := range patients {
		p, err := s.knownPatient(tx, id)
		if err != nil {
			return err
		}
		c, ok, err := p.commitment(k)
		if err != nil && !IsUnreadable(err) {
			return err
		}
		if !ok || c.Proof == nil {
			continue
		}
		c.Proof = nil
		if err := p.table(kindCommits).putCBOR(k, c); err != nil {
			return err
		}
	}
	return nil
}

// CutSamples withdraws the SAMPLE of epoch k and all later ones up to the next accepted one,
// since each builds on its predecessor. Signed SAMPLEs become rejected, and their epochs appear
// in no answer. Unsigned ones were never published, so their epochs can be committed again. It
// has no effect if the SAMPLE of epoch k is final or missing.
func (s *Store) CutSamples(k int64) error {
	err := s.update(func(tx *bolt.Tx) error {
		if sm, ok, err := s.sample(tx, k); err != nil || !ok || sm.Status.Final() {
			return err
		}
		return s.eachSample(tx, k, func(e int64, sm Sample) (bool, error) {
			if sm.Status == SampleAccepted {
				return false, nil
			}
			return true, s.cutSample(tx, e, sm)
		})
	})
	return wrap(err, "withdraw SAMPLEs from epoch %d", k)
}

// cutSample withdraws one SAMPLE and deletes its commitments.
func (s *Store) cutSample(tx *bolt.Tx, k int64, sm Sample) error {
	for _, id := range sm.Patients {
		if p := s.patient(tx, id); p.b != nil { // otherwise the patient was erased
			if err := p.table(kindCommits).b.Delete(timeKey(k)); err != nil {
				return err
			}
		}
	}
	switch {
	case sm.Status == SampleProven:
		return s.table(tx, kindSamples).b.Delete(timeKey(k))
	case sm.Status.Final():
		return nil
	}
	sm.Status = SampleRejected
	return s.table(tx, kindSamples).putCBOR(k, sm)
}

// Sample returns the SAMPLE of epoch k; ok is false if there is none.
func (s *Store) Sample(k int64) (sm Sample, ok bool, err error) {
	err = s.view(func(tx *bolt.Tx) error {
		sm, ok, err = s.sample(tx, k)
		return err
	})
	return sm, ok, err
}

// Samples calls f for every SAMPLE from epoch k on, in order, and stops at its
// first error. f must not write to the store.
func (s *Store) Samples(from int64, f func(k int64, sm Sample) error) error {
	return s.view(func(tx *bolt.Tx) error {
		return s.eachSample(tx, max(from, 0), func(k int64, sm Sample) (bool, error) { return true, f(k, sm) })
	})
}

// LastSample returns the epoch of the newest SAMPLE, whatever its status; 0 if there is none.
func (s *Store) LastSample() (k int64, err error) {
	err = s.view(func(tx *bolt.Tx) error {
		if key, _, _ := s.table(tx, kindSamples).last(maxEpoch); key != nil {
			k = keyTime(key)
		}
		return nil
	})
	return k, err
}

func (s *Store) sample(tx *bolt.Tx, k int64) (Sample, bool, error) {
	rows := s.table(tx, kindSamples)
	body, err := rows.get(timeKey(k))
	return decodeSample(rows, timeKey(k), body, err)
}

// decodeSample decodes the result of reading a SAMPLE row. ok is false if there was no row.
func decodeSample(rows table, key, body []byte, unread error) (sm Sample, ok bool, err error) {
	if body == nil {
		return sm, false, unread
	}
	if err := cbor.Unmarshal(body, &sm); err != nil || len(key) != 8 || sm.Status > SampleRefused {
		return Sample{}, false, rows.damaged(key, "")
	}
	return sm, true, nil
}

// eachSample calls f for every SAMPLE from epoch k on, until f returns false. f may write.
func (s *Store) eachSample(tx *bolt.Tx, k int64, f func(k int64, sm Sample) (more bool, err error)) error {
	for rows := s.table(tx, kindSamples); ; k++ {
		key, body, err := rows.first(k)
		sm, more, err := decodeSample(rows, key, body, err)
		if more {
			k = keyTime(key)
			more, err = f(k, sm)
		}
		if err != nil || !more {
			return err
		}
	}
}
