package fsm

import (
	"fmt"
	"slices"

	"statnet/chain/record"
)

// The upgrade to protocol version 5 starts a new raft log and a new record of cosigned checkpoints.
// The upgraded verifiers agree on the prefix from which the ledger continues. Leaves beyond it were
// under no checkpoint of a quorum, and are dropped.
//
//	… leaf ─ leaf │ ROSTER: version 5, size, root, approved by q │ leaves of version 5 …
//	checkpoints:  │ "<origin>/5" from here on
//
// This upgrade therefore needs only a quorum. A verifier that missed it follows later, and earlier
// cosignatures are worthless after it.

// TallyVersion is the protocol version to which a ledger of versions 1 to 4 is upgraded: the first
// with [TallyRecords].
const TallyVersion = 5

// CheckpointOrigin returns the origin line of checkpoints under a list of verifiers with the given
// [Roster.Protocol]. Records keep the ledger's own origin.
func CheckpointOrigin(origin string, version uint64) string {
	if version == 0 {
		return origin
	}
	return fmt.Sprintf("%s/%d", origin, version)
}

// SharesOrigin reports whether two lists of verifiers sign checkpoints with the same origin line,
// which holds unless the upgrade to protocol version 5 lies between them.
func (r Roster) SharesOrigin(other Roster) bool { return r.Protocol == other.Protocol }

// PredatesTallies reports whether a leaf is from before protocol version 5. Queries of that time
// have no list of answers.
func (s *State) PredatesTallies(leaf uint64) bool {
	i := slices.IndexFunc(s.d.Rosters, func(r Roster) bool { return r.Protocol != 0 })
	beforeUpgrade := i >= 0 && leaf < s.d.Rosters[i].Leaf
	return s.isLegacy() || beforeUpgrade
}

// IsCheckpointOrigin reports whether checkpoint is a valid origin line for the ledger with the given origin.
func IsCheckpointOrigin(origin, checkpoint string) bool {
	return checkpoint == origin || checkpoint == CheckpointOrigin(origin, TallyVersion)
}

// checkVersion5Upgrade checks that a ROSTER names a ledger size exactly if it upgrades to version
// 5, and that the size is the current one.
func (s *State) checkVersion5Upgrade(index uint64, b *record.RosterBody) error {
	switch leavesLegacy := b.Rules >= TallyVersion && s.d.Protocol < TallyVersion; {
	case leavesLegacy != (b.Size != 0):
		return refuse(Malformed, "ROSTER: upgrade from protocol version %d to %d with size %d: version %d starts automatically once a quorum of verifiers supports it", s.d.Protocol, b.Rules, b.Size, TallyVersion)
	case leavesLegacy && b.Rules != TallyVersion: // later versions need every verifier, not a quorum
		return refuse(Malformed, "ROSTER: upgrade from protocol version %d to %d: version %d must start first", s.d.Protocol, b.Rules, TallyVersion)
	case leavesLegacy && b.Size != index:
		return refuse(Stale, "ROSTER: protocol version %d continues from %d leaves, the ledger has %d", b.Rules, b.Size, index)
	}
	return nil
}

// startVersion5 switches checkpoints to the new origin and aborts the open queries.
func (s *State) startVersion5(index uint64, b *record.RosterBody) {
	s.d.Rosters = append(s.d.Rosters, version5Roster(*s.newestRoster(), index, b))
	s.abortOpenQueries(index)
}

// version5Roster returns the same list of verifiers under the new protocol version.
func version5Roster(last Roster, index uint64, b *record.RosterBody) Roster {
	last.Leaf, last.From, last.Effective, last.Seq, last.Protocol = index, index+1, index+1, b.Seq, b.Rules
	return last
}

// Approved reports whether a quorum of the list has approved a ROSTER.
func (r Roster) Approved(origin string, p *record.Roster) bool {
	keys := map[string][32]byte{}
	for _, v := range r.Verifiers {
		keys[record.RoleVerifier+"/"+v.ID] = v.RecordKey
	}
	n, err := CheckApprovals(origin, record.TypeRoster, p.Body, p.Approvals, keys)
	return err == nil && uint64(n) >= r.Q
}

// nextRostersAtVersion5 is [NextRosters] for the ROSTER that upgrades to version 5.
func nextRostersAtVersion5(origin string, lists []Roster, index uint64, p *record.Roster) []Roster {
	last := lists[len(lists)-1]
	if p.Body.Size != index || last.From == Pending {
		return lists
	}
	if p.Body.Rules <= last.Protocol || !last.Approved(origin, p) {
		return lists
	}
	return append(lists[:len(lists):len(lists)], version5Roster(last, index, &p.Body))
}
