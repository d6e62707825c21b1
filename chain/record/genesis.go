package record

import (
	"slices"
	"strings"
)

// FaultMode is the fault model that the verifiers' quorum satisfies.
type FaultMode uint8

// Fault modes of GENESIS.
const (
	ModeByzantine FaultMode = 0 // safe and live with f Byzantine verifiers
	ModeNotLive   FaultMode = 1 // safe, but one unresponsive verifier stops queries
	ModeCrashOnly FaultMode = 2 // tolerates crashes, but no Byzantine verifier
)

// Genesis is leaf 0. It fixes the verifiers, the other members and the configuration. Every other
// signature is bound to it through the origin.
type Genesis struct {
	Name      string            `cbor:"1,keyasint"` // cluster name, for example "ward.example"
	N         uint64            `cbor:"2,keyasint"` // number of verifiers
	F         uint64            `cbor:"3,keyasint"` // number of verifiers that may be Byzantine
	Q         uint64            `cbor:"4,keyasint"` // quorum
	Mode      FaultMode         `cbor:"5,keyasint"`
	Verifiers []GenesisVerifier `cbor:"6,keyasint"`
	Members   []Member          `cbor:"7,keyasint"`  // servers, gateways, queriers, operators
	Roots     [][32]byte        `cbor:"8,keyasint"`  // SHA-256 of each root certificate (DER)
	Cluster   [32]byte          `cbor:"9,keyasint"`  // SHA-256 of cluster.yaml
	FSM       uint64            `cbor:"10,keyasint"` // first ledger protocol version
	Operators KeySet            `cbor:"11,keyasint"`
	Officers  KeySet            `cbor:"12,keyasint"` // data protection officers
	Params    [32]byte          `cbor:"13,keyasint"` // parameter-set id of the encryption
	Previous  *Predecessor      `cbor:"14,keyasint,omitempty"`
	UnixMS    uint64            `cbor:"15,keyasint"` // creation, Unix milliseconds; start of ledger time
}

// GenesisVerifier is one verifier of GENESIS.
type GenesisVerifier struct {
	_         struct{} `cbor:",toarray"`
	ID        string   // "v1"
	CosignKey [32]byte // Ed25519, signs checkpoints and nothing else
	RecordKey [32]byte // Ed25519, signs records
	Address   string   // gRPC host:port
	Raft      string   // raft host:port
	Instance  [16]byte // of its data directory; a wiped node has another
}

// Member is a node and its record key.
type Member struct {
	_    struct{} `cbor:",toarray"`
	Path string   // "gateway/gw-2"
	Key  [32]byte // Ed25519 public key
}

// KeySet is a set of keys of which K must sign.
type KeySet struct {
	_    struct{} `cbor:",toarray"`
	K    uint64
	Keys [][32]byte
}

// Predecessor names the ledger that this one continues.
type Predecessor struct {
	_      struct{} `cbor:",toarray"`
	Origin string
	Note   []byte // its last q-cosigned checkpoint
}

// Type implements Payload.
func (*Genesis) Type() Type                  { return TypeGenesis }
func (*Genesis) seq([]byte) uint64           { return 0 }
func (*Genesis) query([]byte) (id [32]byte)  { return id }
func (*Roster) Type() Type                   { return TypeRoster }
func (r *Roster) seq([]byte) uint64          { return r.Body.Seq }
func (*Roster) query([]byte) (id [32]byte)   { return id }
func (*Policy) Type() Type                   { return TypePolicy }
func (p *Policy) seq([]byte) uint64          { return p.Body.Seq }
func (*Policy) query([]byte) (id [32]byte)   { return id }
func (*Evidence) Type() Type                 { return TypeEvidence }
func (*Evidence) query([]byte) (id [32]byte) { return id }
func (*Audit) Type() Type                    { return TypeAudit }
func (a *Audit) seq([]byte) uint64           { return a.Day }
func (*Audit) query([]byte) (id [32]byte)    { return id }

func (g *Genesis) check() error {
	switch {
	case g.Name == "" || len(g.Name) > 253:
		return malformed("GENESIS: name of %d bytes", len(g.Name))
	case g.N == 0 || g.N != uint64(len(g.Verifiers)):
		return malformed("GENESIS: n = %d, but %d verifiers", g.N, len(g.Verifiers))
	case g.Q == 0 || g.Q > g.N || g.F >= g.N:
		return malformed("GENESIS: n = %d, f = %d, q = %d", g.N, g.F, g.Q)
	case g.Mode > ModeCrashOnly:
		return malformed("GENESIS: unknown mode %d", g.Mode)
	case g.UnixMS > 1<<53:
		return malformed("GENESIS: time %d", g.UnixMS)
	}
	return checkPaths(g.Members, g.Verifiers)
}

// checkPaths validates the paths of the nodes that a GENESIS or ROSTER adds.
func checkPaths(members []Member, verifiers []GenesisVerifier) error {
	for _, m := range members {
		if _, _, err := SplitPath(m.Path); err != nil {
			return err
		}
	}
	for _, v := range verifiers {
		if _, _, err := SplitPath(RoleVerifier + "/" + v.ID); err != nil {
			return err
		}
	}
	return nil
}

