package gateway

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/stat"
)

// Verifiers release an exact repeat of an audited result of the statistic patients. Without proofs they
// compare only the window and the declared epochs. If one patient's recording was replaced in between, the
// difference between the two results would reveal her figures.

// checkRepeat stores a digest of each patient's figures, and declines unless they are the same in every
// result that the query may repeat. It stores first, so that of two concurrent answers one sees the other.
func (g *Gateway) checkRepeat(p *plan, all []contribution) error {
	q := p.query
	if !fsm.CountsPatients(q.Record) || !q.Audited() {
		return nil
	}
	digests := map[string][32]byte{}
	for _, x := range all { // a patient has only one segment
		digest, err := figuresDigest(x.window, p.spec)
		if err != nil {
			return x.wrapError(err)
		}
		digests[x.id] = digest
	}
	if err := g.Store.SaveCounted(q.ID, digests); err != nil {
		return err
	}
	released, open := g.twinsOf(q)
	for _, x := range all {
		if err := g.checkUnchanged(q, x.member, digests[x.id], released, open); err != nil {
			return err
		}
	}
	return nil
}

// figuresDigest returns the digest of what a patient adds to a plaintext.
func figuresDigest(t stat.Totals, spec stat.Spec) ([32]byte, error) {
	m, err := stat.EncodeProfile([]stat.Totals{t}, nil, spec.Selection())
	if err != nil {
		return [32]byte{}, err
	}
	data, err := binary.Append(nil, binary.BigEndian, m[:])
	return sha256.Sum256(data), err
}

// twin is another audited query of the statistic patients with the same window.
type twin struct {
	id       record.Hash
	isProven bool
	patients []record.Pseudonym // those whom it counts, or may count while it is open
	members  []record.Pseudonym
	cohort   record.Hash // the digest of members
}

func (t twin) counts(m member) bool { return slices.Contains(t.patients, m.pseudonym) }

// twinsOf returns the twins of q that are released, and those that may still be.
func (g *Gateway) twinsOf(q *fsm.Query) (released, open []twin) {
	isTwin := func(other *fsm.Query) bool {
		return other.ID != q.ID && other.Audited() && fsm.CountsPatients(other.Record) && other.Record.Window() == q.Record.Window()
	}
	g.Ledger.View(func(s *fsm.State) {
		for _, other := range s.ReleasedQueries(0) {
			if isTwin(other) {
				released = append(released, twin{other.ID, other.Proven(), other.IncludedPatients(), other.Patients, other.Record.CohortHash})
			}
		}
		for _, other := range s.OpenQueries() {
			if isTwin(other) && !other.Released() {
				open = append(open, twin{other.ID, other.Proven(), other.Patients, other.Patients, other.Record.CohortHash})
			}
		}
	})
	return released, open
}

// checkUnchanged declines unless a patient's figures are those in each open twin and in the released ones.
// The released twins have passed this check, so one of them stands for all.
func (g *Gateway) checkUnchanged(q *fsm.Query, m member, digest [32]byte, released, open []twin) error {
	lacksHer := func(t twin) bool { return !t.counts(m) }
	isSame := func(t twin) bool {
		stored, err := g.Store.Counted(m.id, t.id) // a damaged row counts as none
		hasSameDigest := err == nil && stored == digest
		haveSameCommitments := q.Proven() && t.isProven
		return hasSameDigest || haveSameCommitments
	}
	released = slices.DeleteFunc(slices.Clone(released), lacksHer)
	if len(released) > 0 && !slices.ContainsFunc(released, isSame) {
		return decline(record.DeclinedPolicy, "the recording of patient %s has been replaced or lost since query %x counted her, "+
			"and a repeat could reveal her figures: open the result of that query instead", m.logName(), released[0].id[:8])
	}
	for _, t := range open {
		if !lacksHer(t) && !isSame(t) {
			return decline(record.DeclinedPolicy, "query %x is still open, and may count patient %s with other figures: "+
				"repeat this query when that one has ended", t.id[:8], m.logName())
		}
	}
	return nil
}
