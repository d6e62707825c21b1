package fsm

import (
	"maps"
	"slices"

	"statnet/chain/record"
	"statnet/config"
)

// Quorum is one group of approvers, of which Need must sign.
type Quorum struct {
	Role string              // "server", "officer" or "operator"
	Keys map[string][32]byte // record keys, by path
	Need int
}

// Missing returns how many approvals the quorum still lacks. It does not verify signatures.
func (q Quorum) Missing(approvals []record.Approval) int {
	missing := q.Need
	for path := range q.Keys {
		if slices.ContainsFunc(approvals, func(a record.Approval) bool { return a.Path == path }) {
			missing--
		}
	}
	return max(missing, 0)
}

// QuorumKeys returns the keys of all members of the quorums, for [CheckApprovals].
func QuorumKeys(quorums []Quorum) map[string][32]byte {
	keys := map[string][32]byte{}
	for _, q := range quorums {
		maps.Copy(keys, q.Keys)
	}
	return keys
}

// JointQuorums returns the quorums that must all approve a server's replacement or a change of
// officers. It returns nil for any other ROSTER, which needs only its [State.Approvers]. The error is
// a [Refusal] that says why no approvals would suffice.
func (s *State) JointQuorums(b *record.RosterBody) ([]Quorum, error) {
	switch {
	case b.Kind == record.RosterServer && b.Replace != nil:
		return s.ReplacementQuorums(b.Replace.Old)
	case ChangesOfficers(b):
		return s.officerChangeQuorums(b)
	}
	return nil, nil
}

// checkRosterApprovals verifies the approvals of a ROSTER. Each one signs the ledger's origin and the
// whole body.
func (s *State) checkRosterApprovals(r *record.Roster) error {
	quorums, err := s.JointQuorums(&r.Body)
	if err != nil {
		return err
	}
	if quorums == nil {
		return s.requireApprovals(record.TypeRoster, r.Body.Kind, r.Body, r.Approvals)
	}
	if _, err := CheckApprovals(s.d.Origin, record.TypeRoster, r.Body, r.Approvals, QuorumKeys(quorums)); err != nil {
		return err
	}
	for _, q := range quorums {
		if missing := q.Missing(r.Approvals); missing > 0 {
			return refuse(WrongRole, "ROSTER: %d approvals by %ss, %d are needed", q.Need-missing, q.Role, q.Need)
		}
	}
	return nil
}

func (s *State) operatorQuorum() Quorum {
	keys, need := s.Approvers(record.TypeRoster, record.RosterMembers)
	return Quorum{Role: config.RoleOperator, Keys: keys, Need: need}
}
