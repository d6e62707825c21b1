package record

import "fmt"

// Batch accepts the SAMPLEs of many gateways at once, after verifiers have validated them off the
// ledger. Since protocol version 4.
type Batch struct {
	Body      BatchBody  `cbor:"1,keyasint"`
	Approvals []Approval `cbor:"2,keyasint"` // of at least q verifiers, sorted by path
}

// BatchBody is the part of a BATCH that verifiers sign.
type BatchBody struct {
	Previous uint64        `cbor:"1,keyasint"`           // leaf of the previous BATCH, or 0
	List     Hash          `cbor:"2,keyasint"`           // SHA-256 of the SAMPLEs, see EncodeList
	Count    uint64        `cbor:"3,keyasint"`           // SAMPLEs in it
	Refused  []Refused     `cbor:"4,keyasint,omitempty"` // ascending by gateway and epoch
	Keys     []KeyDecision `cbor:"5,keyasint,omitempty"` // since version 5: key shares, ascending
}

// KeyDecision is the verifiers' decision on the proof of a key share, which is a KEYGEN of round 4.
type KeyDecision struct {
	_    struct{} `cbor:",toarray"`
	Leaf uint64
	Code Code // anything but CodeValid aborts the key generation
}

// Refused is a SAMPLE that verifiers found invalid, or that continues an invalid one.
type Refused struct {
	_       struct{} `cbor:",toarray"`
	Gateway string   // "gateway/gw-1"
	Epoch   uint64
	Code    Code
}

// MaxBatch bounds the SAMPLEs that one BATCH accepts, and those that it refuses.
const MaxBatch = 2000

// MaxList bounds the bytes of a list, which travels as a blob.
const MaxList = 3 << 20

// Type implements Payload.
func (*Batch) Type() Type { return TypeBatch }

// seq depends on the whole payload, so competing proposals do not count as equivocation. The state
// machine accepts only one successor of each BATCH.
func (*Batch) seq(payload []byte) uint64 { return digestPrefix(payload) }
func (*Batch) query([]byte) Hash         { return Hash{} }

func (b *Batch) check() error {
	body := &b.Body
	switch {
	case body.Count > MaxBatch:
		return malformed("BATCH: %d SAMPLEs, limit %d", body.Count, MaxBatch)
	case len(body.Refused) > MaxBatch:
		return malformed("BATCH: %d refusals, limit %d", len(body.Refused), MaxBatch)
	case body.Count == 0 && len(body.Refused) == 0 && len(body.Keys) == 0:
		return malformed("BATCH: no SAMPLE, refusal or key share")
	}
	for i, k := range body.Keys {
		switch {
		case i > 0 && k.Leaf <= body.Keys[i-1].Leaf:
			return malformed("BATCH: key shares are not ascending")
		case k.Code != CodeValid && !k.Code.Rejects():
			return malformed("BATCH: key share %d is neither valid nor rejected", i)
		}
	}
	for i, r := range body.Refused {
		role, _, err := SplitPath(r.Gateway)
		switch {
		case err != nil || role != RoleGateway:
			return malformed("BATCH: refusal %d names no gateway", i)
		case !r.Code.Rejects():
			return malformed("BATCH: refusal %d has no rejecting code", i)
		case i > 0 && !body.Refused[i-1].before(r):
			return malformed("BATCH: refusals are not ascending")
		}
	}
	return nil
}

func (r Refused) before(o Refused) bool {
	if r.Gateway != o.Gateway {
		return r.Gateway < o.Gateway
	}
	return r.Epoch < o.Epoch
}

// EncodeList encodes signed SAMPLEs in the order in which they were accepted. [BatchBody.List] is
// the digest of the result.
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
