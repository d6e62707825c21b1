package receipt

import (
	"fmt"
	"maps"
	"slices"
	"sort"

	"statnet/chain/fsm"
	"statnet/chain/record"
)

// provenLink is an accepted commitment with its proof.
type provenLink struct {
	fsm.Link
	resets bool
	proof  [record.EpochProofSize]byte // all zeros if it is absent
}

// excerpt is the part of the verifiers' index that decides on one gateway's answer. For each queried patient it has
// the commitments in the window, the newest one before it, and the resets after it. It is filled backwards in time.
type excerpt struct {
	answer   *record.Answer
	window   record.Span                       // epochs
	links    map[record.Pseudonym][]provenLink // newest first; every queried patient has an entry
	previous uint64                            // the epoch that the oldest SAMPLE so far follows, or record.Always
	wanted   map[record.Hash]record.Pseudonym  // the opened Starts that older SAMPLEs may have
}

func newExcerpt(q *fsm.Query, gateway string) *excerpt {
	x := &excerpt{answer: q.Answers[gateway].Record, window: epochsOf(q), previous: record.Always,
		links: map[record.Pseudonym][]provenLink{}, wanted: map[record.Hash]record.Pseudonym{}}
	for _, segment := range q.SegmentsAt(gateway) {
		x.links[segment.Patient] = nil
	}
	for i, patient := range x.answer.AllPatients() {
		x.wanted[x.answer.Opened[i].Start] = patient
	}
	delete(x.wanted, record.Hash{})
	return x
}

// epochsOf returns the window of a query in epochs.
func epochsOf(q *fsm.Query) record.Span {
	return record.Span{From: q.Record.From / record.WindowGrain, To: q.Record.To / record.WindowGrain}
}

func (x *excerpt) hasEpoch(epoch uint64) bool { return x.window.From <= epoch && epoch < x.window.To }

// addSample adds a SAMPLE that the BATCH at leaf has accepted, and returns the number of its commitments that need
// a proof. proofs may be empty. The SAMPLE's signature is not needed, because the signed answer names both ends of each path.
func (x *excerpt) addSample(leaf uint64, s *record.Sample, proofs []byte) (steps int, err error) {
	isExpected := x.previous == record.Always || x.previous == s.Epoch
	if !isExpected || s.Previous >= s.Epoch {
		return 0, fmt.Errorf("its accepted SAMPLEs branch at epoch %d (leaf %d)", s.Epoch, leaf)
	}
	x.previous = s.Previous
	for i, c := range s.Patients {
		l := provenLink{Epoch: s.Epoch, Leaf: leaf, Beatless: s.BeatlessAt(i), resets: s.ResetsChain(c.Patient)}
		if !x.needs(c.Patient, l) {
			continue
		}
		copy(l.Commitment[:], c.Commitment)
		copy(l.proof[:], proofs[min(i*record.EpochProofSize, len(proofs)):])
		x.links[c.Patient] = append(x.links[c.Patient], l)
		delete(x.wanted, l.Commitment)
		if s.Epoch < x.window.From { // no older commitment is a valid Start
			maps.DeleteFunc(x.wanted, func(_ record.Hash, p record.Pseudonym) bool { return p == c.Patient })
		}
		if x.hasEpoch(s.Epoch) {
			steps++
		}
	}
	return steps, nil
}

// needs reports whether a patient's next older commitment belongs in the excerpt.
func (x *excerpt) needs(p record.Pseudonym, l provenLink) bool {
	if _, isQueried := x.links[p]; !isQueried {
		return false
	}
	if l.Epoch >= x.window.To {
		return l.resets
	}
	return x.before(p, x.window.From).Epoch == 0
}

// isComplete reports whether no bound depends on the SAMPLEs that were accepted before the window began and are not in the excerpt.
func (x *excerpt) isComplete() bool {
	switch {
	case x.previous == 0:
		return true
	case len(x.wanted) > 0, x.lacksPredecessor():
		return false
	}
	return x.previous < x.window.From || x.answer.Declined()
}

// lacksPredecessor reports whether a patient's oldest commitment is a beatless one in the window. Without
// its predecessor it would count as recorded.
func (x *excerpt) lacksPredecessor() bool {
	for _, own := range x.links {
		if len(own) == 0 {
			continue
		}
		if oldest := own[len(own)-1]; oldest.Beatless != 0 && x.hasEpoch(oldest.Epoch) {
			return true
		}
	}
	return false
}

// markResets sets [fsm.Link.First] in a complete excerpt.
func (x *excerpt) markResets() {
	for _, own := range x.links {
		var first uint64
		for i := range slices.Backward(own) {
			if own[i].resets {
				first = own[i].Leaf
			}
			own[i].First = first
		}
	}
}

// before returns a patient's newest commitment before an epoch, or the zero link.
func (x *excerpt) before(p record.Pseudonym, epoch uint64) provenLink {
	own := x.links[p]
	if i := sort.Search(len(own), func(i int) bool { return own[i].Epoch < epoch }); i < len(own) {
		return own[i]
	}
	return provenLink{}
}

// Newest implements [fsm.Commitments]. The excerpt has only commitments from below the QUERY's leaf.
func (x *excerpt) Newest(p record.Pseudonym, epoch, _ uint64) fsm.Link {
	return x.before(p, epoch).Link
}
