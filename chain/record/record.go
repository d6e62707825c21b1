// Package record defines the ledger's records: signed envelopes around deterministic CBOR payloads,
// with one Go struct for each type.
//
//	payload struct ──CBOR──▶ payload ──sign──▶ leaf [1, type, payload, signer, kid, sig]
//	                                            │
//	           command = idempotency key ‖ leaf ─┴─▶ raft ─▶ state machine ─▶ Merkle log
//
// Every value has exactly one valid encoding (RFC 8949, section 4.2.1): input is rejected unless it
// re-encodes to the same bytes. Hashes and signatures cover the bytes as received.
//
// The package checks structure, limits and signatures. Package fsm checks everything that depends
// on the ledger: the signer's role and key, references to other leaves, and time.
package record

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// Type is the kind of a record; its number is on disk and signed.
type Type uint16

// The kinds of records, with the role that signs each.
const (
	TypeGenesis   Type = 0  // operator, leaf 0
	TypeRoster    Type = 1  // operator, with approvals
	TypePolicy    Type = 2  // operator, with approvals of the officers
	TypeQuery     Type = 3  // querier
	TypeAnswer    Type = 4  // gateway
	TypeVerdict   Type = 5  // verifier
	TypeAggregate Type = 6  // server
	TypeKeySwitch Type = 7  // server
	TypeResult    Type = 8  // server
	TypeClose     Type = 9  // any verifier
	TypeEvidence  Type = 10 // verifier
	TypeCut       Type = 11 // verifier
	TypeSample    Type = 12 // gateway
	TypeKeyGen    Type = 13 // server
	TypeAudit     Type = 14 // any
	TypeBatch     Type = 15 // any verifier, with approvals of a quorum
	TypeTally     Type = 16 // likewise
	TypeEnd       Type = 17 // likewise
)

// kinds holds for each type its name in documents and messages, and a constructor of its payload.
var kinds = [...]struct {
	name  string
	empty func() Payload
}{
	TypeGenesis:   {"GENESIS", func() Payload { return new(Genesis) }},
	TypeRoster:    {"ROSTER", func() Payload { return new(Roster) }},
	TypePolicy:    {"POLICY", func() Payload { return new(Policy) }},
	TypeQuery:     {"QUERY", func() Payload { return new(Query) }},
	TypeAnswer:    {"ANSWER", func() Payload { return new(Answer) }},
	TypeVerdict:   {"VERDICT", func() Payload { return new(Verdict) }},
	TypeAggregate: {"AGGREGATE", func() Payload { return new(Aggregate) }},
	TypeKeySwitch: {"KEYSWITCH", func() Payload { return new(KeySwitch) }},
	TypeResult:    {"RESULT", func() Payload { return new(Result) }},
	TypeClose:     {"CLOSE", func() Payload { return new(Close) }},
	TypeEvidence:  {"EVIDENCE", func() Payload { return new(Evidence) }},
	TypeCut:       {"CUT", func() Payload { return new(Cut) }},
	TypeSample:    {"SAMPLE", func() Payload { return new(Sample) }},
	TypeKeyGen:    {"KEYGEN", func() Payload { return new(KeyGen) }},
	TypeAudit:     {"AUDIT", func() Payload { return new(Audit) }},
	TypeBatch:     {"BATCH", func() Payload { return new(Batch) }},
	TypeTally:     {"TALLY", func() Payload { return new(Tally) }},
	TypeEnd:       {"END", func() Payload { return new(End) }},
}

// String returns the name, for example "QUERY".
func (t Type) String() string {
	if int(t) < len(kinds) {
		return kinds[t].name
	}
	return fmt.Sprintf("type %d", uint16(t))
}

// Limits of a record. They are checked before anything is allocated for it.
const (
	MaxLeaf       = 64 << 10 // bytes of a leaf
	MaxParams     = 1 << 10  // bytes of a QUERY's statistic parameters
	MaxDocument   = 48 << 10 // bytes of a POLICY document
	MaxParts      = 50       // parts of an ANSWER
	MaxSamples    = 200      // patients of a SAMPLE
	MaxCommitment = 160      // bytes of one SAMPLE commitment
	MaxText       = 80       // bytes of a verdict's text
	maxPairs      = 32       // keys of a map
	maxElements   = 4096     // elements of an array
	maxNesting    = 6        // levels of maps and arrays
)

// Errors that callers distinguish with [errors.Is].
var (
	// ErrMalformed reports bytes that are not the canonical encoding of a record.
	ErrMalformed = errors.New("malformed record")
	// ErrTooLarge reports a record over MaxLeaf bytes.
	ErrTooLarge = errors.New("record too large")
	// ErrBadSignature reports a signature that does not verify, or a key id
	// that does not belong to the key.
	ErrBadSignature = errors.New("bad signature")
)

func malformed(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrMalformed, fmt.Sprintf(format, args...))
}

// Payload is the body of a record: *Genesis, *Roster, *Policy, *Query, *Answer,
// *Verdict, *Aggregate, *KeySwitch, *Result, *Close, *Evidence, *Cut, *Sample,
// *KeyGen, *Audit, *Batch, *Tally or *End, and nothing else.
type Payload interface {
	// Type is the kind of the record.
	Type() Type
	// check refuses values outside the stated limits.
	check() error
	// seq returns the last input of the idempotency key. It distinguishes the records of one type
	// that a signer may make about one query.
	seq(payload []byte) uint64
	// query returns the id of the query to which the record belongs, or zero.
	query(payload []byte) [32]byte
}

// Roles that may stand in a node path.
const (
	RoleGateway  = "gateway"
	RoleServer   = "server"
	RoleVerifier = "verifier"
	RoleQuerier  = "querier"
	RoleOperator = "operator"
)

var idPattern = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,62}$`)

// SplitPath splits a node path such as "gateway/gw-2" into role and id.
func SplitPath(path string) (role, id string, err error) {
	role, id, ok := strings.Cut(path, "/")
	if !ok || !idPattern.MatchString(id) {
		return "", "", malformed("node path %.80q is not role/id", path)
	}
	switch role {
	case RoleGateway, RoleServer, RoleVerifier, RoleQuerier, RoleOperator:
		return role, id, nil
	}
	return "", "", malformed("node path %.80q has no known role", path)
}
