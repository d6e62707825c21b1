package fsm

import (
	"slices"

	"statnet/chain/record"
	"statnet/config"
)

// Pending is Roster.From of a list of verifiers that no CUT has put in force.
const Pending = 1 << 62

// Roster is one list of verifiers in the ledger's life.
//
//	… old list signs … ROSTER … CUT │ leaves under the new list …
//	                            size From: q of the old list and q of the new
//
// Below From the old list signs checkpoints, above it this one, at From both must:
// whoever signs above From has seen a quorum of the old list end its part.
type Roster struct {
	Leaf      uint64                   `cbor:"Leaf"` // of its ROSTER record; 0 is GENESIS
	From      uint64                   `cbor:"From"` // checkpoint size from which it counts; 0 for GENESIS's, Pending until a CUT fixes it
	Seq       uint64                   `cbor:"Seq"`  // of its ROSTER record
	F         uint64                   `cbor:"F"`
	Q         uint64                   `cbor:"Q"`
	Verifiers []record.GenesisVerifier `cbor:"Verifiers"`

	Effective uint64 `cbor:"Effective"` // smallest From that its approvers wanted

	Excluded []ExcludedKey `cbor:"Excluded"` // keys that signed two ledgers; of any list

	Rules uint64 `cbor:"Rules,omitempty"` // that its checkpoints name in their origin, 0 for none; see rules5.go
}

// Rosters lists every list of verifiers, oldest first; the first is GENESIS's.
func (s *State) Rosters() []Roster {
	out := slices.Clone(s.d.Rosters)
	for i := range out {
		out[i].Verifiers = slices.Clone(out[i].Verifiers)
	}
	return Exclude(out, s.excluded()...)
}

// Cluster is cluster.yaml with the members, verifiers and policy in force
// applied to it. Read only; it stays valid and does not follow later changes.
func (s *State) Cluster() *config.Cluster { return s.rules.cluster }

// Known reports whether a node may take part now: it is in the roster, and not
// removed from it. TLS listeners ask this at every handshake and call.
func (s *State) Known(path string) bool {
	_, ok := s.rules.keys[path]
	return ok || s.waiting != nil && s.waiting.isVerifier(path)
}

// RecordKey is the key that a node signs records with now.
func (s *State) RecordKey(path string) ([32]byte, bool) {
	k, ok := s.rules.keys[path]
	return k, ok
}

// RosterSeq is the sequence number of the newest ROSTER; the next one has one
// more.
func (s *State) RosterSeq() uint64 { return s.d.RosterSeq }

// Basis lists the leaves on which membership and policy rest, ascending: every
// ROSTER with the CUT that put it in force, the newest POLICY, and the EVIDENCE
// of each suspension and of each verifier that does not count any more. A receipt
// holds them.
func (s *State) Basis() []uint64 {
	var out []uint64
	for _, r := range s.d.Rosters[min(1, len(s.d.Rosters)):] {
		if out = append(out, r.Leaf); r.From != Pending {
			out = append(out, r.From-1)
		}
	}
	out = append(out, s.d.MemberLeaves...)
	if s.d.Policy.Leaf != 0 {
		out = append(out, s.d.Policy.Leaf)
	}
	for _, leaf := range s.d.Suspended {
		out = append(out, leaf)
	}
	for _, b := range s.excluded() {
		out = append(out, b.Leaf)
	}
	slices.Sort(out)
	return slices.Compact(out)
}

func (s *State) newest() *Roster { return &s.d.Rosters[len(s.d.Rosters)-1] }

func (r *rules) isVerifier(path string) bool { return slices.Contains(r.verifiers, path) }
