package record

import (
	"bytes"
	"slices"
)

// Attempts of a TALLY or, before protocol version 5, of an AGGREGATE.
const (
	AttemptPartial = 0 // a server's own gateways only
	AttemptTotal   = 1
	AttemptReissue = 2 // the same total, decrypted by other servers
)

// Tally accepts the answers to a query and authorises the threshold decryption of their sum. Since
// protocol version 5.
type Tally struct {
	Body      TallyBody  `cbor:"1,keyasint"`
	Approvals []Approval `cbor:"2,keyasint"` // of at least q verifiers, sorted by path
}

// TallyBody is the part of a TALLY that verifiers sign.
type TallyBody struct {
	QueryID  Hash     `cbor:"0,keyasint"`
	Attempt  uint8    `cbor:"1,keyasint"`           // AttemptTotal, or AttemptReissue: the same sum, other servers
	Newest   uint64   `cbor:"2,keyasint"`           // leaf of the newest TALLY of any query, or 0
	List     Hash     `cbor:"3,keyasint"`           // SHA-256 of EncodeReplies
	Patients []byte   `cbor:"4,keyasint"`           // bit i%8 of byte i/8: patient i of the query, in order, is in the sum
	Cells    []uint64 `cbor:"5,keyasint,omitempty"` // of a profile: patients with heartbeats in each cell
	Gateways uint64   `cbor:"6,keyasint"`           // in the sum
	C0       Hash     `cbor:"7,keyasint"`           // SHA-256(Poly(K) c0)
	C1       Hash     `cbor:"8,keyasint"`           // SHA-256(Poly(4096) c1)
	Servers  []byte   `cbor:"9,keyasint"`           // that decrypt, as ascending indexes from 1 in roster order

	// Without lists the segments that a proven sum lacks although it has their patient. Since protocol
	// version 7.
	Without []Gap `cbor:"10,keyasint,omitempty"`
}

// Type implements Payload.
func (*Tally) Type() Type { return TypeTally }

// seq depends on the whole payload, so competing proposals do not count as equivocation. The state
// machine accepts only one of them.
func (*Tally) seq(payload []byte) uint64 { return digestPrefix(payload) }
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
	case !segmentsAscend(b.Without):
		return malformed("TALLY: segments are not whole epochs, ascending and disjoint")
	}
	return checkServers("TALLY", b.Servers)
}

// segmentsAscend reports whether the segments are whole epochs, are sorted by patient and time, and do
// not overlap. Unlike the gaps of a query they may touch, because one stay may begin where another ends.
func segmentsAscend(segments []Gap) bool {
	for i, g := range segments {
		if !g.Span().onGrain() {
			return false
		}
		if i > 0 && !precedes(segments[i-1].Patient, segments[i-1].To, g.Patient, g.From) {
			return false
		}
	}
	return true
}

// Same reports whether two bodies have the same encoding.
func (b TallyBody) Same(o TallyBody) bool {
	x, errX := EncodeStrict(b)
	y, errY := EncodeStrict(o)
	return errX == nil && errY == nil && bytes.Equal(x, y)
}

// ascendFromOne reports whether server indexes are positive and strictly ascending.
func ascendFromOne(servers []byte) bool {
	var last byte
	for _, s := range servers {
		if s <= last {
			return false
		}
		last = s
	}
	return true
}

// checkServers checks that the indexes are strictly ascending from 1, and that there is at least one.
func checkServers(what string, servers []byte) error {
	if len(servers) == 0 {
		return malformed("%s: no servers", what)
	}
	if !ascendFromOne(servers) {
		return malformed("%s: servers not ascending from 1", what)
	}
	return nil
}

// PatientBitmap returns a bitmap of the members of all that are in some. Both must be sorted.
func PatientBitmap(all, some []Pseudonym) []byte {
	bits := make([]byte, (len(all)+7)/8)
	for i, p := range all {
		if _, ok := slices.BinarySearchFunc(some, p, comparePseudonyms); ok {
			bits[i/8] |= 1 << (i % 8)
		}
	}
	return bits
}

// PatientsInBitmap is the inverse of [PatientBitmap]. ok is false if the bitmap has the wrong
// length or a bit beyond the last patient. The result may share the memory of all.
func PatientsInBitmap(all []Pseudonym, bits []byte) (some []Pseudonym, ok bool) {
	if len(bits) != (len(all)+7)/8 {
		return nil, false
	}
	if used := len(all) % 8; used != 0 && bits[len(bits)-1]>>used != 0 {
		return nil, false
	}
	has := func(i int) bool { return bits[i/8]>>(i%8)&1 != 0 }
	n := 0
	for ; n < len(all) && has(n); n++ {
		some = all[: n+1 : n+1] // usually the bitmap has all patients, and nothing is copied
	}
	for i := n; i < len(all); i++ {
		if has(i) {
			some = append(some, all[i])
		}
	}
	return some, true
}

func comparePseudonyms(a, b Pseudonym) int { return bytes.Compare(a[:], b[:]) }

// End closes a query. Since protocol version 5.
type End struct {
	Body      EndBody    `cbor:"1,keyasint"`
	Approvals []Approval `cbor:"2,keyasint"` // of at least q verifiers, sorted by path
}

// EndBody is the part of an END that verifiers sign.
type EndBody struct {
	QueryID Hash       `cbor:"0,keyasint"`
	Outcome Outcome    `cbor:"1,keyasint"`
	List    Hash       `cbor:"2,keyasint,omitzero"`  // SHA-256 of EncodeReplies, if there is no TALLY
	Near    Hash       `cbor:"3,keyasint,omitzero"`  // OutcomeTooClose: the released query that it overlaps, if any
	Shares  []EndShare `cbor:"4,keyasint,omitempty"` // in the order of the TALLY's servers; for OutcomeShareInvalid the invalid ones; none for a trend
	Tally   uint64     `cbor:"5,keyasint,omitempty"` // leaf of the query's newest TALLY, or 0
}

// EndShare names a server's key-switch share of a threshold decryption.
type EndShare struct {
	_      struct{} `cbor:",toarray"`
	Server byte     // index from 1, in roster order
	Share  Hash     // digest of the share
	Proof  Hash     // of its proof; zero without proofs
}

// Type implements Payload.
func (*End) Type() Type                { return TypeEnd }
func (*End) seq(payload []byte) uint64 { return digestPrefix(payload) }
func (e *End) query([]byte) Hash       { return e.Body.QueryID }

func (e *End) check() error {
	b := &e.Body
	sealed := b.Outcome.Opened() && b.Tally == 0 && b.List != Hash{} // a trend: the answers go to the querier without a sum
	decrypted := b.Outcome.Opened() && !sealed
	needsShares := decrypted || b.Outcome == OutcomeShareInvalid
	switch {
	case b.QueryID == Hash{} || b.Outcome > OutcomeCellTooSmall:
		return malformed("END: no query id, or unknown outcome %d", b.Outcome)
	case b.Near != Hash{} && b.Outcome != OutcomeTooClose:
		return malformed("END: outcome %s must not name an earlier query", b.Outcome)
	case needsShares && b.Tally == 0:
		return malformed("END: outcome %s without a TALLY", b.Outcome)
	case needsShares != (len(b.Shares) > 0):
		return malformed("END: outcome %s with %d shares of the TALLY of leaf %d", b.Outcome, len(b.Shares), b.Tally)
	case b.Tally != 0 && b.List != Hash{}:
		return malformed("END: names both a list and a TALLY")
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
