package fsm

import (
	"errors"
	"slices"
	"time"

	"statnet/chain/record"
	"statnet/config"
)

// PolicyEntry is the policy document in force.
type PolicyEntry struct {
	Leaf uint64 `cbor:"Leaf"` // of its POLICY record; 0 is cluster.yaml's own policy
	Seq  uint64 `cbor:"Seq"`
	From uint64 `cbor:"From"` // Unix seconds
	To   uint64 `cbor:"To"`   // Unix seconds; 0 = open end
}

// Policy is the policy in force. QUERY key 13 names its leaf.
func (s *State) Policy() PolicyEntry { return s.d.Policy }

// policyRecord puts a new policy document in the place of the old one. Queries
// registered before keep theirs.
func (s *State) policyRecord(index uint64, p *record.Policy) (apply, error) {
	b := &p.Body
	last := s.d.Policy.Seq
	switch {
	case b.Seq <= last || b.Seq != last+1 && !s.replay:
		return nil, refuse(Stale, "POLICY: seq %d, the next one is %d", b.Seq, last+1)
	case s.waiting != nil:
		return nil, refuse(WrongPhase, "POLICY: the ROSTER of leaf %d is not in force yet", s.newest().Leaf)
	}
	if err := s.approved(record.TypePolicy, 0, *b, p.Approvals); err != nil {
		return nil, err
	}
	doc, next, err := s.checkPolicy(index, b)
	if err != nil {
		return nil, err
	}
	return func() bool {
		s.d.Policies = append(s.d.Policies, s.d.Policy)
		s.d.Policy = PolicyEntry{Leaf: index, Seq: b.Seq, From: b.From, To: b.To}
		s.doc = doc
		s.install(s.base, next)
		s.d.follow(next, b.From)
		return true
	}, nil
}

// CheckPolicy is what Step would say about a POLICY's contents now, approvals
// and sequence number apart: for those who are about to approve it.
func (s *State) CheckPolicy(b *record.PolicyBody) error {
	_, _, err := s.checkPolicy(s.d.Size, b)
	return err
}

// ClusterUnder returns the cluster that a POLICY with this document would put in force now. A
// document applies to cluster.yaml and the roster, not to the policy before it.
func (s *State) ClusterUnder(document []byte) (*config.Cluster, error) {
	doc, err := config.ParseDocument("policy.yaml", document)
	if err != nil {
		return nil, err
	}
	return s.base.WithDocument(doc)
}

func (s *State) checkPolicy(index uint64, b *record.PolicyBody) (*config.Document, *rules, error) {
	now := s.d.LedgerMS / 1000
	switch {
	case b.To != 0 && b.To <= b.From:
		return nil, nil, refuse(Malformed, "POLICY: ends at %d s, before it begins at %d s", b.To, b.From)
	case !s.older() && b.From < s.d.Policy.From:
		return nil, nil, refuse(Stale, "POLICY: begins at %s, before the one in force, of %s", second(b.From), second(s.d.Policy.From))
	// An excerpt of a ledger may lack the CUTs that say what time it is.
	case !s.replay && b.From > now:
		return nil, nil, refuse(Stale, "POLICY: begins at %s, ledger time is %s; submit it then", second(b.From), second(now))
	case !s.replay && b.To != 0 && b.To <= now:
		return nil, nil, refuse(Late, "POLICY: ended at %s, ledger time is %s", second(b.To), second(now))
	}
	doc, err := config.ParseDocument("policy.yaml", b.Document)
	if err != nil {
		return nil, nil, refuse(Malformed, "POLICY: %v", oneLine(err))
	}
	next, err := s.rebuild(s.base, doc, index, s.d.Suspended)
	return doc, next, err
}

func second(s uint64) string { return time.Unix(int64(s), 0).UTC().Format(time.RFC3339) } // record bounds it

// Allowed decides a question by the policy in force and by what the querier has
// asked before, as Step would now. It does not check signatures, times or keys.
func (s *State) Allowed(querier string, q *record.Query) (Plan, error) {
	if p := s.d.Policy; p.To != 0 && s.d.LedgerMS >= p.To*1000 {
		return Plan{}, policy("P1", "the policy of leaf %d ended at %s", p.Leaf, second(p.To))
	}
	if err := errors.Join(s.knowsRhythm(q), s.onGrain(q), s.fineThen(q), s.provenThen(q)); err != nil {
		return Plan{}, err
	}
	plan, err := s.rules.decide(querier, q, s.PatientsOf(q))
	if err != nil {
		return Plan{}, err
	}
	return plan, s.checkRepeats(querier, q, plan)
}

// PlanFor decides a registered query once more, as a server or gateway does before
// it acts: by the rules at QUERY's leaf and, as long as no POLICY record has
// replaced its policy, by the node's own cluster.yaml, so that no quorum of
// verifiers can widen what its operator agreed to. Of every limit the stricter
// counts.
//
// Patients, gateways and PartSize are the ledger's: proofs and other nodes rest on
// them, and an answer cut in another way would be refused.
func (q *Query) PlanFor(own *config.Cluster) (Plan, error) {
	if q.rules == nil {
		return Plan{}, refuse(Stale, "query is of no ledger")
	}
	plan, err := q.rules.decide(q.Querier, q.Record, q.Patients)
	if err != nil || q.Record.PolicyLeaf != 0 {
		return plan, err
	}
	rules := q.rules.own // the ledger began with the same cluster.yaml
	if rules.cluster != own {
		rules = newRules(own, nil)
	}
	mine, err := rules.decide(q.Querier, q.Record, nil)
	if err != nil {
		return Plan{}, err
	}
	plan.Minimum = max(plan.Minimum, mine.Minimum)
	plan.Apart = max(plan.Apart, mine.Apart)
	plan.MaxRepeats = min(plan.MaxRepeats, mine.MaxRepeats)
	plan.Budget = min(plan.Budget, mine.Budget)
	return plan, nil
}

// Held lists the patients of a gateway by the roster and policy at QUERY's leaf,
// sorted, and the server that adds its answers: "server/s1". Nothing, if it had
// no part in the cluster then.
func (q *Query) Held(gateway string) (patients []record.Pseudonym, home string) {
	if q.rules == nil {
		return nil, ""
	}
	return slices.Clone(q.rules.patients[gateway]), q.rules.homeServer[gateway]
}

// checkRepeats is P6: not the same question again and again. One that ended without an opening
// revealed nothing and does not count.
func (s *State) checkRepeats(querier string, q *record.Query, plan Plan) error {
	repeats := 0
	for _, old := range s.d.Queries {
		r := old.Record
		same := old.Querier == querier && r.CohortHash == q.CohortHash && r.Window() == q.Window() && r.Statistic == q.Statistic
		if same && (old.Phase != Closed || old.Spent()) {
			repeats++
		}
	}
	if repeats >= plan.MaxRepeats {
		return policy("P6", "%s of these patients over this window was asked %d times, at most %d", q.Statistic, repeats, plan.MaxRepeats)
	}
	return nil
}

// Spent reports whether the answer may be known to the querier: it counts against every
// budget.
func (q *Query) Spent() bool { return len(q.Tallies) > 0 || q.Course() }
