package fsm

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"statnet/chain/record"
)

// KeygenTimeoutMS is the ledger time after which a key generation that is still
// being generated may be superseded by the next one.
const KeygenTimeoutMS = 120_000

// Status of a key generation.
type Status uint8

// Statuses. A newer active generation replaces an older one for new queries only.
const (
	KeyRunning Status = iota + 1
	KeyActive
	KeyAborted
	KeyRetired // was active until one of its servers was replaced
)

// Entry is a digest and the leaf that says it.
type Entry struct {
	Leaf   uint64      `cbor:"Leaf"`
	Digest record.Hash `cbor:"Digest"`
}

// Key is the generation of one collective key and its use.
type Key struct {
	Generation uint64      `cbor:"Generation"`
	StartedMS  uint64      `cbor:"StartedMS"` // ledger time of its first record
	Status     Status      `cbor:"Status"`
	Reason     string      `cbor:"Reason"` // if KeyAborted or KeyRetired
	Proofs     record.Hash `cbor:"Proofs"` // manifest of the keys of its proofs; the zero hash: it has none

	// Servers are the key's holders in roster order; shared, do not change. They are absent from a
	// key that began before rules 6 until a server is replaced: they are those of cluster.yaml.
	Servers []record.Member `cbor:"Servers,omitempty"`

	Commits    map[string]Entry             `cbor:"Commits"`    // round 1, by server
	Nonces     map[string]Entry             `cbor:"Nonces"`     // round 2: the nonces r_i themselves, by server
	KeyCommits map[uint16]Entry             `cbor:"KeyCommits"` // round 3, by sub-key set
	Keys       map[uint16]Entry             `cbor:"Keys"`       // round 4: digests of key contributions, by sub-key set
	Confirms   map[uint16]map[string]uint64 `cbor:"Confirms"`   // round 5: leaf, by sub-key set and member
	KeyProofs  map[uint16]*KeyProof         `cbor:"KeyProofs"`  // round 4 with proofs, by sub-key set; empty without
	Leaves     []uint64                     `cbor:"Leaves"`     // all of them, and the BATCHes that accepted the proofs, ascending
	ActiveLeaf uint64                       `cbor:"ActiveLeaf"` // the last CONFIRM or BATCH that it took; QUERY names it
	Reserved   uint64                       `cbor:"Reserved"`   // openings made or promised, of MaxOpenings
}

func (k *Key) clone() *Key {
	c := *k
	c.Commits, c.Nonces = maps.Clone(k.Commits), maps.Clone(k.Nonces)
	c.KeyCommits, c.Keys = maps.Clone(k.KeyCommits), maps.Clone(k.Keys)
	c.Confirms = make(map[uint16]map[string]uint64, len(k.Confirms))
	for set, m := range k.Confirms {
		c.Confirms[set] = maps.Clone(m)
	}
	c.KeyProofs = make(map[uint16]*KeyProof, len(k.KeyProofs))
	for set, p := range k.KeyProofs {
		share := *p
		c.KeyProofs[set] = &share
	}
	c.Leaves = slices.Clone(k.Leaves)
	return &c
}

// Key returns a copy of a key generation.
func (s *State) Key(generation uint64) (*Key, bool) {
	k, ok := s.d.Keygens[generation]
	if !ok {
		return nil, false
	}
	return k.clone(), true
}

// LatestKey returns a copy of the newest key generation begun, active or not.
func (s *State) LatestKey() (*Key, bool) { return s.Key(s.d.Latest) }

// CurrentKey returns a copy of the newest active key generation: the one that a
// QUERY must name.
func (s *State) CurrentKey() (*Key, bool) {
	k := s.currentKey()
	if k == nil {
		return nil, false
	}
	return k.clone(), true
}

func (s *State) currentKey() *Key {
	for g := s.d.Latest; g > 0; g-- {
		if k := s.d.Keygens[g]; k != nil && k.Status == KeyActive {
			return k
		}
	}
	return nil
}

