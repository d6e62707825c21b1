package fsm

import (
	"bytes"
	"math"
	"slices"

	"statnet/chain/note"
	"statnet/chain/record"
)

// PolicyAt returns the policy that says which cosignatures a checkpoint of size leaves needs.
//
//	size   … < From │ From          │ > From …
//	by       old    │ old and new   │ new
//
// lists must contain every list of verifiers below size. Otherwise a replaced key would still
// count.
func PolicyAt(origin string, lists []Roster, size uint64) note.Policy {
	at := 0
	for i, r := range lists {
		if r.From <= size {
			at = i
		}
	}
	p := policyOfRoster(origin, lists[at], size)
	if at > 0 && lists[at].From == size && lists[at].SharesOrigin(lists[at-1]) {
		old := policyOfRoster(origin, lists[at-1], size)
		p.Handover = &old
	}
	return p
}

// FirstRoster returns the lists of verifiers of a ledger that has only its GENESIS.
func FirstRoster(g *record.Genesis) []Roster {
	return []Roster{{F: g.F, Q: g.Q, Verifiers: g.Verifiers}}
}

func policyOfRoster(origin string, r Roster, size uint64) note.Policy {
	origin = CheckpointOrigin(origin, r.Protocol)
	p := note.Policy{Origin: origin, Quorum: int(min(r.Q, math.MaxInt32))}
	for _, v := range r.Verifiers {
		if r.excludes(v, size) {
			p.Excluded = append(p.Excluded, v.ID)
			continue
		}
		p.Cosigners = append(p.Cosigners, note.NewCosigner(origin, v.ID, bytes.Clone(v.CosignKey[:])))
	}
	return p
}

// ExcludedKey is a cosigning key that equivocated by signing two forks of the ledger. Its signature
// does not count on a checkpoint that covers the EVIDENCE.
type ExcludedKey struct {
	Key  [32]byte `cbor:"Key"`
	Leaf uint64   `cbor:"Leaf"` // of the EVIDENCE
}

func (r Roster) excludes(v record.GenesisVerifier, size uint64) bool {
	return slices.ContainsFunc(r.Excluded, func(b ExcludedKey) bool { return b.Key == v.CosignKey && b.Leaf < size })
}

// Exclude returns the lists with more keys excluded, without modifying them. [State.Rosters]
// already excludes the keys in logged EVIDENCE; this is for a reader that has further evidence in a
// file.
func Exclude(lists []Roster, more ...ExcludedKey) []Roster {
	if len(more) == 0 {
		return lists
	}
	out := slices.Clone(lists)
	for i := range out {
		out[i].Excluded = append(slices.Clone(out[i].Excluded), more...)
	}
	return out
}

// excludedKeys returns the cosigning keys that EVIDENCE of kind 1 or 2 has excluded.
func (s *State) excludedKeys() (out []ExcludedKey) {
	for _, e := range s.EvidenceLog() {
		if e.Key != ([32]byte{}) {
			out = append(out, ExcludedKey{Key: e.Key, Leaf: e.Leaf})
		}
	}
	return out
}

// NextRosters returns the lists of verifiers after a leaf that has not been applied yet. They
// change at a ROSTER of kind 0 or an upgrade to protocol version 5 that a quorum of the newest list
// approved, at the CUT that puts a list in force, and at EVIDENCE that excludes a cosigning key.
//
// It serves readers that must verify a checkpoint before they can apply its leaves. All other
// validation happens when the leaf is applied.
func NextRosters(origin string, lists []Roster, index uint64, leaf []byte) []Roster {
	e, err := record.Decode(leaf)
	if err != nil {
		return lists
	}
	last := lists[len(lists)-1]
	switch p := e.Payload.(type) {
	case *record.Cut:
		if last.From == Pending && index+1 >= last.Effective {
			lists = slices.Clone(lists)
			lists[len(lists)-1].From = index + 1
		}
	case *record.Evidence:
		// Step may still refuse it. Until then it can only make a quorum harder to reach.
		for _, v := range allVerifiers(lists) {
			if record.RoleVerifier+"/"+v.ID == p.Accused && provesFork(origin, v, p) {
				return Exclude(lists, ExcludedKey{Key: v.CosignKey, Leaf: index})
			}
		}
	case *record.Roster:
		b := &p.Body
		if b.Size != 0 {
			return nextRostersAtVersion5(origin, lists, index, p)
		}
		replacesVerifiers := b.Kind == record.RosterVerifiers && b.F != nil && b.Q != nil
		if !replacesVerifiers || last.From == Pending {
			return lists
		}
		if !last.Approved(origin, p) {
			return lists
		}
		next := newRoster(index, b)
		next.Excluded, next.Protocol = last.Excluded, last.Protocol
		return append(slices.Clone(lists), next)
	}
	return lists
}
