package fsm

import (
	"slices"

	"statnet/chain/record"
	"statnet/config"
)

// Approvers lists who may approve a record of kind t now, with their keys, and
// how many must: a quorum of verifiers a new list of verifiers (ROSTER kind 0), all of
// them newer rules (kind 2), all servers and verifiers the keys of the proofs (kind 3),
// operators members (kind 1), officers a POLICY, a quorum of verifiers a BATCH, TALLY or END.
// A server's replacement (kind 4) needs several quorums: see [State.ReplacementQuorums].
func (s *State) Approvers(t record.Type, kind uint8) (keys map[string][32]byte, need int) {
	r, keys := s.rules, map[string][32]byte{}
	switch {
	case t == record.TypePolicy:
		for _, o := range r.cluster.Officers {
			keys[config.RoleOfficer+"/"+o.ID] = fixed32(o.RecordKey)
		}
		return keys, r.cluster.Approvals.Officers
	case t == record.TypeBatch, t == record.TypeTally, t == record.TypeEnd, kind == record.RosterVerifiers, kind == record.RosterRules:
		for _, v := range r.verifiers {
			keys[v] = r.keys[v]
		}
		if t == record.TypeRoster && kind == record.RosterRules {
			return keys, r.n // one that cannot follow them cannot approve them
		}
		return keys, r.q
	case kind == record.RosterProofs: // each has added a secret to them
		for _, path := range slices.Concat(r.servers, r.verifiers) {
			keys[path] = r.keys[path]
		}
		return keys, len(keys)
	}
	for _, o := range r.cluster.Operators {
		if path := config.RoleOperator + "/" + o.ID; !o.Removed {
			keys[path] = r.keys[path]
		}
	}
	return keys, r.cluster.Approvals.Operators
}

// CheckApprovals verifies approvals of a ROSTER or POLICY body, sorted by path,
// and returns how many there are. keys are those of who may approve. It is also
// how commands look at a proposal before it is submitted.
func CheckApprovals(origin string, t record.Type, body any, approvals []record.Approval, keys map[string][32]byte) (int, error) {
	for i, a := range approvals {
		if i > 0 && a.Path <= approvals[i-1].Path {
			return 0, refuse(Malformed, "%s: approvals not sorted by path, or one twice", t)
		}
		pub, ok := keys[a.Path]
		if !ok {
			return 0, refuse(UnknownSigner, "%s: %s may not approve it", t, a.Path)
		}
		if err := a.Verify(origin, t, body, pub[:]); err != nil {
			return 0, refuse(BadSignature, "%v", err)
		}
	}
	return len(approvals), nil
}

// approved wants the approvals that a record needs. Those of a record that only verifiers sign
// are believed as its signature is: see Vouched.
func (s *State) approved(t record.Type, kind uint8, body any, approvals []record.Approval) error {
	if s.vouched && signedBy(t, record.RoleVerifier) {
		return nil
	}
	keys, need := s.Approvers(t, kind)
	if b, ok := body.(record.RosterBody); ok && b.Size != 0 {
		need = s.rules.q // who does not know rules 5 follows later
	}
	if len(keys) == 0 {
		return refuse(WrongRole, "%s: nobody may approve it: cluster.yaml names no officers", t)
	}
	n, err := CheckApprovals(s.d.Origin, t, body, approvals, keys)
	if err == nil && n < need {
		err = refuse(WrongRole, "%s: %d approvals, %d are needed", t, n, need)
	}
	return err
}
