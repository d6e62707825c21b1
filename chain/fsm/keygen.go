package fsm

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"statnet/chain/record"
)

// KeygenTimeoutMS is the ledger time after which an unfinished key generation may be superseded by
// the next one.
const KeygenTimeoutMS = 120_000

// Status is the status of a key generation.
type Status uint8

// Statuses. A newer active generation replaces an older one for new queries only.
const (
	KeyRunning Status = iota + 1
	KeyActive
	KeyAborted
	KeyRetired // was active until one of its servers was replaced
)

// Entry is a digest with the index of the leaf that logged it.
type Entry struct {
	Leaf   uint64      `cbor:"Leaf"`
	Digest record.Hash `cbor:"Digest"`
}

// Key is the state of one run of the distributed key generation, and the use of the collective key
// that it produced.
type Key struct {
	Generation uint64      `cbor:"Generation"`
	StartedMS  uint64      `cbor:"StartedMS"` // ledger time of its first record
	Status     Status      `cbor:"Status"`
	Reason     string      `cbor:"Reason"` // if KeyAborted or KeyRetired; its wording is part of the state digest
	Proofs     record.Hash `cbor:"Proofs"` // manifest of the proving keys, or zero without proofs

	// Servers are the key's holders in roster order. Callers must not modify the slice. For a key
	// from before protocol version 6 it is nil until a server is replaced, and the holders are the
	// servers of cluster.yaml.
	Servers []record.Member `cbor:"Servers,omitempty"`

	Commits    map[string]Entry             `cbor:"Commits"`    // round 1, by server
	Nonces     map[string]Entry             `cbor:"Nonces"`     // round 2: the nonces r_i themselves, by server
	KeyCommits map[uint16]Entry             `cbor:"KeyCommits"` // round 3, by sub-key set
	Keys       map[uint16]Entry             `cbor:"Keys"`       // round 4: digests of key contributions, by sub-key set
	Confirms   map[uint16]map[string]uint64 `cbor:"Confirms"`   // round 5: leaf, by sub-key set and member
	KeyProofs  map[uint16]*KeyProof         `cbor:"KeyProofs"`  // round 4 with proofs, by sub-key set; empty without
	Leaves     []uint64                     `cbor:"Leaves"`     // its KEYGENs and the BATCHes that accepted the proofs, ascending
	ActiveLeaf uint64                       `cbor:"ActiveLeaf"` // the CONFIRM or BATCH that activated it; QUERY names it
	Reserved   uint64                       `cbor:"Reserved"`   // decryptions made or reserved, up to [MaxDecryptions]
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

// LatestKey returns a copy of the key generation that started last, whatever its status.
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

// NextKeyGeneration returns the number of the next key generation, and reports whether a server may
// start it now with a record of round 1: none is running, or the running one has timed out.
func (s *State) NextKeyGeneration() (uint64, bool) {
	k := s.d.Keygens[s.d.Latest]
	return s.d.Latest + 1, k == nil || k.Status != KeyRunning || s.d.LedgerMS >= k.StartedMS+KeygenTimeoutMS
}

// SubKeySets returns the sets of servers that share a sub-key, as masks (bit i-1
// is server i in roster order), in lexicographic order.
func (s *State) SubKeySets() []uint16 { return slices.Clone(s.settings.sets) }

// Verifiers returns the verifiers' paths in roster order.
func (s *State) Verifiers() []string { return slices.Clone(s.settings.verifiers) }

// validateKeygen validates one record of the distributed key generation. A round opens only when
// the previous one is complete, so no server can choose its contribution after seeing another's.
func (s *State) validateKeygen(index uint64, signer string, p *record.KeyGen) (effect, error) {
	if p.Set != 0 && !slices.Contains(s.settings.sets, p.Set) {
		return nil, refuse(Malformed, "KEYGEN by %s: %#x is not a sub-key set", signer, p.Set)
	}
	k := s.d.Keygens[p.Epoch]
	if k == nil {
		return s.validateKeygenStart(index, signer, p)
	}
	if p.Round == record.RoundKey {
		if err := checkProof(k.Proven(), "KEYGEN", signer, p.Proof, p.ProofSize, record.ProofSize); err != nil {
			return nil, err
		}
	}
	if k.Status != KeyRunning || p.Epoch != s.d.Latest {
		return nil, refuse(Late, "KEYGEN by %s: key generation %d is not running", signer, p.Epoch)
	}
	step, err := s.validateKeygenRound(index, signer, k, p)
	if err != nil {
		return nil, err
	}
	return func() bool {
		k.Leaves = append(k.Leaves, index)
		step()
		return true
	}, nil
}

func (s *State) validateKeygenStart(index uint64, signer string, p *record.KeyGen) (effect, error) {
	next, ok := s.NextKeyGeneration()
	skipsGeneration := p.Epoch > next && !s.replay
	switch {
	case !ok && !s.replay:
		return nil, refuse(WrongPhase, "KEYGEN by %s: key generation %d is still running", signer, s.d.Latest)
	case p.Epoch < next || skipsGeneration:
		return nil, refuse(Stale, "KEYGEN by %s: key generation %d, the next one is %d", signer, p.Epoch, next)
	case p.Round != record.RoundCommit:
		return nil, refuse(WrongPhase, "KEYGEN by %s: round %d of key generation %d, which has not begun", signer, p.Round, p.Epoch)
	}
	k := &Key{
		Generation: p.Epoch, StartedMS: s.d.LedgerMS, Status: KeyRunning, Proofs: s.Manifest(), Leaves: []uint64{index},
		Commits: map[string]Entry{signer: {index, p.Digest}}, Nonces: map[string]Entry{},
		KeyCommits: map[uint16]Entry{}, Keys: map[uint16]Entry{}, Confirms: map[uint16]map[string]uint64{}, KeyProofs: map[uint16]*KeyProof{},
	}
	if s.Has(ServerReplacement) {
		k.Servers = s.settings.serverMembers()
	}
	return func() bool {
		if old := s.d.Keygens[s.d.Latest]; old != nil && old.Status == KeyRunning {
			old.Status, old.Reason = KeyAborted, fmt.Sprintf("not finished within %d s", KeygenTimeoutMS/1000)
		}
		s.d.Keygens[p.Epoch], s.d.Latest = k, p.Epoch
		return true
	}, nil
}

// validateKeygenRound checks one record of a running key generation and returns its effect.
func (s *State) validateKeygenRound(index uint64, signer string, k *Key, p *record.KeyGen) (func(), error) {
	if p.Round == record.RoundConfirm || p.Round == record.RoundComplaint {
		return s.validateConfirmation(index, signer, k, p)
	}
	if err := s.checkRoundOpen(signer, k, p.Round); err != nil {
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
		return func() { k.KeyCommits[p.Set] = entry }, s.checkDealer(signer, p)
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
	}, s.checkDealer(signer, p)
}

// validateConfirmation validates a set member's confirmation of, or complaint about, its dealer's
// key share.
func (s *State) validateConfirmation(index uint64, signer string, k *Key, p *record.KeyGen) (func(), error) {
	if !slices.Contains(s.settings.members(p.Set), signer) {
		return nil, refuse(WrongRole, "KEYGEN by %s, which is not in set %#x", signer, p.Set)
	}
	if err := s.checkRoundOpen(signer, k, p.Round); err != nil {
		return nil, err
	}
	if p.Round == record.RoundComplaint {
		return func() {
			k.Status, k.Reason = KeyAborted, fmt.Sprintf("%s complains about set %#x (leaf %d)", signer, p.Set, index)
		}, nil
	}
	if p.Digest != k.Keys[p.Set].Digest {
		return nil, refuse(Malformed, "KEYGEN by %s: confirms a key that differs from leaf %d", signer, k.Keys[p.Set].Leaf)
	}
	return func() {
		if k.Confirms[p.Set] == nil {
			k.Confirms[p.Set] = map[string]uint64{}
		}
		k.Confirms[p.Set][signer] = index
		s.activateIfComplete(index, k)
	}, nil
}

// checkRoundOpen refuses a record while the previous round is incomplete.
func (s *State) checkRoundOpen(signer string, k *Key, round uint8) error {
	open := true
	switch round {
	case record.RoundNonce:
		open = len(k.Commits) == len(s.settings.servers)
	case record.RoundKeyCommit:
		open = len(k.Nonces) == len(s.settings.servers)
	case record.RoundKey, record.RoundComplaint: // members have their seeds after round 3
		open = len(k.KeyCommits) == len(s.settings.sets)
	case record.RoundConfirm:
		open = len(k.Keys) == len(s.settings.sets)
	}
	if !open {
		return refuse(WrongPhase, "KEYGEN by %s: round %d before the previous round is complete", signer, round)
	}
	return nil
}

func (s *State) checkDealer(signer string, p *record.KeyGen) error {
	if dealer := s.settings.members(p.Set)[0]; dealer != signer {
		return refuse(WrongRole, "KEYGEN by %s: the dealer of set %#x is %s", signer, p.Set, dealer)
	}
	return nil
}

// nonceCommitment returns H("statnet/v1/crs-commit"; params id, key generation, i, r_i).
func (s *State) nonceCommitment(generation uint64, server string, nonce record.Hash) record.Hash {
	i := uint64(slices.Index(s.settings.servers, server) + 1)
	return labelledHash("statnet/v1/crs-commit", s.settings.cluster.Params, be64(generation), be64(i), nonce[:])
}

// labelledHash returns the domain-separated hash H(label; x1, x2, ...). One length byte precedes
// the label and four precede each part, so the encoding is unambiguous.
func labelledHash(label string, parts ...[]byte) record.Hash {
	b := append([]byte{byte(len(label))}, label...)
	for _, p := range parts {
		b = binary.BigEndian.AppendUint32(b, uint32(len(p)))
		b = append(b, p...)
	}
	return sha256.Sum256(b)
}

func be64(v uint64) []byte { return binary.BigEndian.AppendUint64(nil, v) }
