package gateway

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"statnet/chain/disclosure"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/gateway/intake"
	"statnet/stat"
)

// Verifiers release a repeat of an audited result. Without proofs they compare only the declared epochs. If one
// patient's recording was replaced in between, the difference between the two results would reveal her figures.

// checkRepeat stores a digest of each patient's figures, and declines unless they are the same in every
// result that the query may repeat. It stores first, so that of two concurrent answers one sees the other.
func (g *Gateway) checkRepeat(p *plan, all []contribution) error {
	q := p.query
	switch {
	case !disclosure.IsResearch(q):
		return nil
	case !fsm.CountsPatients(q.Record):
		return g.checkPooledFiles(p, all)
	}
	figures, digests := map[string][32]byte{}, map[string][32]byte{}
	for _, x := range all { // a patient has only one segment
		digest, err := figuresDigest(x.window, p.spec)
		if err != nil {
			return x.wrapError(err)
		}
		figures[x.id], digests[x.id] = digest, withCover(digest)
	}
	if err := g.Store.SaveCounted(q.ID, digests); err != nil {
		return err
	}
	released, open := g.twinsOf(q)
	for _, x := range all {
		if err := cmp.Or(g.checkUnchanged(q, x.member, figures[x.id], released, open), g.checkSplit(q, x.member, figures[x.id])); err != nil {
			return err
		}
	}
	return nil
}

// withCover returns the stored form of a digest. Release 0.11 stored it as it is, and also counted patients without an analysable epoch.
func withCover(figures [32]byte) [32]byte { return sha256.Sum256(figures[:]) }

// checkSplit declines a cohort that has only a part of a result of 0.11. The rest may have only one patient with an analysable
// epoch, at any gateway, and the difference would then give her figures.
func (g *Gateway) checkSplit(q *fsm.Query, m member, figures [32]byte) error {
	isOutside := func(p record.Pseudonym) bool { return !slices.Contains(q.Patients, p) }
	_, results := g.auditedAbout(m)
	for _, earlier := range results {
		if disclosure.IsResearch(&earlier) && g.isOfOlderRelease(&earlier, m, figures) && slices.ContainsFunc(earlier.IncludedPatients(), isOutside) {
			return decline(record.DeclinedPolicy, "statnet 0.11 answered query %x, whose patients may therefore give no cover: "+
				"query a cohort that has all of them, or none", earlier.ID[:8])
		}
	}
	return nil
}

// isOfOlderRelease reports whether 0.11 has answered for a patient's stored recording. It stored the digest of her figures
// for the statistic patients, and none for a pooled one. A deletion takes the digests too, but leaves the answers.
func (g *Gateway) isOfOlderRelease(result *fsm.Query, m member, figures [32]byte) bool {
	stored, err := g.Store.Counted(m.id, result.ID)
	_, isAnswered, errAnswer := g.Store.Answer(result.ID)
	absent, errAbsent := g.Store.Absent(m.id)
	if cmp.Or(err, errAnswer, errAbsent) != nil {
		return false
	}
	if fsm.CountsPatients(result.Record) {
		return stored == figures && stored != [32]byte{}
	}
	return stored == [32]byte{} && isAnswered && absent.Erased == 0
}

// checkPooledFiles stores a digest of each file in a pooled answer. Without proofs it declines if an earlier result may have
// another file of a patient, as after a restore.
func (g *Gateway) checkPooledFiles(p *plan, all []contribution) error {
	q, digests := p.query, map[string][32]byte{}
	for _, x := range all {
		state, err := g.Store.State(x.id)
		if err != nil {
			return x.wrapError(err)
		}
		if !intake.FromFile(state) {
			continue
		}
		_, results := g.auditedAbout(x.member)
		results = slices.DeleteFunc(results, func(r fsm.Query) bool { return !disclosure.IsResearch(&r) })
		if !q.Proven() && len(results) > 0 && !slices.ContainsFunc(results, func(r fsm.Query) bool { return g.hasFileOf(&r, x.member) }) {
			return declineReplaced(x.member, results[0].ID)
		}
		if p.spec.Statistic == stat.Burden || p.spec.Statistic == stat.Arrhythmia { // only the rhythm needs analysable cover
			if err := g.checkSplit(q, x.member, [32]byte{}); err != nil {
				return err
			}
		}
		if digests[x.id], err = g.fileDigest(q, x.member); err != nil {
			return x.wrapError(err)
		}
	}
	return g.Store.SaveCounted(q.ID, digests)
}

// hasFileOf reports whether the store has the file that a result has counted.
func (g *Gateway) hasFileOf(result *fsm.Query, m member) bool {
	stored, err := g.Store.Counted(m.id, result.ID)
	digest, errDigest := g.fileDigest(result, m)
	return err == nil && errDigest == nil && stored == digest || g.isOfOlderRelease(result, m, [32]byte{})
}

// fileDigest returns the digest of a patient's figures in a query's window, whatever its statistic.
func (g *Gateway) fileDigest(q *fsm.Query, m member) ([32]byte, error) {
	sums, err := g.closedBeats(m.id, epochAt(q.Record.From), epochAt(q.Record.To))
	if err != nil {
		return [32]byte{}, err
	}
	digest, err := figuresDigest(sums, stat.Spec{Statistic: stat.Patients, Signal: stat.RR})
	return withCover(digest), err
}

func declineReplaced(m member, result record.Hash) error {
	return decline(record.DeclinedPolicy, "the recording of patient %s has been replaced or lost since query %x counted her, "+
		"and a repeat could reveal her figures: open the result of that query instead", m.logName(), result[:8])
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

// twin is another query for research with the same statistic and window.
type twin struct {
	id       record.Hash
	isProven bool
	patients []record.Pseudonym // those whom it counts, or may count while it is open
	members  []record.Pseudonym
	cohort   record.Hash // the digest of members
	gaps     []record.Gap
}

func (t twin) counts(m member) bool { return slices.Contains(t.patients, m.pseudonym) }

// twinsOf returns the twins of q that are released, and those that may still be.
func (g *Gateway) twinsOf(q *fsm.Query) (released, open []twin) {
	isTwin := func(other *fsm.Query) bool {
		return other.ID != q.ID && disclosure.IsResearch(other) && other.Record.Statistic == q.Record.Statistic && other.Record.Window() == q.Record.Window()
	}
	g.Ledger.View(func(s *fsm.State) {
		for _, other := range s.ReleasedQueries(0) {
			if isTwin(other) {
				released = append(released, twin{other.ID, other.Proven(), other.IncludedPatients(), other.Patients, other.Record.CohortHash, other.Record.Without})
			}
		}
		for _, other := range s.OpenQueries() {
			if isTwin(other) && !other.Released() {
				open = append(open, twin{other.ID, other.Proven(), other.Patients, other.Patients, other.Record.CohortHash, other.Record.Without})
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
		hasSameDigest := err == nil && (stored == withCover(digest) || stored == digest)
		haveSameCommitments := q.Proven() && t.isProven
		return hasSameDigest || haveSameCommitments
	}
	released = slices.DeleteFunc(slices.Clone(released), lacksHer)
	if len(released) > 0 && !slices.ContainsFunc(released, isSame) {
		return declineReplaced(m, released[0].id)
	}
	for _, t := range open {
		if !lacksHer(t) && !isSame(t) {
			return decline(record.DeclinedPolicy, "query %x is still open, and may count patient %s with other figures: "+
				"repeat this query when that one has ended", t.id[:8], m.logName())
		}
	}
	return nil
}
