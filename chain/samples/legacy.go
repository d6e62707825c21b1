package samples

import (
	"context"
	"encoding/binary"
	"errors"
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
)

// Commitment is a patient's commitment from a SAMPLE that is itself in the ledger.
type Commitment struct {
	Patient record.Pseudonym
	fsm.Link
}

// legacyReplay replays what protocol versions 1 to 3 logged: SAMPLEs, and the verifiers' votes on
// them in VERDICTs.
//
//	SAMPLE ─▶ undecided ─▶ q valid votes, all earlier SAMPLEs of its patients decided ─▶ accepted
//	              └──▶ f+1 votes against ─▶ rejected, with the SAMPLEs that continue it
type legacyReplay struct {
	undecided map[uint64]*loggedSample      // by leaf
	waiting   map[record.Pseudonym][]uint64 // undecided leaves, ascending
	first     map[record.Pseudonym]uint64   // leaf at which the patient's chain was last reset
	out       []Commitment
}

// loggedSample is a SAMPLE in the ledger, with the votes on it.
type loggedSample struct {
	gateway string
	*record.Sample
	votes map[string]record.Code // by verifier
}

// Logged returns the commitments that a ledger had accepted when it was upgraded to protocol
// version 4, each patient's in order. leaf must read a ledger that is covered by a checkpoint and
// reaches that upgrade, because Logged does not validate the leaves again.
func Logged(ctx context.Context, cluster *config.Cluster, leaf func(index uint64) ([]byte, error)) ([]Commitment, error) {
	s := fsm.New(cluster)
	s.AssumeCheckpointed("")
	l := legacyReplay{undecided: map[uint64]*loggedSample{}, waiting: map[record.Pseudonym][]uint64{}, first: map[record.Pseudonym]uint64{}}
	for s.ProtocolVersion() < fsm.BatchVersion && ctx.Err() == nil {
		data, err := leaf(s.Size())
		if err != nil {
			return nil, err
		}
		e, err := record.Decode(data)
		if err != nil {
			return nil, err
		}
		switch p := e.Payload.(type) {
		case *record.Sample:
			l.undecided[s.Size()] = &loggedSample{e.Signer, p, map[string]record.Code{}}
			for _, c := range p.Patients {
				l.waiting[c.Patient] = append(l.waiting[c.Patient], s.Size())
			}
		case *record.Verdict:
			if p.Phase == record.PhaseSetup {
				l.countVotes(s.Size(), e.Signer, p, s.Cluster())
			}
		}
		if _, err := s.Step(s.Size(), e.Command()); err != nil {
			return nil, err
		}
	}
	return l.out, ctx.Err()
}

// countVotes records a verifier's votes. It decides the SAMPLEs that now have enough votes, and
// then those that were waiting for them.
func (l *legacyReplay) countVotes(verdict uint64, by string, v *record.Verdict, c *config.Cluster) {
	var work []uint64
	for _, code := range v.Codes() {
		if x := l.undecided[code.First]; x != nil {
			x.votes[by] = code.Code
			work = append(work, code.First)
		}
	}
	for len(work) > 0 {
		slices.Sort(work)
		leaf := work[0]
		work = work[1:]
		x := l.undecided[leaf]
		if x == nil || slices.ContainsFunc(x.Patients, func(c record.Commitment) bool { return l.waiting[c.Patient][0] != leaf }) {
			continue
		}
		valid, against := 0, 0
		for _, code := range x.votes {
			if code == record.CodeValid {
				valid++
			} else if code.Rejects() {
				against++
			}
		}
		if valid >= c.Q() {
			work = append(work, l.accept(leaf, verdict, x)...)
		} else if against > c.F() {
			l.reject(leaf)
		}
	}
}

// accept records the commitments of a SAMPLE and returns the next undecided SAMPLE of each patient.
func (l *legacyReplay) accept(leaf, verdict uint64, x *loggedSample) (next []uint64) {
	delete(l.undecided, leaf)
	for _, c := range x.Patients {
		if x.ResetsChain(c.Patient) {
			l.first[c.Patient] = leaf
		}
		l.out = append(l.out, Commitment{c.Patient, fsm.Link{Epoch: x.Epoch, Leaf: leaf, Decided: verdict, Commitment: record.Hash(c.Commitment), First: l.first[c.Patient], By: x.gateway}})
		l.waiting[c.Patient] = l.waiting[c.Patient][1:]
		next = append(next, l.waiting[c.Patient][:min(1, len(l.waiting[c.Patient]))]...)
	}
	return next
}

// reject drops a SAMPLE and, recursively, the next SAMPLE of each of its patients, whose proofs
// start from a commitment that was not accepted. A SAMPLE that resets the patient's chain survives.
func (l *legacyReplay) reject(leaf uint64) {
	x := l.undecided[leaf]
	delete(l.undecided, leaf)
	for _, c := range x.Patients {
		at := slices.Index(l.waiting[c.Patient], leaf)
		rest := slices.Delete(l.waiting[c.Patient], at, at+1)
		l.waiting[c.Patient] = rest
		if at < len(rest) && !l.undecided[rest[at]].ResetsChain(c.Patient) {
			l.reject(rest[at])
		}
	}
}

// RollBack removes the BATCHes after leaf, because the upgrade to protocol version 5 may have
// truncated the ledger. Earlier BATCHes stay, since no other verifier may have their lists.
func (x *Index) RollBack(leaf uint64) error {
	return x.update(func(tx transaction) error {
		var gone [][]byte
		lists := tx.bucket(bucketList).CheckAll()
		err := lists.ForEach(func(digest, at []byte) error {
			if binary.BigEndian.Uint64(at) > leaf {
				gone = append(gone, digest)
			}
			return nil
		})
		for _, digest := range gone {
			err = errors.Join(err, lists.Delete(digest))
		}
		if err != nil {
			return err
		}
		samples, links := tx.bucket(bucketSample).CheckAll(), tx.bucket(bucketLink).CheckAll()
		c := tx.bucket(bucketBatch).CheckAll().Cursor()
		k, items := c.Last()
		for ; k != nil && binary.BigEndian.Uint64(k) > leaf; k, items = c.Last() {
			for ; len(items) >= itemSize; items = items[itemSize:] {
				if err := deleteSample(tx, samples, links, items[:itemSize]); err != nil {
					return err
				}
			}
			if err := c.Delete(); err != nil {
				return err
			}
		}
		if k == nil {
			k = be64(0)
		}
		return errors.Join(dropPacksAfter(tx, leaf), rebuildRuns(tx), put(tx, bucketState, []byte("at"), k))
	})
}
