package fsm

import (
	"cmp"
	"slices"

	"statnet/chain/record"
)

// Ledgers of protocol versions 1 to 4 are read but never extended. A quorum validated their query
// records when they were logged, so this file only maps their effects to the current model:
//
//	ANSWER       a gateway's answer, stored until the AGGREGATE
//	AGGREGATE    a TALLY
//	KEYSWITCH    a share of that TALLY; the result may be released from here on
//	RESULT       the reasons for excluding gateways; only for receipts
//	CLOSE        an END
//	VERDICT      in phase 0 a vote on key shares; no effect otherwise
//	SAMPLE       no effect; chain/samples reads its commitments
//
// Their signatures, and all other types of record, are validated as usual. The versions differ thus:
//
//	2: no AGGREGATE of attempt 0; an AUDIT is at most a week old
//	3: burden, pauses and profiles, with proofs
//	4: BATCH replaces SAMPLEs and the VERDICTs on them

// BatchVersion is the first protocol version in which SAMPLEs are not logged.
const BatchVersion = 4

// isLegacy reports whether the ledger still has a protocol version before 5.
func (s *State) isLegacy() bool { return !s.Has(TallyRecords) }

// validateLegacy returns the effect of a record of protocol versions 1 to 4. It accepts every
// record that such a ledger holds, but refuses a receipt that lacks a record to which its RESULT or
// CLOSE refers.
func (s *State) validateLegacy(index uint64, e record.Envelope) (effect, error) {
	switch p := e.Payload.(type) {
	case *record.Tally, *record.End:
		return nil, refuse(Unsupported, "%s by %s: needs protocol version %d, the ledger has %d", e.Type, e.Signer, TallyVersion, s.d.Protocol)
	case *record.Verdict:
		if p.Phase == record.PhaseSetup {
			return func() bool { return s.applyKeyVotes(index, e.Signer, p) }, nil
		}
	}
	q := s.d.Queries[e.QueryID()]
	if q == nil || q.Phase == Closed {
		return func() bool { return false }, nil
	}
	do := func() {}
	switch p := e.Payload.(type) {
	case *record.Answer:
		do = func() { q.Answers[e.Signer] = &Answer{Leaf: index, Record: p} }
	case *record.Aggregate:
		do = func() { s.applyAggregate(index, q, p) }
	case *record.KeySwitch:
		do = func() { s.applyKeySwitch(index, e.Signer, q, p) }
	case *record.Result:
		if !s.replay {
			break
		}
		for _, x := range p.Excluded {
			if x.Code != record.ExcludedMissing && q.Answers[x.Path] == nil {
				return nil, refuse(Malformed, "RESULT by %s: excludes an ANSWER of %s that is missing", e.Signer, x.Path)
			}
		}
		do = func() { q.legacy.result, q.legacy.excluded = index, p.Excluded }
	case *record.Close:
		if s.replay && p.Outcome.Opened() && q.legacySummary(p).Digest() != p.Summary {
			return nil, refuse(Malformed, "CLOSE: summary does not match the query's records")
		}
		do = func() { s.applyClose(index, q, p) }
	}
	return func() bool {
		q.Leaves = append(q.Leaves, index)
		do()
		return false
	}, nil
}

// legacyRecords holds the details of a legacy query that only its receipt needs.
type legacyRecords struct {
	answers  []record.Run // in the sum
	shares   []uint64     // leaf indexes, parallel to the shares of the newest sum
	result   uint64       // leaf
	excluded []record.Excluded
}

// answerLeavesIn returns the leaf indexes of the answers that lie in runs.
func (q *Query) answerLeavesIn(runs []record.Run) (out []uint64) {
	for _, a := range q.Answers {
		if slices.ContainsFunc(runs, func(r record.Run) bool { return a.Leaf >= r.First && a.Leaf-r.First < r.Count }) {
			out = append(out, a.Leaf)
		}
	}
	return out
}