// Roster changes the members, the protocol version or the proving keys.
type Roster struct {
	Body      RosterBody `cbor:"1,keyasint"`
	Approvals []Approval `cbor:"2,keyasint"`
}

// Kinds of a ROSTER.
const (
	RosterVerifiers = 0 // replaces the list of verifiers
	RosterMembers   = 1 // adds and removes gateways, queriers, operators and (since version 7) officers, moves servers
	RosterProtocol  = 2 // upgrades the ledger protocol version
	RosterProofs    = 3 // sets the proving and verifying keys
	RosterServer    = 4 // replaces one server, since version 6
)

// RosterBody is the part of a ROSTER that approvers sign. Its Kind determines which fields are set.
// The encoding of kind 2 must never change, because a build has to recognise an upgrade to a
// protocol version that it does not support.
type RosterBody struct {
	Seq       uint64            `cbor:"1,keyasint"`
	Kind      uint8             `cbor:"2,keyasint"`
	Verifiers []GenesisVerifier `cbor:"3,keyasint,omitempty"`
	F         *uint64           `cbor:"4,keyasint,omitempty"`
	Q         *uint64           `cbor:"5,keyasint,omitempty"`
	Effective *uint64           `cbor:"6,keyasint,omitempty"` // ledger size from which it counts
	Added     []Member          `cbor:"7,keyasint,omitempty"`
	Removed   []string          `cbor:"8,keyasint,omitempty"`
	Reason    string            `cbor:"9,keyasint,omitempty"`
	Force     bool              `cbor:"10,keyasint,omitempty"` // aborts open queries
	Rules     uint64            `cbor:"11,keyasint,omitempty"` // kind 2: the new protocol version; ledger show prints this name
	Moved     []Moved           `cbor:"12,keyasint,omitempty"` // kind 1, since version 2
	Manifest  []byte            `cbor:"13,keyasint,omitempty"` // kind 3, since version 2: SHA-256 of the keys' manifest.json
	From      uint64            `cbor:"14,keyasint,omitempty"` // kind 3: Unix seconds; earlier windows have no proofs
	System    string            `cbor:"15,keyasint,omitempty"` // kind 3, since version 3: proof system of the keys; absent: ProofGroth16
	Size      uint64            `cbor:"16,keyasint,omitempty"` // kind 2, to version 5: size from which the ledger continues
	Root      []byte            `cbor:"17,keyasint,omitempty"` // Merkle root at Size
	Replace   *Replacement      `cbor:"18,keyasint,omitempty"` // kind 4
}

// Replacement names a server that leaves permanently and the new server that takes its position.
type Replacement struct {
	_       struct{} `cbor:",toarray"`
	Old     string   // "server/s3"
	New     string   // "server/s4"
	Key     [32]byte // Ed25519 record key of New
	Address string   // host:port of New
}

func (r *Replacement) check() error {
	for _, path := range []string{r.Old, r.New} {
		role, _, err := SplitPath(path)
		if err != nil {
			return err
		}
		if role != RoleServer {
			return malformed("ROSTER: %s is not a server", path)
		}
	}
	if len(r.Address) > maxAddress {
		return malformed("ROSTER: address of %d bytes, limit %d", len(r.Address), maxAddress)
	}
	return nil
}

// Moved gives a server a new address.
type Moved struct {
	_       struct{} `cbor:",toarray"`
	Path    string   // "server/s1"
	Address string   // host:port
}

func (r *Roster) check() error {
	b := &r.Body
	switch {
	case b.Kind > RosterServer:
		return malformed("ROSTER: unknown kind %d", b.Kind)
	case (b.Kind == RosterServer) != (b.Replace != nil):
		return malformed("ROSTER: kind %d, but kind %d and no other names a server's replacement", b.Kind, RosterServer)
	case (b.Kind == RosterProtocol) != (b.Rules != 0):
		return malformed("ROSTER: kind %d with protocol version %d", b.Kind, b.Rules)
	}
	if err := b.checkProofKeys(); err != nil {
		return err
	}
	switch {
	case b.Size == 0 && b.Root != nil:
		return malformed("ROSTER: a root without a size")
	case b.Size != 0 && len(b.Root) != len(Hash{}):
		return malformed("ROSTER: root of %d bytes, want 32", len(b.Root))
	case b.Size != 0 && b.Kind != RosterProtocol:
		return malformed("ROSTER: kind %d with a size, which only an upgrade has", b.Kind)
	case b.Seq == 0:
		return malformed("ROSTER: seq 0")
	case len(b.Reason) > MaxReason:
		return malformed("ROSTER: reason of %d bytes, limit %d", len(b.Reason), MaxReason)
	case b.Effective != nil && *b.Effective > 1<<62:
		return malformed("ROSTER: effective size %d", *b.Effective)
	}
	if b.Replace != nil {
		if err := b.Replace.check(); err != nil {
			return err
		}
	}
	for _, m := range b.Moved {
		if _, _, err := SplitPath(m.Path); err != nil {
			return err
		}
		if len(m.Address) > maxAddress {
			return malformed("ROSTER: address of %d bytes, limit %d", len(m.Address), maxAddress)
		}
	}
	for _, m := range b.Added {
		if _, _, err := SplitMemberPath(m.Path); err != nil {
			return err
		}
	}
	return checkPaths(nil, b.Verifiers)
}

