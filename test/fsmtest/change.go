package fsmtest

import (
	"maps"
	"slices"
	"strings"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/must"
)

// Approve signs a ROSTER or POLICY body as each of the given paths.
func (l *Ledger) Approve(t record.Type, body any, by ...string) []record.Approval {
	l.T.Helper()
	var out []record.Approval
	for _, path := range by {
		a, err := record.Approve(l.State.Origin(), Signer(path), t, body)
		must.OK(l.T, err)
		out = append(out, a)
	}
	slices.SortFunc(out, func(a, b record.Approval) int { return strings.Compare(a.Path, b.Path) })
	return out
}

// Roster returns a ROSTER with the next sequence number, approved by the given
// paths, or by all eligible approvers.
func (l *Ledger) Roster(body record.RosterBody, by ...string) *record.Roster {
	l.T.Helper()
	if body.Seq == 0 {
		body.Seq = l.State.RosterSeq() + 1
	}
	if by == nil {
		by = l.approvers(record.TypeRoster, body.Kind)
	}
	return &record.Roster{Body: body, Approvals: l.Approve(record.TypeRoster, body, by...)}
}

// Policy returns a POLICY with the next sequence number, in force from now on.
func (l *Ledger) Policy(document string, by ...string) *record.Policy {
	l.T.Helper()
	body := record.PolicyBody{Seq: l.State.Policy().Seq + 1, Document: []byte(document), From: uint64(l.State.LedgerTime() / 1000)}
	return l.PolicyOf(body, by...)
}

// PolicyOf returns a POLICY with this body.
func (l *Ledger) PolicyOf(body record.PolicyBody, by ...string) *record.Policy {
	l.T.Helper()
	if by == nil {
		by = l.approvers(record.TypePolicy, 0)
	}
	return &record.Policy{Body: body, Approvals: l.Approve(record.TypePolicy, body, by...)}
}

func (l *Ledger) approvers(t record.Type, kind uint8) []string {
	keys, _ := l.State.Approvers(t, kind)
	return slices.Sorted(maps.Keys(keys))
}

// VerifierList returns the list of verifiers in force, for a ROSTER of kind 0.
func (l *Ledger) VerifierList() []record.GenesisVerifier {
	rosters := l.State.Rosters()
	return rosters[len(rosters)-1].Verifiers
}

// Member returns a member with the key of [Signer].
func Member(path string) record.Member {
	return record.Member{Path: path, Key: [32]byte(Signer(path).Public())}
}

// Replacement returns the body of the next ROSTER, by which the server next replaces old. Both are paths.
func (l *Ledger) Replacement(old, next string) record.RosterBody {
	return record.RosterBody{Seq: l.State.RosterSeq() + 1, Kind: record.RosterServer,
		Replace: &record.Replacement{Old: old, New: next, Key: Member(next).Key, Address: strings.TrimPrefix(next, "server/") + ".example:7000"}}
}

// ReplaceServer logs a replacement that all surviving servers, officers and operators have approved.
func (l *Ledger) ReplaceServer(old, next string) {
	l.T.Helper()
	quorums, err := l.State.ReplacementQuorums(old)
	must.OK(l.T, err)
	l.Must("operator/op-1", l.Roster(l.Replacement(old, next), slices.Sorted(maps.Keys(fsm.QuorumKeys(quorums)))...))
	l.Servers[slices.Index(l.Servers, old)] = next
}
