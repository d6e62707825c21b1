package record

import "crypto/sha256"

// Aggregate names the answers in a sum and the servers that decrypt it. With the QUERY it is the
// whole context of the threshold decryption. TALLY replaced it in protocol version 5.
type Aggregate struct {
	QueryID Hash   `cbor:"0,keyasint"`
	Attempt uint8  `cbor:"1,keyasint"`
	Answers []Run  `cbor:"2,keyasint"` // ANSWER leaves
	C0      Hash   `cbor:"3,keyasint"` // SHA-256(Poly(K) c0)
	C1      Hash   `cbor:"4,keyasint"` // SHA-256(Poly(4096) c1)
	Active  []byte `cbor:"5,keyasint"` // ascending server indexes 1..n, in roster order; empty in attempt 0
	K       uint64 `cbor:"6,keyasint"` // decrypted coefficients
}

// Type implements Payload.
func (*Aggregate) Type() Type          { return TypeAggregate }
func (a *Aggregate) seq([]byte) uint64 { return uint64(a.Attempt) }
func (a *Aggregate) query([]byte) Hash { return a.QueryID }

func (a *Aggregate) check() error {
	switch {
	case a.Attempt > AttemptReissue:
		return malformed("AGGREGATE: unknown attempt %d", a.Attempt)
	case (a.Attempt == AttemptPartial) != (len(a.Active) == 0):
		return malformed("AGGREGATE: attempt %d with %d active servers", a.Attempt, len(a.Active))
	case len(a.Answers) == 0:
		return malformed("AGGREGATE: no answers")
	case a.K == 0 || a.K > 4096:
		return malformed("AGGREGATE: K = %d", a.K)
	case a.QueryID == Hash{}:
		return malformed("AGGREGATE: no query id")
	}
	if !ascendFromOne(a.Active) {
		return malformed("AGGREGATE: active servers not ascending from 1")
	}
	return checkRuns("AGGREGATE: answers", a.Answers)
}

// KeySwitch commits a server to its share of one threshold decryption.
type KeySwitch struct {
	QueryID   Hash   `cbor:"0,keyasint"`
	Aggregate uint64 `cbor:"1,keyasint"` // leaf of the total AGGREGATE
	Share     Hash   `cbor:"2,keyasint"` // digest of the share object
	ShareSize uint64 `cbor:"3,keyasint"` // bytes
	Proof     Hash   `cbor:"4,keyasint"` // zero without proofs
	ProofSize uint64 `cbor:"5,keyasint"` // bytes
	Attempt   uint8  `cbor:"6,keyasint"` // of the AGGREGATE; the idem key's seq
}

// Type implements Payload.
func (*KeySwitch) Type() Type          { return TypeKeySwitch }
func (k *KeySwitch) seq([]byte) uint64 { return uint64(k.Attempt) }
func (k *KeySwitch) query([]byte) Hash { return k.QueryID }

func (k *KeySwitch) check() error {
	switch {
	case k.QueryID == Hash{}:
		return malformed("KEYSWITCH: no query id")
	case k.ShareSize == 0 || k.ShareSize > 64<<20:
		return malformed("KEYSWITCH: share of %d bytes", k.ShareSize)
	case k.ProofSize > 64<<20:
		return malformed("KEYSWITCH: proof of %d bytes", k.ProofSize)
	case k.Attempt != AttemptTotal && k.Attempt != AttemptReissue:
		return malformed("KEYSWITCH: attempt %d is not a decryption", k.Attempt)
	}
	return nil
}

// Result is a server's statement of the shares and exclusions that make up a query's result. It
// occurs only before protocol version 5.
type Result struct {
	QueryID      Hash       `cbor:"0,keyasint"`
	Aggregate    uint64     `cbor:"1,keyasint"` // leaf
	KeySwitches  []uint64   `cbor:"2,keyasint"` // leaves, in the order of the active set
	Participants uint64     `cbor:"3,keyasint"` // distinct patients of the cohort in accepted answers
	Excluded     []Excluded `cbor:"4,keyasint"` // sorted by path
}

// Type implements Payload.
func (*Result) Type() Type          { return TypeResult }
func (*Result) seq([]byte) uint64   { return 0 }
func (r *Result) query([]byte) Hash { return r.QueryID }

func (r *Result) check() error {
	if r.QueryID == (Hash{}) || len(r.KeySwitches) == 0 {
		return malformed("RESULT: no query id or no key switches")
	}
	for i, e := range r.Excluded {
		if i > 0 && e.Path <= r.Excluded[i-1].Path {
			return malformed("RESULT: excluded not sorted")
		}
		if _, _, err := SplitPath(e.Path); err != nil {
			return err
		}
	}
	return nil
}

// Close ends a query. END replaced it in protocol version 5.
type Close struct {
	QueryID      Hash    `cbor:"0,keyasint"`
	Outcome      Outcome `cbor:"1,keyasint"`
	Participants uint64  `cbor:"2,keyasint"`
	Summary      Hash    `cbor:"3,keyasint"` // Summary.Digest
}

// Type implements Payload.
func (*Close) Type() Type          { return TypeClose }
func (*Close) seq([]byte) uint64   { return 0 }
func (c *Close) query([]byte) Hash { return c.QueryID }

func (c *Close) check() error {
	if c.QueryID == (Hash{}) || c.Outcome > OutcomeCellTooSmall {
		return malformed("CLOSE: no query id, or unknown outcome %d", c.Outcome)
	}
	return nil
}

// Summary lists the records that determined a query's outcome, and CLOSE carries its digest.
// Leaf 0 (GENESIS) as Aggregate or Result means there is none.
type Summary struct {
	_            struct{} `cbor:",toarray"`
	Query        uint64   // leaf
	Outcome      Outcome
	Participants uint64
	Accepted     []Run          // ANSWER leaves
	Rejected     []RejectedLeaf // ascending
	Undecided    []Run          // ANSWER leaves
	Aggregate    uint64         // leaf of the total that counted, or 0
	KeySwitches  []uint64       // leaves, in the order of the active set
	Result       uint64         // leaf or 0
}

// RejectedLeaf is a rejected ANSWER with the code most verifiers gave.
type RejectedLeaf struct {
	_    struct{} `cbor:",toarray"`
	Leaf uint64
	Code Code
}

// Digest returns the value of [Close.Summary].
func (s Summary) Digest() Hash {
	b, err := EncodeStrict(s)
	if err != nil {
		panic(err) // numbers alone: they always encode
	}
	return sha256.Sum256(b)
}