// checkProofKeys checks the fields that only a ROSTER of kind 3 has.
func (b *RosterBody) checkProofKeys() error {
	if b.Kind != RosterProofs {
		if b.Manifest != nil || b.From != 0 || b.System != "" {
			return malformed("ROSTER: kind %d with proving keys", b.Kind)
		}
		return nil
	}
	switch {
	case len(b.Manifest) != len(Hash{}):
		return malformed("ROSTER: manifest of %d bytes, want 32", len(b.Manifest))
	case Hash(b.Manifest) == Hash{}:
		return malformed("ROSTER: manifest of zeros")
	case b.From%WindowGrain != 0:
		return malformed("ROSTER: proofs from %d s, which is no multiple of %d s", b.From, WindowGrain)
	case b.From > maxSeconds:
		return malformed("ROSTER: proofs from %d s, limit %d", b.From, uint64(maxSeconds))
	case !slices.Contains([]string{"", ProofRhythm, ProofAllIntervals}, b.System):
		return malformed("ROSTER: proof system %.32q", b.System)
	}
	return nil
}

// RoleOfficer is the role in the path of a data protection officer, who approves records but is no node.
const RoleOfficer = "officer"

// SplitMemberPath is like [SplitPath], but also accepts the path of an officer.
func SplitMemberPath(path string) (role, id string, err error) {
	if id, ok := strings.CutPrefix(path, RoleOfficer+"/"); ok && idPattern.MatchString(id) {
		return RoleOfficer, id, nil
	}
	return SplitPath(path)
}

// maxAddress bounds host:port, bytes: a name in DNS has at most 253.
const maxAddress = 260

// MaxReason bounds a ROSTER's reason, bytes.
const MaxReason = 500

// Policy replaces the policy document.
type Policy struct {
	Body      PolicyBody `cbor:"1,keyasint"`
	Approvals []Approval `cbor:"2,keyasint"`
}

// PolicyBody is the part of a POLICY that data protection officers sign.
type PolicyBody struct {
	Seq      uint64 `cbor:"1,keyasint"`
	Document []byte `cbor:"2,keyasint"`           // <= MaxDocument bytes
	From     uint64 `cbor:"3,keyasint"`           // Unix seconds
	To       uint64 `cbor:"4,keyasint,omitempty"` // Unix seconds; absent = open end
}

func (p *Policy) check() error {
	if len(p.Body.Document) > MaxDocument {
		return malformed("POLICY: document of %d bytes, limit %d", len(p.Body.Document), MaxDocument)
	}
	if p.Body.Seq == 0 || p.Body.From > maxSeconds || p.Body.To > maxSeconds {
		return malformed("POLICY: seq %d, from %d, to %d", p.Body.Seq, p.Body.From, p.Body.To)
	}
	return nil
}

// maxSeconds is the last Unix second that a record may name: the year 10889.
const maxSeconds = 1 << 48 / 1000

// Evidence is publicly verifiable proof of a node's misbehaviour.
type Evidence struct {
	Kind    uint8  `cbor:"1,keyasint"`
	Accused string `cbor:"2,keyasint"`
	First   []byte `cbor:"3,keyasint"`
	Second  []byte `cbor:"4,keyasint"`
	Extra   []byte `cbor:"5,keyasint,omitempty"`
}

// Kinds of EVIDENCE. The first three prove equivocation by their bytes alone. The last two need the
// blobs that the accused record names.
const (
	EvidenceTwoRoots     = 1 // two notes by one key over one size with two roots
	EvidenceInconsistent = 2 // two notes by one key, of which the larger does not extend the smaller; Extra is a ForkProof
	EvidenceTwoRecords   = 3 // two records with one idempotency key
	EvidenceVerdict      = 4 // a VERDICT (First) against a check of its blobs; Second says which check
	EvidenceSum          = 5 // an AGGREGATE (First) against re-addition; Second holds the recomputed sum
)

// ForkProof is [Evidence.Extra] in kind 2. It proves that the larger note's ledger has a different
// root at the size of the smaller note.
type ForkProof struct {
	_     struct{} `cbor:",toarray"`
	Root  Hash
	Proof []Hash // consistency, from Root to the larger note's root
}

func (e *Evidence) seq(payload []byte) uint64 { return digestPrefix(payload) }

func (e *Evidence) check() error {
	if e.Kind < 1 || e.Kind > 5 {
		return malformed("EVIDENCE: unknown kind %d", e.Kind)
	}
	_, _, err := SplitPath(e.Accused)
	return err
}

// Audit records that a node published its decisions of a day.
type Audit struct {
	Day    uint64   `cbor:"1,keyasint"` // Unix seconds / 86400
	Digest [32]byte `cbor:"2,keyasint"`
}

func (*Audit) check() error { return nil }
