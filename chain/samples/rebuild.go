package samples

import (
	"crypto/sha256"
	"slices"

	"statnet/chain/record"
)

// Kept is a signed SAMPLE as its gateway has stored it.
type Kept struct {
	Leaf  []byte
	Batch uint64 // the leaf that accepted it; 0 if the gateway has not learnt of a decision
}

// maxTries bounds the lists that [TakeList] tries for one BATCH.
const maxTries = 100_000

// TakeList rebuilds the list of the BATCH at leaf, and removes its SAMPLEs from kept. That holds each gateway's SAMPLEs by
// epoch, with the gateways in the order of their paths. If no choice has the BATCH's digest, the list has only the SAMPLEs
// that are marked as accepted by it.
func TakeList(kept [][]Kept, leaf uint64, b record.BatchBody) []byte {
	s := listSearch{kept: kept, digest: b.List, counts: make([]int, len(kept))}
	left := int(b.Count)
	for g, own := range kept {
		for s.counts[g] < len(own) && own[s.counts[g]].Batch == leaf {
			s.counts[g]++
		}
		left -= s.counts[g]
	}
	marked := slices.Clone(s.counts)
	if !s.addUndecided(0, left) {
		s.counts = marked
	}
	list := s.encode()
	for g, n := range s.counts {
		kept[g] = kept[g][n:]
	}
	return list
}

// listSearch looks for the number of SAMPLEs that each gateway has in a list.
type listSearch struct {
	kept   [][]Kept
	digest record.Hash
	counts []int
	tries  int
}

// addUndecided tries every way to add left undecided SAMPLEs of the gateways from g on. If none has the digest, the
// counts stay as they were.
func (s *listSearch) addUndecided(g, left int) bool {
	if s.tries++; left < 0 || s.tries > maxTries {
		return false
	}
	if g == len(s.kept) {
		return left == 0 && sha256.Sum256(s.encode()) == s.digest
	}
	if s.addUndecided(g+1, left) {
		return true
	}
	if s.counts[g] == len(s.kept[g]) || s.kept[g][s.counts[g]].Batch != 0 {
		return false
	}
	if s.counts[g]++; s.addUndecided(g, left-1) {
		return true
	}
	s.counts[g]--
	return false
}

func (s *listSearch) encode() []byte {
	var leaves [][]byte
	for g, n := range s.counts {
		for _, k := range s.kept[g][:n] {
			leaves = append(leaves, k.Leaf)
		}
	}
	list, _ := record.EncodeList(leaves) // a list that is too long has no BATCH's digest
	return list
}