// NextKeyGeneration is the number of the next key generation, and whether a server may
// begin it now with a round 1 record: none is running, or the running one is out of
// time.
func (s *State) NextKeyGeneration() (uint64, bool) {
	k := s.d.Keygens[s.d.Latest]
	return s.d.Latest + 1, k == nil || k.Status != KeyRunning || s.d.LedgerMS >= k.StartedMS+KeygenTimeoutMS
}

// SubKeySets lists the sets of servers that share a sub-key, as masks (bit i-1
// is server i in roster order), in lexicographic order.
func (s *State) SubKeySets() []uint16 { return slices.Clone(s.rules.sets) }

// Verifiers lists verifier paths in roster order.
func (s *State) Verifiers() []string { return slices.Clone(s.rules.verifiers) }

// keygen logs one record of a key generation. A round opens only when all records of
// the one before are in, so nobody can choose its part after seeing another's.
func (s *State) keygen(index uint64, signer string, p *record.KeyGen) (apply, error) {
	if p.Set != 0 && !slices.Contains(s.rules.sets, p.Set) {
		return nil, refuse(Malformed, "KEYGEN by %s: %#x is not a sub-key set", signer, p.Set)
	}
	k := s.d.Keygens[p.Epoch]
	if k == nil {
		return s.beginKeygen(index, signer, p)
	}
	if p.Round == record.RoundKey {
		if err := checkProof(k.Proven(), "KEYGEN", signer, p.Proof, p.ProofSize, record.ProofSize); err != nil {
			return nil, err
		}
	}
	if k.Status != KeyRunning || p.Epoch != s.d.Latest {
		return nil, refuse(Late, "KEYGEN by %s: key generation %d is not running", signer, p.Epoch)
	}
	step, err := s.keygenStep(index, signer, k, p)
	if err != nil {
		return nil, err
	}
	return func() bool {
		k.Leaves = append(k.Leaves, index)
		step()
		return true
	}, nil
}

func (s *State) beginKeygen(index uint64, signer string, p *record.KeyGen) (apply, error) {
	next, ok := s.NextKeyGeneration()
	switch {
	case !ok && !s.replay:
		return nil, refuse(WrongPhase, "KEYGEN by %s: key generation %d is still running", signer, s.d.Latest)
	case p.Epoch < next || p.Epoch > next && !s.replay:
		return nil, refuse(Stale, "KEYGEN by %s: key generation %d, the next one is %d", signer, p.Epoch, next)
	case p.Round != record.RoundCommit:
		return nil, refuse(WrongPhase, "KEYGEN by %s: round %d of key generation %d, which has not begun", signer, p.Round, p.Epoch)
	}
	k := &Key{
		Generation: p.Epoch, StartedMS: s.d.LedgerMS, Status: KeyRunning, Proofs: s.Manifest(), Leaves: []uint64{index},
		Commits: map[string]Entry{signer: {index, p.Digest}}, Nonces: map[string]Entry{},
		KeyCommits: map[uint16]Entry{}, Keys: map[uint16]Entry{}, Confirms: map[uint16]map[string]uint64{}, KeyProofs: map[uint16]*KeyProof{},
	}
	if s.d.Rules >= PresenceRules {
		k.Servers = s.rules.serverMembers()
	}
	return func() bool {
		if old := s.d.Keygens[s.d.Latest]; old != nil && old.Status == KeyRunning {
			old.Status, old.Reason = KeyAborted, fmt.Sprintf("not finished within %d s", KeygenTimeoutMS/1000)
		}
		s.d.Keygens[p.Epoch], s.d.Latest = k, p.Epoch
		return true
	}, nil
}

