package store

import (
	"slices"

	"github.com/fxamacker/cbor/v2"
	bolt "go.etcd.io/bbolt"
)

// Size limits of a commitment's fields. The ledger's limits are no wider.
const (
	maxProofState = 4 << 10
	maxCommitment = 160
	maxProof      = 4 << 10
)

// Commitment is one patient's committed sums at the end of an epoch.
type Commitment struct {
	_        struct{} `cbor:",toarray"`
	Epoch    int64
	Previous int64  // epoch of the commitment that it continues; 0 for enrolment
	State    []byte // the secret opening, opaque here: sums since enrolment and blinding value
	Value    []byte // the commitment itself
	Proof    []byte // proves that Value follows from Previous; nil once its SAMPLE is accepted
	End      Chain
	Dead     bool // its SAMPLE, or one that it continues, was not accepted; written by earlier releases
}

// Commitment returns the patient's commitment of epoch k; ok is false if there
// is none.
func (s *Store) Commitment(id string, k int64) (c Commitment, ok bool, err error) {
	err = s.viewPatient(id, func(p patient) error {
		c, ok, err = p.commitment(k)
		return err
	})
	return c, ok, wrap(err, "read commitment of epoch %d", k)
}

// Newest returns the patient's latest commitment before epoch k that has not been withdrawn,
// which is the one that epoch k continues. ok is false if there is none. If the search meets a
// damaged row, c has the epoch of that row.
func (s *Store) Newest(id string, k int64) (c Commitment, ok bool, err error) {
	c, _, ok, err = s.newestMatching(id, k, func(sm Sample) bool { return sm.Status < SampleRejected })
	return c, ok, err
}

// NewestAccepted returns the patient's newest commitment of an epoch before epoch whose SAMPLE
// was accepted by a leaf below leaf, and that leaf. Its other results are those of [Store.Newest].
func (s *Store) NewestAccepted(id string, epoch int64, leaf uint64) (c Commitment, at uint64, ok bool, err error) {
	return s.newestMatching(id, epoch, func(sm Sample) bool { return sm.Status == SampleAccepted && sm.Index < leaf })
}

// newestMatching returns the patient's newest commitment before epoch k whose SAMPLE satisfies
// wanted, and the leaf of the BATCH that accepted it.
func (s *Store) newestMatching(id string, k int64, wanted func(Sample) bool) (c Commitment, at uint64, ok bool, err error) {
	err = s.view(func(tx *bolt.Tx) error {
		p := s.patient(tx, id)
		if p.b == nil {
			return nil // no data yet
		}
		for ; ; k = c.Epoch {
			found := false
			if c, found, err = p.decodeCommitment(p.table(kindCommits).last(k)); !found {
				return err
			}
			sm, named, err := s.sample(tx, c.Epoch)
			if err != nil {
				return err
			}
			if named && !c.Dead && slices.Contains(sm.Patients, id) && wanted(sm) {
				at, ok = sm.Index, true
				return nil
			}
		}
	})
	if err != nil {
		c = Commitment{Epoch: c.Epoch}
	}
	return c, at, ok, err
}

func (p patient) commitment(k int64) (Commitment, bool, error) {
	body, err := p.table(kindCommits).get(timeKey(k))
	return p.decodeCommitment(timeKey(k), body, err)
}

// decodeCommitment decodes the result of reading a commitment row. ok is false if there was no
// row. Of a damaged row it returns only the epoch.
func (p patient) decodeCommitment(key, body []byte, unread error) (c Commitment, ok bool, err error) {
	switch {
	case body == nil && unread == nil:
		return c, false, nil
	case body != nil && cbor.Unmarshal(body, &c) == nil && c.Epoch == keyTime(key):
		return c, true, nil
	case len(key) != 8:
		return Commitment{}, false, p.table(kindCommits).damaged(key, "")
	}
	return Commitment{Epoch: keyTime(key)}, false, p.table(kindCommits).damaged(key, "")
}

// FirstCommitment returns the epoch of the patient's oldest commitment that is not marked Dead, even
// if it is damaged. ok is false if there is none.
func (s *Store) FirstCommitment(id string) (epoch int64, ok bool, err error) {
	err = s.viewPatient(id, func(p patient) error {
		for k := int64(0); ; k = epoch + 1 {
			c, _, _ := p.decodeCommitment(p.table(kindCommits).first(k))
			if epoch, ok = c.Epoch, c.Epoch != 0; !c.Dead {
				return nil
			}
		}
	})
	return epoch, ok, err
}
