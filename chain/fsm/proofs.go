package fsm

import (
	"bytes"
	"cmp"
	"slices"

	"statnet/chain/record"
)

// Limits that the circuits set. Beyond them a sum of the committed state could
// carry into its neighbour, so that a valid proof would show a wrong number.
const (
	// MaxProofPatients is how many patients one part of an ANSWER may hold.
	MaxProofPatients = 16
	// MaxProofEpochs is the longest window, in epochs of 5 minutes.
	MaxProofEpochs = 1 << 17
	// MaxPatientEpochs bounds patients·epochs of a part with a histogram.
	MaxPatientEpochs = 1_677_721
	// maxEpochNumber is the first epoch that a state cannot name.
	maxEpochNumber = 1 << 24
)

// fieldModulus is the order of BN254's scalar field, big-endian: commitments
// are its elements, and an element has one encoding.
var fieldModulus = [32]byte{
	0x30, 0x64, 0x4e, 0x72, 0xe1, 0x31, 0xa0, 0x29, 0xb8, 0x50, 0x45, 0xb6, 0x81, 0x81, 0x58, 0x5d,
	0x28, 0x33, 0xe8, 0x48, 0x79, 0xb9, 0x70, 0x91, 0x43, 0xe1, 0xf5, 0x93, 0xf0, 0x00, 0x00, 0x01,
}

// canonical reports whether b is the one encoding of a field element.
func canonical(b []byte) bool { return len(b) == 32 && bytes.Compare(b, fieldModulus[:]) < 0 }

// Proofs reports whether the cluster has proofs: then every SAMPLE must carry one, and
// what follows from a key generation or QUERY that begins now; see Key.Proofs and
// Query.Proofs.
func (s *State) Proofs() bool { return s.rules.cluster.Proofs.On() }

// Manifest names the keys of the proofs that begin now; the zero hash if there are none.
func (s *State) Manifest() record.Hash { return fixed32(s.rules.cluster.Proofs.Manifest) }

// ProofsFrom is since when heartbeats are committed to, Unix seconds; 0 if the cluster
// has begun with proofs. Questions about earlier times are answered without.
func (s *State) ProofsFrom() uint64 { return s.d.ProofsFrom }

// Proven reports whether answers and result have proofs.
func (q *Query) Proven() bool { return q.Proofs != record.Hash{} }

// Proven reports whether its sub-keys have proofs, and shares made with it.
func (k *Key) Proven() bool { return k.Proofs != record.Hash{} }

// ProofSystem names what the proofs that begin now can show; "none" without any.
func (s *State) ProofSystem() string { return s.rules.proofSystem() }

func (r *rules) proofSystem() string {
	if !r.cluster.Proofs.On() {
		return record.ProofNone
	}
	return cmp.Or(r.cluster.Proofs.System, record.ProofGroth16)
}

// provenThen refuses a question that would be answered without proofs under a key that guards
// proven answers: one malformed ciphertext could give the key away.
func (s *State) provenThen(q *record.Query) error {
	if k := s.currentKey(); k == nil || !k.Proven() || q.From >= s.d.ProofsFrom {
		return nil
	}
	return policy("P9", "window begins at %s, and heartbeats are proven from %s on: ask from then on (statnet ceremony run --since says how far back that is)", second(q.From), second(s.d.ProofsFrom))
}

// proofsOf names the keys for a question, or none: its whole window must be committed
// to, and the key that it is encrypted with be proven.
func (s *State) proofsOf(p *record.Query, k *Key) record.Hash {
	if !k.Proven() || p.From < s.d.ProofsFrom {
		return record.Hash{}
	}
	return s.Manifest()
}

// ProofSystem is what the ANSWERs must name.
func (q *Query) ProofSystem() string {
	if q.Proven() {
		return q.rules.proofSystem()
	}
	return record.ProofNone
}

// checkProof refuses a missing proof where there must be one, and a proof that nobody
// would check.
func checkProof(must bool, what, signer string, proof record.Hash, size, want uint64) error {
	has := proof != record.Hash{} || size != 0
	switch {
	case !must && has:
		return refuse(Unsupported, "%s by %s has a proof, and must have none", what, signer)
	case !must:
		return nil
	case proof == record.Hash{}:
		return refuse(Malformed, "%s by %s has no proof", what, signer)
	case size != want:
		return refuse(Malformed, "%s by %s: proof of %d bytes, want %d", what, signer, size, want)
	}
	return nil
}

