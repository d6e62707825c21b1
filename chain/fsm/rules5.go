package fsm

import (
	"fmt"

	"statnet/chain/record"
)

// Rules 5 begin anew: with another log of raft, and another memory of what was signed, than
// the rules before. Verifiers who know them agree from which leaves the ledger goes on; what
// comes behind those was under no checkpoint of a quorum, and is dropped.
//
//	… leaf ─ leaf │ ROSTER: rules 5, size, root, approved by q │ leaves under rules 5 …
//	checkpoints:  │ "<origin>/5" from here on
//
// So it takes a quorum only, a verifier that missed it follows later, and signatures of
// before count for nothing behind it.

// CheckpointOrigin is the origin of checkpoints under a list of verifiers that names rules:
// Roster.Rules. Records keep the ledger's own.
func CheckpointOrigin(origin string, rules uint64) string {
	if rules == 0 {
		return origin
	}
	return fmt.Sprintf("%s/%d", origin, rules)
}

// OfLedger reports whether checkpoints of a ledger may have this origin.
func OfLedger(origin, checkpoint string) bool {
	return checkpoint == origin || checkpoint == CheckpointOrigin(origin, TallyRules)
}

// checkRules5 wants to know from which leaves rules 5 go on, and of no others.
func (s *State) checkRules5(index uint64, b *record.RosterBody) error {
	switch anew := b.Rules >= TallyRules && s.d.Rules < TallyRules; {
	case anew != (b.Size != 0):
		return refuse(Malformed, "ROSTER: from rules %d to %d with size %d: rules %d begin by themselves, when a quorum of verifiers knows them", s.d.Rules, b.Rules, b.Size, TallyRules)
	case anew && b.Rules != TallyRules: // a quorum must not begin rules that need every verifier
		return refuse(Malformed, "ROSTER: from rules %d to %d: rules %d must begin first", s.d.Rules, b.Rules, TallyRules)
	case anew && b.Size != index:
		return refuse(Stale, "ROSTER: rules %d go on from %d leaves, the ledger has %d", b.Rules, b.Size, index)
	}
	return nil
}

// beginRules5 has checkpoints from here on name the rules, and ends open questions.
func (s *State) beginRules5(index uint64, b *record.RosterBody) {
	s.d.Rosters = append(s.d.Rosters, rosterOfRules5(*s.newest(), index, b))
	s.closeAll(index)
}

// rosterOfRules5 is the same list under newer rules.
func rosterOfRules5(last Roster, index uint64, b *record.RosterBody) Roster {
	last.Leaf, last.From, last.Effective, last.Seq, last.Rules = index, index+1, index+1, b.Seq, b.Rules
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

// nextRules5 is NextRosters at the ROSTER with which rules begin anew.
func nextRules5(origin string, lists []Roster, index uint64, p *record.Roster) []Roster {
	last := lists[len(lists)-1]
	if p.Body.Size != index || last.From == Pending || p.Body.Rules <= last.Rules || !last.Approved(origin, p) {
		return lists
	}
	return append(lists[:len(lists):len(lists)], rosterOfRules5(last, index, &p.Body))
}
