package record

import "fmt"

// Batch accepts the SAMPLEs of many gateways at once: verifiers judge them before, and no
// other record does. Since rules 4.
type Batch struct {
	Body      BatchBody  `cbor:"1,keyasint"`
	Approvals []Approval `cbor:"2,keyasint"` // of at least q verifiers, sorted by path
}

// BatchBody is what verifiers approve.
type BatchBody struct {
	Previous uint64    `cbor:"1,keyasint"`           // leaf of the BATCH before, or 0
	List     Hash      `cbor:"2,keyasint"`           // SHA-256 of the SAMPLEs, see EncodeList
	Count    uint64    `cbor:"3,keyasint"`           // SAMPLEs in it
	Refused  []Refused `cbor:"4,keyasint,omitempty"` // ascending by gateway and epoch
	Keys     []Judged  `cbor:"5,keyasint,omitempty"` // since rules 5: key shares, ascending
}

// Judged is what verifiers say of a KEYGEN of round 4 with a proof.
type Judged struct {
	_    struct{} `cbor:",toarray"`
	Leaf uint64
	Code Code // valid, or the key generation ends
}

// Refused is a SAMPLE that verifiers found invalid, or that rests on one.
type Refused struct {
	_       struct{} `cbor:",toarray"`
	Gateway string   // "gateway/gw-1"
	Epoch   uint64
	Code    Code
}

// MaxBatch is how many SAMPLEs one BATCH may accept, and how many it may refuse.
const MaxBatch = 2000

// MaxList bounds the bytes of a list, which travels as a blob.
const MaxList = 3 << 20

// Type implements Payload.
func (*Batch) Type() Type { return TypeBatch }

// Another list, or other approvals, are another statement: only one of them follows the
// BATCH before.
func (*Batch) seq(payload []byte) uint64 { return firstUint64(payload) }
func (*Batch) query([]byte) Hash         { return Hash{} }

func (b *Batch) check() error {
	if b.Body.Count > MaxBatch || len(b.Body.Refused) > MaxBatch || b.Body.Count == 0 && len(b.Body.Refused) == 0 && len(b.Body.Keys) == 0 {
		return malformed("BATCH: %d SAMPLEs and %d refused, want 1 to %d", b.Body.Count, len(b.Body.Refused), MaxBatch)
	}
	for i, k := range b.Body.Keys {
		if i > 0 && k.Leaf <= b.Body.Keys[i-1].Leaf || k.Code != CodeValid && !k.Code.Rejects() {
			return malformed("BATCH: key shares are not ascending, or not judged")
		}
	}
	for i, r := range b.Body.Refused {
		if role, _, err := SplitPath(r.Gateway); err != nil || role != RoleGateway || !r.Code.Rejects() {
			return malformed("BATCH: refusal %d is none", i)
		}
		if i > 0 && !b.Body.Refused[i-1].before(r) {
			return malformed("BATCH: refusals are not ascending")
		}
	}
	return nil
}

func (r Refused) before(o Refused) bool {
	return r.Gateway < o.Gateway || r.Gateway == o.Gateway && r.Epoch < o.Epoch
}

// EncodeList gives the bytes whose digest is key 2 of a BATCH: signed SAMPLEs in the order
// in which they were accepted.
func EncodeList(leaves [][]byte) ([]byte, error) {
	data, err := EncodeSequence(leaves)
	if len(data) > MaxList {
		return nil, fmt.Errorf("%w: list of %d bytes, limit %d", ErrTooLarge, len(data), MaxList)
	}
	return data, err
}

// DecodeList is the inverse of EncodeList. The leaves are not decoded.
func DecodeList(data []byte) (leaves [][]byte, err error) {
	if len(data) > MaxList {
		return nil, fmt.Errorf("%w: list of %d bytes, limit %d", ErrTooLarge, len(data), MaxList)
	}
	err = DecodeSequence(data, func(leaf []byte) error {
		if len(leaves) == MaxBatch {
			return malformed("list of more than %d SAMPLEs", MaxBatch)
		}
		leaves = append(leaves, leaf)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return leaves, nil
}
