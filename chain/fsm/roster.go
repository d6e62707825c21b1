package fsm

import (
	"slices"

	"statnet/chain/record"
	"statnet/config"
)

// Pending is the [Roster.From] of a list of verifiers that no CUT has put in force yet.
const Pending = 1 << 62

// Roster is one list of verifiers in the ledger's history.
//
//	… old list signs … ROSTER … CUT │ leaves under the new list …
//	                            size From: q of the old list and q of the new
//
// The old list cosigns checkpoints below From, this one those above, and both must cosign the one
// at From. A verifier that signs above From has therefore seen a quorum of the old list hand over.
type Roster struct {
	Leaf      uint64                   `cbor:"Leaf"` // of its ROSTER record; 0 is GENESIS
	From      uint64                   `cbor:"From"` // checkpoint size from which it counts; 0 for GENESIS's, Pending until a CUT fixes it
	Seq       uint64                   `cbor:"Seq"`  // of its ROSTER record
	F         uint64                   `cbor:"F"`
	Q         uint64                   `cbor:"Q"`
	Verifiers []record.GenesisVerifier `cbor:"Verifiers"`

	Effective uint64 `cbor:"Effective"` // smallest From that its approvers wanted

	Excluded []ExcludedKey `cbor:"Excluded"` // cosigning keys that equivocated, from any list

	Protocol uint64 `cbor:"Rules,omitempty"` // protocol version in its checkpoints' origin, or 0; see legacy_upgrade.go
}

// Rosters returns every list of verifiers, oldest first; the first is GENESIS's.
func (s *State) Rosters() []Roster {
	out := slices.Clone(s.d.Rosters)
	for i := range out {
		out[i].Verifiers = slices.Clone(out[i].Verifiers)
	}
	return Exclude(out, s.excludedKeys()...)
}

// Cluster returns cluster.yaml with the roster and policy in force applied. Callers must not modify
// it. It stays valid, but does not reflect later changes.
func (s *State) Cluster() *config.Cluster { return s.settings.cluster }

// IsMember reports whether a node is in the roster, or in a pending list of verifiers. TLS listeners
// check it at every handshake and call.
func (s *State) IsMember(path string) bool {
	if _, ok := s.settings.keys[path]; ok {
		return true
	}
	return s.pending != nil && s.pending.isVerifier(path)
}

// RecordKey returns the public key with which a node currently signs records.
func (s *State) RecordKey(path string) ([32]byte, bool) {
	k, ok := s.settings.keys[path]
	return k, ok
}

// KeysOf returns every record key that a node has or had.
func (s *State) KeysOf(path string) [][32]byte { return slices.Clone(s.d.Keys[path]) }

// RosterSeq returns the sequence number of the newest ROSTER. The next one must have the following
// number.
func (s *State) RosterSeq() uint64 { return s.d.RosterSeq }

// Basis returns the indexes of the leaves that determine the current roster and policy, ascending:
// every ROSTER with the CUT that put it in force, the newest POLICY, and the EVIDENCE for each
// suspended gateway and excluded cosigning key. A receipt contains these leaves.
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
	for _, b := range s.excludedKeys() {
		out = append(out, b.Leaf)
	}
	slices.Sort(out)
	return slices.Compact(out)
}

func (s *State) newestRoster() *Roster { return &s.d.Rosters[len(s.d.Rosters)-1] }

func (cfg *settings) isVerifier(path string) bool { return slices.Contains(cfg.verifiers, path) }