// checkProofSystem wants one proof a part, of the question's proof system.
func (q *Query) checkProofSystem(signer string, a *record.Answer) error {
	if a.ProofSystem != q.ProofSystem() {
		return refuse(Unsupported, "ANSWER by %s: proof system %.32q, the question wants %q", signer, a.ProofSystem, q.ProofSystem())
	}
	seen := map[record.Hash]int{}
	for i, p := range a.Parts {
		size := uint64(record.ProofSize)
		if q.Course() {
			size = p.ProofSize // see checkChains
		}
		if err := checkProof(q.Proven(), "ANSWER", signer, p.Proof, p.ProofSize, size); err != nil {
			return err
		}
		if j, ok := seen[p.Proof]; ok && q.Proven() {
			return refuse(Malformed, "ANSWER by %s: parts %d and %d have one proof", signer, j, i)
		}
		seen[p.Proof] = i
	}
	return nil
}

func (s *State) checkOpened(signer string, q *Query, a *record.Answer) error {
	patients := a.AllPatients()
	if !slices.Equal(a.Opened, Opened(s.Places(q, slices.Compact(slices.Clone(patients))))) {
		return refuse(Malformed, "ANSWER by %s: opens other commitments than the newest ones of the time that the question takes of its patients, or there are none", signer)
	}
	return nil
}

// Bound is the part of a patient's chain that a span of time takes: the answer is the
// difference of the states under End and Start.
type Bound struct {
	Patient    record.Pseudonym
	Span       record.Span // Unix seconds
	Start, End Link        // the zero Link is genesis: no SAMPLE yet
}

// Places are those of an answer about these patients, in their order: one for each span that
// the question takes of a patient's time and in which something was committed to. There is none
// for whom an ANSWER must leave out. What a place opens are the newest commitments of epochs
// before its span and before its end that were accepted below QUERY's leaf: these stand once
// QUERY is logged, so gateway, verifiers and readers take the same ones whenever they look. Of a
// chain that began again only the newest part counts. A span with beatless epochs only is a place
// in a course, and in no sum: it would add a patient to the minimum cohort.
func (s *State) Places(q *Query, patients []record.Pseudonym) (out []Bound) {
	for _, p := range patients {
		for _, span := range q.Record.Spans(p) {
			if b := s.boundIn(span, q.Leaf, p); b.Start.Epoch != b.End.Epoch && (q.Course() || b.End.LastRecorded() > b.Start.Epoch) {
				out = append(out, b)
			}
		}
	}
	return out
}

// CellsOf divides a place by the cells of a profile: one's End is the next one's Start. Cells
// outside of its span are empty.
func (s *State) CellsOf(q *Query, place Bound) (out []Bound) {
	cells, _ := q.cells()
	for _, w := range cells {
		in := func(at int64) uint64 { return min(max(uint64(at), place.Span.From), place.Span.To) }
		out = append(out, s.boundIn(record.Span{From: in(w.From), To: in(w.To)}, q.Leaf, place.Patient))
	}
	return out
}

// Opened is key 11 of an ANSWER with these bounds, and what its proofs show.
func Opened(bounds []Bound) []record.Opened {
	out := make([]record.Opened, len(bounds))
	for i, b := range bounds {
		out[i] = record.Opened{Start: b.Start.Commitment, End: b.End.Commitment}
	}
	return out
}

// proofLimits refuses what no proof covers, and says how many patients a part
// may hold at most. stat's own bounds are as tight today; these are the
// circuits'.
func (s *rules) proofLimits(epochs uint64, histogram bool) (patients int, err error) {
	if !s.cluster.Proofs.On() {
		return MaxProofPatients, nil
	}
	if epochs > MaxProofEpochs {
		return 0, policy("P0", "window of %d epochs; a proof covers at most %d (455 days)", epochs, MaxProofEpochs)
	}
	if histogram {
		return min(MaxProofPatients, int(MaxPatientEpochs/max(epochs, 1))), nil
	}
	return MaxProofPatients, nil
}
