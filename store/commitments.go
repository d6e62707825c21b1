package store

import (
	"slices"

	"github.com/fxamacker/cbor/v2"
	bolt "go.etcd.io/bbolt"
)

// Bounds of what a commitment may hold; the ledger's are not wider.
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
	State    []byte // opaque, secret: sums since enrolment and what hides them
	Value    []byte // the commitment itself
	Proof    []byte // that Value follows from Previous's; nil once its SAMPLE was accepted
	End      Chain
	Dead     bool // its SAMPLE, or one that it continues, was not accepted; written by earlier builds
}

// Commitment returns the patient's commitment of epoch k; ok is false if there
// is none.
func (s *Store) Commitment(id string, k int64) (c Commitment, ok bool, err error) {
	err = s.of(id, func(p patient) error {
		c, ok, err = p.commitment(k)
		return err
	})
	return c, ok, wrap(err, "read commitment of epoch %d", k)
}

// Newest returns the patient's latest commitment before epoch k that was not given up: the one
// that k's continues. ok is false if there is none.
func (s *Store) Newest(id string, k int64) (c Commitment, ok bool, err error) {
	c, _, ok, err = s.newest(id, k, func(sm Sample) bool { return sm.Status < SampleRejected })
	return c, ok, err
}

// NewestAccepted returns the patient's newest commitment of an epoch before epoch whose SAMPLE
// was accepted by a leaf below leaf, and that leaf; ok is false if there is none.
func (s *Store) NewestAccepted(id string, epoch int64, leaf uint64) (c Commitment, at uint64, ok bool, err error) {
	return s.newest(id, epoch, func(sm Sample) bool { return sm.Status == SampleAccepted && sm.Index < leaf })
}

// newest returns the patient's newest commitment before epoch k that a wanted SAMPLE names,
// and that one's BATCH.
func (s *Store) newest(id string, k int64, wanted func(Sample) bool) (c Commitment, at uint64, ok bool, err error) {
	err = s.view(func(tx *bolt.Tx) error {
		p := s.patient(tx, id)
		if p.b == nil {
			return nil // of whom nothing has come yet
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
	if !ok {
		c = Commitment{}
	}
	return c, at, ok, err
}

func (p patient) commitment(k int64) (Commitment, bool, error) {
	body, err := p.table(kindCommits).get(timeKey(k))
	return p.decodeCommitment(timeKey(k), body, err)
}

// decodeCommitment decodes what was read of the commitments; ok is false for no row.
func (p patient) decodeCommitment(key, body []byte, unread error) (c Commitment, ok bool, err error) {
	if body == nil {
		return c, false, unread
	}
	if err := cbor.Unmarshal(body, &c); err != nil || c.Epoch != keyTime(key) {
		return Commitment{}, false, p.table(kindCommits).damaged(key, "")
	}
	return c, true, nil
}

// DropCommitments deletes the patient's commitments through epoch k: the chain on the ledger
// is another one, and begins anew behind k.
func (s *Store) DropCommitments(id string, through int64) error {
	err := s.update(func(tx *bolt.Tx) error {
		p, err := s.known(tx, id)
		if err != nil {
			return err
		}
		return p.table(kindCommits).delete(nil, timeKey(through+1))
	})
	return wrap(err, "drop commitments through epoch %d", through)
}

// FirstCommitment is the epoch of the patient's oldest commitment that is not dead; ok is
// false if there is none.
func (s *Store) FirstCommitment(id string) (epoch int64, ok bool, err error) {
	err = s.of(id, func(p patient) error {
		for k := int64(0); ; k = epoch + 1 {
			c, found, err := p.decodeCommitment(p.table(kindCommits).first(k))
			if epoch, ok = c.Epoch, found; !c.Dead {
				return err
			}
		}
	})
	return epoch, ok, err
}
