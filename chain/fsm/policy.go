package fsm

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"statnet/chain/record"
	"statnet/config"
	"statnet/stat"
)

// PolicyEntry identifies a policy document and the period in which it applies.
type PolicyEntry struct {
	Leaf uint64 `cbor:"Leaf"` // of its POLICY record; 0 is cluster.yaml's own policy
	Seq  uint64 `cbor:"Seq"`
	From uint64 `cbor:"From"` // Unix seconds
	To   uint64 `cbor:"To"`   // Unix seconds; 0 = open end

	// Since [Stays], From is the ledger time at which the POLICY was logged, and TimeCut is the leaf of the
	// CUT that set that time. Before, From is the time that the POLICY states.
	TimeCut uint64 `cbor:"TimeCut,omitempty"`
}

// Policy returns the policy in force. QUERY key 13 names its leaf.
func (s *State) Policy() PolicyEntry { return s.d.Policy }

// PolicyNumbered returns the policy with a sequence number, and reports whether the ledger has it.
func (s *State) PolicyNumbered(seq uint64) (PolicyEntry, bool) {
	if i := slices.IndexFunc(s.d.Policies, func(p PolicyEntry) bool { return p.Seq == seq }); i >= 0 {
		return s.d.Policies[i], true
	}
	return s.d.Policy, s.d.Policy.Seq == seq
}

// validatePolicy validates a POLICY, which replaces the policy document. Queries that are already
// registered keep the old one.
func (s *State) validatePolicy(index uint64, p *record.Policy) (effect, error) {
	b := &p.Body
	last := s.d.Policy.Seq
	skipsSeq := b.Seq != last+1 && !s.replay
	switch {
	case b.Seq <= last || skipsSeq:
		return nil, refuse(Stale, "POLICY: seq %d, the next one is %d", b.Seq, last+1)
	case s.pending != nil:
		return nil, refuse(WrongPhase, "POLICY: the ROSTER of leaf %d is not in force yet", s.newestRoster().Leaf)
	}
	if err := s.requireApprovals(record.TypePolicy, 0, *b, p.Approvals); err != nil {
		return nil, err
	}
	doc, next, err := s.checkPolicy(index, b)
	if err != nil {
		return nil, err
	}
	return func() bool {
		s.d.Policies = append(s.d.Policies, s.d.Policy)
		s.d.Policy = PolicyEntry{Leaf: index, Seq: b.Seq, From: b.From, To: b.To}
		if s.Has(Stays) { // officers may sign days after the proposal, and results about those days must stand
			s.d.Policy.From, s.d.Policy.TimeCut = max(b.From, s.d.LedgerMS/1000), s.d.TimeCut
		}
		s.doc = doc
		s.installSettings(s.base, next)
		s.d.updateMemberships(next, s.d.Policy.From)
		return true
	}, nil
}

// CheckPolicy validates the content of a POLICY as [State.Step] would now, except for approvals and
// sequence number. Approvers call it before they sign.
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

func (s *State) checkPolicy(index uint64, b *record.PolicyBody) (*config.Document, *settings, error) {
	now := s.d.LedgerMS / 1000
	switch {
	case b.To != 0 && b.To <= b.From:
		return nil, nil, refuse(Malformed, "POLICY: ends at %d s, before it begins at %d s", b.To, b.From)
	case !s.isLegacy() && b.From < s.d.Policy.From:
		return nil, nil, refuse(Stale, "POLICY: begins at %s, before the one in force, of %s", formatUnix(b.From), formatUnix(s.d.Policy.From))
	// An excerpt of a ledger may lack the CUTs that set the time.
	case !s.replay && b.From > now:
		return nil, nil, refuse(Stale, "POLICY: begins at %s, ledger time is %s; submit it then", formatUnix(b.From), formatUnix(now))
	case !s.replay && b.To != 0 && b.To <= now:
		return nil, nil, refuse(Late, "POLICY: ended at %s, ledger time is %s", formatUnix(b.To), formatUnix(now))
	}
	doc, err := config.ParseDocument("policy.yaml", b.Document)
	if err != nil {
		return nil, nil, refuse(Malformed, "POLICY: %v", oneLine(err))
	}
	next, err := s.deriveSettings(s.base, doc, index, s.d.Suspended)
	if err != nil {
		return nil, nil, err
	}
	return doc, next, cmp.Or(s.checkPatientsGranted(next.cluster.Policy), s.checkFormerPatients(next))
}

func formatUnix(s uint64) string { return time.Unix(int64(s), 0).UTC().Format(time.RFC3339) } // package record bounds s

// PolicyEnded is the part of the refusal P1 by which a querier recognises an expired policy.
const PolicyEnded = " ended at "

// Authorise checks a query against the policy in force and the querier's earlier queries, as
// [State.Step] would now. It does not check signatures, deadlines or keys.
func (s *State) Authorise(querier string, q *record.Query) (Plan, error) {
	if p := s.d.Policy; p.To != 0 && s.d.LedgerMS >= p.To*1000 {
		return Plan{}, refuseByPolicy("P1", "the policy of leaf %d"+PolicyEnded+"%s", p.Leaf, formatUnix(p.To))
	}
	if err := cmp.Or(s.checkAllCounted(q), s.checkPatientsProvable(q)); err != nil {
		return Plan{}, err
	}
	if err := errors.Join(s.checkRhythmProvable(q), s.checkHourlyEdges(q), s.checkTrendAge(q), s.checkWindowProvable(q)); err != nil {
		return Plan{}, err
	}
	plan, err := s.settings.authorise(querier, q, s.PatientsOf(q))
	if err != nil {
		return Plan{}, err
	}
	return plan, cmp.Or(s.checkSubject(querier, q, plan.Patients), s.checkRepeats(querier, q, plan))
}

// PlanFor authorises a registered query again, as a server or gateway does before it acts. It
// applies the policy at the QUERY's leaf and, unless a POLICY record has replaced the initial
// policy, also the node's own cluster.yaml. A quorum of verifiers therefore cannot widen the policy
// to which the node's operator agreed. The stricter of each limit applies.
//
// Patients, gateways and PartSize come from the ledger, because proofs and other nodes depend on
// them: an answer with different parts would be refused.
func (q *Query) PlanFor(own *config.Cluster) (Plan, error) {
	logged, err := q.loadSettings()
	if err != nil {
		return Plan{}, err
	}
	plan, err := logged.authorise(q.Querier, q.Record, q.Patients)
	if err != nil || q.Record.PolicyLeaf != 0 {
		return plan, err
	}
	cfg := logged.own // the ledger began with the same cluster.yaml
	if cfg.cluster != own {
		cfg = newSettings(own, nil)
	}
	mine, err := cfg.withVersionFor(q).authorise(q.Querier, q.Record, nil)
	if err != nil {
		return Plan{}, err
	}
	plan.Minimum = max(plan.Minimum, mine.Minimum)
	plan.Apart = max(plan.Apart, mine.Apart)
	plan.MaxRepeats = min(plan.MaxRepeats, mine.MaxRepeats)
	plan.Budget = min(plan.Budget, mine.Budget)
	return plan, nil
}

// withVersionFor returns the settings of a node's own cluster.yaml, which have no protocol version, with
// that of a query that has all=1 or the statistic patients. They could otherwise neither accept such a query
// nor see that it is individual-level. For any other query it returns cfg.
func (cfg *settings) withVersionFor(q *Query) *settings {
	if spec, _ := stat.ParseSpec(q.Record.Statistic, q.Record.Params); !spec.All && !CountsPatients(q.Record) {
		return cfg
	}
	versioned := *cfg
	versioned.version = q.Protocol
	return &versioned
}