// keygenStep checks one record of a running key generation and returns its effect.
func (s *State) keygenStep(index uint64, signer string, k *Key, p *record.KeyGen) (func(), error) {
	if p.Round == record.RoundConfirm || p.Round == record.RoundComplaint {
		return s.memberStep(index, signer, k, p)
	}
	if err := s.roundOpen(signer, k, p.Round); err != nil {
		return nil, err
	}
	entry := Entry{Leaf: index, Digest: p.Digest}
	switch p.Round {
	case record.RoundCommit:
		return func() { k.Commits[signer] = entry }, nil
	case record.RoundNonce:
		if s.nonceCommitment(k.Generation, signer, p.Digest) != k.Commits[signer].Digest {
			return nil, refuse(Malformed, "KEYGEN by %s: nonce does not open the commitment of leaf %d", signer, k.Commits[signer].Leaf)
		}
		return func() { k.Nonces[signer] = entry }, nil
	case record.RoundKeyCommit:
		return func() { k.KeyCommits[p.Set] = entry }, s.dealerOnly(signer, p)
	}
	for set, other := range k.Keys {
		if other.Digest == p.Digest {
			return nil, refuse(Malformed, "KEYGEN by %s: key of set %#x again", signer, set)
		}
	}
	return func() {
		k.Keys[p.Set] = entry
		if k.Proven() {
			k.KeyProofs[p.Set] = &KeyProof{Leaf: index, Proof: p.Proof}
		}
	}, s.dealerOnly(signer, p)
}

// memberStep is keygenStep for what a member of a set says about its dealer's key.
func (s *State) memberStep(index uint64, signer string, k *Key, p *record.KeyGen) (func(), error) {
	if !slices.Contains(s.rules.members(p.Set), signer) {
		return nil, refuse(WrongRole, "KEYGEN by %s, which is not in set %#x", signer, p.Set)
	}
	if err := s.roundOpen(signer, k, p.Round); err != nil {
		return nil, err
	}
	if p.Round == record.RoundComplaint {
		return func() {
			k.Status, k.Reason = KeyAborted, fmt.Sprintf("%s complains about set %#x (leaf %d)", signer, p.Set, index)
		}, nil
	}
	if p.Digest != k.Keys[p.Set].Digest {
		return nil, refuse(Malformed, "KEYGEN by %s: confirms another key than leaf %d", signer, k.Keys[p.Set].Leaf)
	}
	return func() {
		if k.Confirms[p.Set] == nil {
			k.Confirms[p.Set] = map[string]uint64{}
		}
		k.Confirms[p.Set][signer] = index
		s.activate(index, k)
	}, nil
}

// roundOpen refuses a record while one of the round before is missing.
func (s *State) roundOpen(signer string, k *Key, round uint8) error {
	open := true
	switch round {
	case record.RoundNonce:
		open = len(k.Commits) == len(s.rules.servers)
	case record.RoundKeyCommit:
		open = len(k.Nonces) == len(s.rules.servers)
	case record.RoundKey, record.RoundComplaint: // members have their seeds after round 3
		open = len(k.KeyCommits) == len(s.rules.sets)
	case record.RoundConfirm:
		open = len(k.Keys) == len(s.rules.sets)
	}
	if !open {
		return refuse(WrongPhase, "KEYGEN by %s: round %d before all of the round before", signer, round)
	}
	return nil
}

func (s *State) dealerOnly(signer string, p *record.KeyGen) error {
	if dealer := s.rules.members(p.Set)[0]; dealer != signer {
		return refuse(WrongRole, "KEYGEN by %s: the dealer of set %#x is %s", signer, p.Set, dealer)
	}
	return nil
}

// nonceCommitment is H("statnet/v1/crs-commit"; params id, key generation, i, r_i).
func (s *State) nonceCommitment(generation uint64, server string, nonce record.Hash) record.Hash {
	i := uint64(slices.Index(s.rules.servers, server) + 1)
	return labelled("statnet/v1/crs-commit", s.rules.cluster.Params, be64(generation), be64(i), nonce[:])
}

// labelled is H(label; x1, x2, ...): one length byte before the label, four
// before each part, so that no two lists of parts have the same bytes.
func labelled(label string, parts ...[]byte) record.Hash {
	b := append([]byte{byte(len(label))}, label...)
	for _, p := range parts {
		b = binary.BigEndian.AppendUint32(b, uint32(len(p)))
		b = append(b, p...)
	}
	return sha256.Sum256(b)
}

func be64(v uint64) []byte { return binary.BigEndian.AppendUint64(nil, v) }
