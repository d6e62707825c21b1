package fsm

import (
	"slices"

	"statnet/chain/record"
	"statnet/config"
)

// Approvers returns the record keys, by path, of the parties that may approve a record of type t
// now, and the number of approvals that it needs. kind matters only for a ROSTER.
//
//	BATCH, TALLY, END            a quorum of verifiers
//	POLICY                       the configured number of officers
//	ROSTER 0, verifiers          a quorum of verifiers
//	ROSTER 1, members            the configured number of operators
//	ROSTER 2, protocol version   every verifier
//	ROSTER 3, proving keys       every server and verifier
//
// A server's replacement (kind 4) and a change of officers (kind 1) need several quorums; see
// [State.JointQuorums].
func (s *State) Approvers(t record.Type, kind uint8) (keys map[string][32]byte, need int) {
	cfg, keys := s.settings, map[string][32]byte{}
	switch {
	case t == record.TypePolicy:
		for _, o := range cfg.cluster.OfficersInForce() {
			keys[o.Path()] = fixed32(o.RecordKey)
		}
		return keys, cfg.cluster.Approvals.Officers
	case t == record.TypeBatch, t == record.TypeTally, t == record.TypeEnd, kind == record.RosterVerifiers, kind == record.RosterProtocol:
		for _, v := range cfg.verifiers {
			keys[v] = cfg.keys[v]
		}
		if t == record.TypeRoster && kind == record.RosterProtocol {
			return keys, cfg.n // a build cannot approve a version that it does not support
		}
		return keys, cfg.q
	case kind == record.RosterProofs: // each has contributed to the trusted setup
		for _, path := range slices.Concat(cfg.servers, cfg.verifiers) {
			keys[path] = cfg.keys[path]
		}
		return keys, len(keys)
	}
	for _, o := range cfg.cluster.Operators {
		if path := config.RoleOperator + "/" + o.ID; !o.Removed {
			keys[path] = cfg.keys[path]
		}
	}
	return keys, cfg.cluster.Approvals.Operators
}

// CheckApprovals verifies the approvals of a record's body and returns their number. They must be
// sorted by path, and each must be by one of keys. Commands also use it to check a proposal before
// they submit it.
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

// requireApprovals refuses a record that lacks the approvals it needs. It skips the check for a
// record that only verifiers sign if a checkpoint covers it; see [State.AssumeCheckpointed].
func (s *State) requireApprovals(t record.Type, kind uint8, body any, approvals []record.Approval) error {
	if s.isCheckpointed() && signedOnlyBy(t, record.RoleVerifier) {
		return nil
	}
	keys, need := s.Approvers(t, kind)
	if b, ok := body.(record.RosterBody); ok && b.Size != 0 {
		need = s.settings.q // the upgrade to version 5 needs only a quorum; see legacy_upgrade.go
	}
	if len(keys) == 0 {
		return refuse(WrongRole, "%s: cannot be approved: cluster.yaml names no officers", t)
	}
	n, err := CheckApprovals(s.d.Origin, t, body, approvals, keys)
	if err == nil && n < need {
		err = refuse(WrongRole, "%s: %d approvals, %d are needed", t, n, need)
	}
	return err
}
