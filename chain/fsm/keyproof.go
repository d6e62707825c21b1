package fsm

import (
	"cmp"
	"fmt"
	"slices"

	"statnet/chain/record"
)

// KeyProof is a KEYGEN of round 4 with its proof, and what became of it.
type KeyProof struct {
	Leaf     uint64      `cbor:"Leaf"`
	Proof    record.Hash `cbor:"Proof"`
	Decision Decision    `cbor:"Decision"`
	Votes    []string    `cbor:"Votes,omitempty"` // before rules 5: verifiers who have called it valid
}

// PendingKeys returns the number of the key generation that is running and copies of
// its undecided KEYGENs of round 4, ascending by leaf.
func (s *State) PendingKeys() (generation uint64, keys []*KeyProof) {
	k := s.d.Keygens[s.d.Latest]
	if k == nil || k.Status != KeyRunning {
		return 0, nil
	}
	for _, p := range k.clone().KeyProofs {
		if p.Decision == Undecided {
			keys = append(keys, p)
		}
	}
	slices.SortFunc(keys, func(a, b *KeyProof) int { return cmp.Compare(a.Leaf, b.Leaf) })
	return k.Generation, keys
}

// keyProof finds the undecided key share of a leaf.
func (s *State) keyProof(leaf uint64) (*Key, *KeyProof) {
	k := s.d.Keygens[s.d.Latest]
	if k == nil || k.Status != KeyRunning {
		return nil, nil
	}
	for _, p := range k.KeyProofs {
		if p.Leaf == leaf && p.Decision == Undecided {
			return k, p
		}
	}
	return nil, nil
}

// judgeKey takes a quorum's word on a key share; a rejected one aborts its key generation.
func (s *State) judgeKey(index, leaf uint64, c record.Code) {
	k, p := s.keyProof(leaf)
	if p == nil {
		return // one before it has aborted the key generation
	}
	if !slices.Contains(k.Leaves, index) {
		k.Leaves = append(k.Leaves, index)
	}
	if c != record.CodeValid {
		p.Decision = Rejected
		k.Status, k.Reason = KeyAborted, fmt.Sprintf("verifiers reject the key share of leaf %d: %s", leaf, c)
		return
	}
	p.Decision = Accepted
	s.activate(index, k)
}

// activate makes a key generation active once every member of every set has
// recomputed its part and, with proofs, every part's proof is accepted.
func (s *State) activate(index uint64, k *Key) {
	for _, set := range s.rules.sets {
		if len(k.Confirms[set]) < len(s.rules.members(set)) {
			return
		}
		if k.Proven() && k.KeyProofs[set].Decision != Accepted {
			return
		}
	}
	k.Status, k.ActiveLeaf = KeyActive, index
}
