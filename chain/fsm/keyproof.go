package fsm

import (
	"cmp"
	"fmt"
	"slices"

	"statnet/chain/record"
)

// KeyProof tracks the verifiers' decision on the proof of a key share, which is a KEYGEN of round
// 4.
type KeyProof struct {
	Leaf     uint64      `cbor:"Leaf"`
	Proof    record.Hash `cbor:"Proof"`
	Decision Decision    `cbor:"Decision"`
	Votes    []string    `cbor:"Votes,omitempty"` // before version 5: verifiers that voted it valid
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

// pendingKeyProof returns the undecided key share at a leaf index with its key generation, or nils.
func (s *State) pendingKeyProof(leaf uint64) (*Key, *KeyProof) {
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

// decideKeyShare applies a quorum's decision on a key share. A rejection aborts the key generation.
func (s *State) decideKeyShare(index, leaf uint64, c record.Code) {
	k, p := s.pendingKeyProof(leaf)
	if p == nil {
		return // an earlier rejection has aborted the key generation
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
	s.activateIfComplete(index, k)
}

// activateIfComplete activates a key generation once every member of every set has confirmed its
// sub-key and, with proofs, every sub-key's proof is accepted.
func (s *State) activateIfComplete(index uint64, k *Key) {
	for _, set := range s.settings.sets {
		if len(k.Confirms[set]) < len(s.settings.members(set)) {
			return
		}
		if k.Proven() && k.KeyProofs[set].Decision != Accepted {
			return
		}
	}
	k.Status, k.ActiveLeaf = KeyActive, index
}
