package record

import (
	"bytes"
	"slices"
)

// Tally accepts the answers to a question and their sum, which may be opened from here on.
// Since rules 5.
type Tally struct {
	Body      TallyBody  `cbor:"1,keyasint"`
	Approvals []Approval `cbor:"2,keyasint"` // of at least q verifiers, sorted by path
}

// TallyBody is what verifiers approve.
type TallyBody struct {
	QueryID  Hash     `cbor:"0,keyasint"`
	Attempt  uint8    `cbor:"1,keyasint"`           // AttemptTotal, or AttemptReissue: the same sum, other servers
	Newest   uint64   `cbor:"2,keyasint"`           // leaf of the newest TALLY of any question, or 0
	List     Hash     `cbor:"3,keyasint"`           // SHA-256 of EncodeReplies
	Patients []byte   `cbor:"4,keyasint"`           // bit i%8 of byte i/8: patient i of the question, in order, is in the sum
	Cells    []uint64 `cbor:"5,keyasint,omitempty"` // of a profile: patients with heartbeats in each cell
	Gateways uint64   `cbor:"6,keyasint"`           // in the sum
	C0       Hash     `cbor:"7,keyasint"`           // SHA-256(Poly(K) c0)
	C1       Hash     `cbor:"8,keyasint"`           // SHA-256(Poly(4096) c1)
	Servers  []byte   `cbor:"9,keyasint"`           // that open, ascending indexes from 1 in roster order
}

// Type implements Payload.
func (*Tally) Type() Type { return TypeTally }

// Another list, or other approvals, are another statement: the ledger takes one.
func (*Tally) seq(payload []byte) uint64 { return firstUint64(payload) }
func (t *Tally) query([]byte) Hash       { return t.Body.QueryID }

func (t *Tally) check() error {
	b := &t.Body
	switch {
	case b.QueryID == Hash{}:
		return malformed("TALLY: no query id")
	case b.Attempt != AttemptTotal && b.Attempt != AttemptReissue:
		return malformed("TALLY: attempt %d", b.Attempt)
	case len(b.Cells) > MaxCells:
		return malformed("TALLY: %d cells, at most %d", len(b.Cells), MaxCells)
	case b.Gateways == 0 || len(b.Patients) == 0:
		return malformed("TALLY: of %d gateways and no patients", b.Gateways)
	}
	return checkServers("TALLY", b.Servers)
}

// Same reports whether two bodies have the same encoding.
func (b TallyBody) Same(o TallyBody) bool {
	x, errX := EncodeStrict(b)
	y, errY := EncodeStrict(o)
	return errX == nil && errY == nil && bytes.Equal(x, y)
}

// checkServers wants at least one server, each once, in order.
func checkServers(what string, servers []byte) error {
	if len(servers) == 0 {
		return malformed("%s: no servers", what)
	}
	for i, s := range servers {
		if s == 0 || i > 0 && s <= servers[i-1] {
			return malformed("%s: servers not ascending from 1", what)
		}
	}
	return nil
}

// Chosen packs those of all patients, in their order, who are in some; both are sorted.
func Chosen(all, some []Pseudonym) []byte {
	bits := make([]byte, (len(all)+7)/8)
	for i, p := range all {
		if _, ok := slices.BinarySearchFunc(some, p, comparePseudonyms); ok {
			bits[i/8] |= 1 << (i % 8)
		}
	}
	return bits
}

// Choose is the inverse of Chosen; ok is false for bits beyond the last patient.
func Choose(all []Pseudonym, bits []byte) (some []Pseudonym, ok bool) {
	if len(bits) != (len(all)+7)/8 || len(all)%8 != 0 && bits[len(bits)-1]>>(len(all)%8) != 0 {
		return nil, false
	}
	for i, p := range all {
		if bits[i/8]>>(i%8)&1 != 0 {
			some = append(some, p)
		}
	}
	return some, true
}

func comparePseudonyms(a, b Pseudonym) int { return bytes.Compare(a[:], b[:]) }

// End ends a question. Since rules 5.
type End struct {
	Body      EndBody    `cbor:"1,keyasint"`
	Approvals []Approval `cbor:"2,keyasint"` // of at least q verifiers, sorted by path
}

// EndBody is what verifiers approve.
type EndBody struct {
	QueryID Hash       `cbor:"0,keyasint"`
	Outcome Outcome    `cbor:"1,keyasint"`
	List    Hash       `cbor:"2,keyasint,omitzero"`  // SHA-256 of EncodeReplies, if there is no TALLY
	Near    Hash       `cbor:"3,keyasint,omitzero"`  // OutcomeTooClose: an earlier question, if it is one's fault
	Shares  []EndShare `cbor:"4,keyasint,omitempty"` // of an opened sum, in the order of TALLY's servers; OutcomeShareInvalid: the wrong ones. None of a course
	Tally   uint64     `cbor:"5,keyasint,omitempty"` // leaf of the question's newest TALLY, or 0
}

// EndShare is a server's part of an opening.
type EndShare struct {
	_      struct{} `cbor:",toarray"`
	Server byte     // index from 1, in roster order
	Share  Hash     // digest of the share
	Proof  Hash     // of its proof; zero without proofs
}

// Type implements Payload.
func (*End) Type() Type                { return TypeEnd }
func (*End) seq(payload []byte) uint64 { return firstUint64(payload) }
func (e *End) query([]byte) Hash       { return e.Body.QueryID }

func (e *End) check() error {
	b := &e.Body
	sealed := b.Outcome.Opened() && b.Tally == 0 && b.List != Hash{} // the answers themselves are for the querier
	named := b.Outcome.Opened() && !sealed || b.Outcome == OutcomeShareInvalid
	switch {
	case b.QueryID == Hash{} || b.Outcome > OutcomeCellTooSmall:
		return malformed("END: no query id, or unknown outcome %d", b.Outcome)
	case b.Near != Hash{} && b.Outcome != OutcomeTooClose:
		return malformed("END: outcome %s and an earlier question do not fit", b.Outcome)
	case named != (len(b.Shares) > 0) || named && b.Tally == 0:
		return malformed("END: outcome %s with %d shares of the TALLY of leaf %d", b.Outcome, len(b.Shares), b.Tally)
	case b.Tally != 0 && b.List != Hash{}:
		return malformed("END: a list beside that of the TALLY")
	}
	if len(b.Shares) == 0 {
		return nil
	}
	var servers []byte
	for _, s := range b.Shares {
		servers = append(servers, s.Server)
	}
	return checkServers("END", servers)
}