// applyAggregate applies an AGGREGATE as a TALLY.
func (s *State) applyAggregate(index uint64, q *Query, a *record.Aggregate) {
	b := record.TallyBody{}
	switch {
	case a.Attempt == record.AttemptPartial:
		return
	case len(q.Tallies) == 0:
		in := q.answerLeavesIn(a.Answers)
		for _, answer := range q.Answers {
			if slices.Contains(in, answer.Leaf) {
				answer.Decision = Accepted
			}
		}
		b = q.TallyBody(record.Hash{})
		b.C0, b.C1 = a.C0, a.C1
		q.included, q.Phase = q.acceptedPatients(), Switch
	default: // the same sum, decrypted by other servers
		b = *q.Tallies[0].TallyBody
		s.d.Keygens[q.KeyGeneration].Reserved++
	}
	b.Attempt, b.Servers = a.Attempt, a.Active
	q.Tallies = append(q.Tallies, &Tally{Leaf: index, TallyBody: &b})
	if q.legacy = (legacyRecords{answers: a.Answers}); !s.replay {
		q.Answers = map[string]*Answer{}
	}
}

// applyKeySwitch adds a share to the newest sum, in the order of its servers.
func (s *State) applyKeySwitch(index uint64, server string, q *Query, k *record.KeySwitch) {
	t := q.LatestTally()
	if t == nil {
		return
	}
	share := record.EndShare{Server: byte(slices.Index(q.Servers, server) + 1), Share: k.Share, Proof: k.Proof}
	at, _ := slices.BinarySearchFunc(t.Shares, share, func(a, b record.EndShare) int { return cmp.Compare(a.Server, b.Server) })
	if q.setShares(slices.Insert(slices.Clone(t.Shares), at, share)); s.replay {
		q.legacy.shares = slices.Insert(q.legacy.shares, at, index)
	}
}

// applyClose ends a legacy query. It releases the reservations of decryptions that received no
// share.
func (s *State) applyClose(index uint64, q *Query, c *record.Close) {
	made := len(q.Tallies)
	q.Tallies = slices.DeleteFunc(q.Tallies, func(t *Tally) bool { return len(t.Shares) == 0 })
	s.d.Keygens[q.KeyGeneration].Reserved -= uint64(max(0, made-max(1, len(q.Tallies))))
	q.Ending = &record.EndBody{QueryID: q.ID, Outcome: c.Outcome}
	if t := q.LatestTally(); t != nil {
		q.Ending.Tally, q.Ending.Shares = t.Leaf, t.Shares
	}
	for _, x := range q.legacy.excluded {
		if a := q.Answers[x.Path]; a != nil {
			a.Decision, a.Reason = Rejected, x.Code
		}
	}
	s.closeQuery(q, index, c.Outcome)
}

// legacySummary recomputes the summary whose digest the CLOSE of a decrypted query carries.
func (q *Query) legacySummary(c *record.Close) record.Summary {
	sum := record.Summary{Query: q.Leaf, Outcome: c.Outcome, Participants: q.Participants(), Accepted: q.legacy.answers,
		KeySwitches: q.legacy.shares, Result: q.legacy.result}
	if t := q.LatestTally(); t != nil {
		sum.Aggregate = t.Leaf
	}
	var open []uint64
	for _, x := range q.legacy.excluded {
		switch a := q.Answers[x.Path]; {
		case a == nil || a.Record.Declined():
		case x.Code == record.ExcludedUndecided:
			open = append(open, a.Leaf)
		default:
			sum.Rejected = append(sum.Rejected, record.RejectedLeaf{Leaf: a.Leaf, Code: x.Code})
		}
	}
	slices.SortFunc(sum.Rejected, func(a, b record.RejectedLeaf) int { return cmp.Compare(a.Leaf, b.Leaf) })
	sum.Undecided = record.Runs(open)
	return sum
}

// applyKeyVotes counts a verifier's votes for shares of the newest key. Votes against need no
// effect: a rejected key never becomes active, and another key generation follows it.
func (s *State) applyKeyVotes(index uint64, verifier string, v *record.Verdict) (changed bool) {
	for _, c := range v.Codes() {
		k, p := s.pendingKeyProof(c.First)
		if p == nil || c.Code != record.CodeValid || slices.Contains(p.Votes, verifier) {
			continue
		}
		if p.Votes = append(p.Votes, verifier); !slices.Contains(k.Leaves, index) {
			k.Leaves = append(k.Leaves, index)
		}
		if len(p.Votes) == s.settings.q {
			s.decideKeyShare(index, c.First, record.CodeValid)
			changed = true
		}
	}
	return changed
}
