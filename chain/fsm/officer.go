package fsm

import (
	"slices"
	"strings"

	"statnet/chain/record"
	"statnet/config"
)

// A ROSTER of kind 1 revokes an officer's key by removing the officer, and replaces it by also adding
// the officer with a new key. The number of officers that must sign a policy never changes, so a
// revocation can leave too few of them; those that remain then add another.

// ChangesOfficers reports whether a ROSTER adds or removes an officer.
func ChangesOfficers(b *record.RosterBody) bool {
	if b.Kind != record.RosterMembers {
		return false
	}
	return slices.ContainsFunc(b.Removed, IsOfficer) ||
		slices.ContainsFunc(b.Added, func(m record.Member) bool { return IsOfficer(m.Path) })
}

// IsOfficer reports whether a path, such as "officer/dpo-1", is that of a data protection officer.
func IsOfficer(path string) bool { return strings.HasPrefix(path, record.RoleOfficer+"/") }

// officerChangeQuorums returns the quorums that must both approve a change of officers: the officers
// whose keys it does not revoke, and the operators. As many officers must approve as must sign a
// policy, or all others if they are fewer.
//
// The number is that for revoking a single key, however many the record revokes. One officer could
// otherwise revoke all others at once, and be the only one left to ask.
func (s *State) officerChangeQuorums(b *record.RosterBody) ([]Quorum, error) {
	if !s.Has(OfficerChanges) {
		return nil, refuse(Unsupported, "ROSTER: changing the officers needs protocol version %d, the ledger has %d; update every node first", OfficerChanges.Since(), s.d.Protocol)
	}
	officers := s.officerQuorum()
	others := len(officers.Keys)
	if slices.ContainsFunc(b.Removed, IsOfficer) {
		others--
	}
	officers.Need = max(min(officers.Need, others), 1)
	for _, path := range b.Removed {
		if _, ok := officers.Keys[path]; !ok && IsOfficer(path) {
			return nil, refuse(Malformed, "ROSTER: %.80s is not in the roster", path)
		}
		delete(officers.Keys, path)
	}
	switch left := len(officers.Keys); {
	case left == 0:
		return nil, refuse(WrongRole, "ROSTER: no other officer could approve this change; an officer who still has a key must add another first, "+
			"and without one only a new ledger can have other officers (statnet init --after)")
	case left < officers.Need:
		return nil, refuse(WrongRole, "ROSTER: %d officers whose keys stay valid must approve this change, and it leaves %d; revoke fewer keys at once", officers.Need, left)
	}
	return []Quorum{officers, s.operatorQuorum()}, nil
}

// checkOfficerKeys refuses a ROSTER that gives an officer a key that was ever in use, or gives any
// member a key that an officer has had. A revoked key therefore never returns.
func (s *State) checkOfficerKeys(b *record.RosterBody) error {
	for _, m := range b.Added {
		wasOfficersKey := s.officerWith(record.KeyID(m.Key[:])) != ""
		reusedByOfficer := IsOfficer(m.Path) && s.keyWasUsed(m.Key)
		if wasOfficersKey || reusedByOfficer {
			return refuse(Malformed, "ROSTER: %s has a record key that was in use before", m.Path)
		}
	}
	return nil
}

// officerWith returns the path of the officer who has or had the key with this id, or "".
func (s *State) officerWith(keyID [8]byte) string {
	for _, o := range s.settings.cluster.Officers {
		if slices.ContainsFunc(s.d.Keys[o.Path()], func(key [32]byte) bool { return record.KeyID(key[:]) == keyID }) {
			return o.Path()
		}
	}
	return ""
}

// RevokedOfficerKey reports whether a ROSTER has revoked the key with this id, and returns the path of
// the officer who had it.
func (s *State) RevokedOfficerKey(keyID [8]byte) (path string, revoked bool) {
	path = s.officerWith(keyID)
	key, inForce := s.officerQuorum().Keys[path]
	current := inForce && record.KeyID(key[:]) == keyID
	return path, path != "" && !current
}

// CheckOfficerQuorum returns a [Refusal] if revocations have left fewer officers than must sign a
// policy or a server's replacement.
func (s *State) CheckOfficerQuorum() error {
	if q := s.officerQuorum(); len(q.Keys) > 0 && len(q.Keys) < q.Need {
		return refuse(WrongRole, "%d officers must sign, and revocations have left %d; add an officer first (statnet roster propose --add officer/ID=KEY)", q.Need, len(q.Keys))
	}
	return nil
}

func (s *State) officerQuorum() Quorum {
	keys, need := s.Approvers(record.TypePolicy, 0)
	return Quorum{Role: config.RoleOfficer, Keys: keys, Need: need}
}
