package record

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/fxamacker/cbor/v2"
)

// encMode writes RFC 8949 section 4.2.1; nil slices become empty arrays, so
// that null never stands for one.
var encMode = mustMode(func() (cbor.EncMode, error) {
	o := cbor.CoreDetEncOptions()
	o.NilContainers = cbor.NilContainerAsEmpty
	o.IndefLength = cbor.IndefLengthForbidden
	o.TagsMd = cbor.TagsForbidden
	return o.EncMode()
})

// decMode rejects early most of the inputs that re-encoding would reject, and bounds the sizes that
// a header may announce. It does not suffice alone; see decodeStrict.
var decMode = mustMode(cbor.DecOptions{
	DupMapKey:         cbor.DupMapKeyEnforcedAPF,
	IndefLength:       cbor.IndefLengthForbidden,
	TagsMd:            cbor.TagsForbidden,
	ExtraReturnErrors: cbor.ExtraDecErrorUnknownField,
	UTF8:              cbor.UTF8RejectInvalid,
	MaxNestedLevels:   maxNesting,
	MaxArrayElements:  maxElements,
	MaxMapPairs:       maxPairs,
}.DecMode)

func mustMode[T any](f func() (T, error)) T {
	m, err := f()
	if err != nil {
		panic(fmt.Sprintf("record: codec options: %v", err)) // options are constants of this file
	}
	return m
}

// EncodeStrict returns the deterministic CBOR encoding of v, which [DecodeStrict] accepts.
func EncodeStrict(v any) ([]byte, error) {
	b, err := encMode.Marshal(v)
	if err != nil {
		return nil, fmt.Errorf("encode %T: %w", v, err)
	}
	return b, nil
}

// DecodeStrict reads deterministic CBOR of at most MaxLeaf bytes into v and
// refuses every other encoding of the same value: long integers, duplicate,
// unsorted or unknown keys, floats, tags, null, wrong lengths, trailing bytes.
// It is exported for the sequences that chain and chain/receipt keep.
func DecodeStrict(data []byte, v any) error {
	if len(data) > MaxLeaf {
		return fmt.Errorf("%w: %d bytes, limit %d", ErrTooLarge, len(data), MaxLeaf)
	}
	return decodeStrict(data, v)
}

func decodeStrict(data []byte, v any) error {
	if err := decMode.Unmarshal(data, v); err != nil {
		return malformed("%v", trimValue(err))
	}
	again, err := encMode.Marshal(v)
	if err != nil {
		return malformed("%v", err)
	}
	if !bytes.Equal(again, data) {
		return malformed("not the deterministic encoding (%d bytes, canonical has %d)", len(data), len(again))
	}
	return nil
}

// trimValue truncates the library's message, which may quote the input.
func trimValue(err error) error {
	if s := err.Error(); len(s) > 200 {
		return errors.New(s[:200])
	}
	return err
}

// EncodeSequence writes items one after the other, each in its canonical encoding.
func EncodeSequence[T any](items []T) (data []byte, err error) {
	for _, item := range items {
		enc, err := EncodeStrict(item)
		if err != nil {
			return nil, err
		}
		data = append(data, enc...)
	}
	return data, nil
}

// DecodeSequence decodes concatenated items, each in its canonical encoding, and calls visit for
// each. It stops at the first error. The caller must bound data.
func DecodeSequence[T any](data []byte, visit func(item T) error) error {
	for i := 0; len(data) > 0; i++ {
		var item T
		rest, err := decMode.UnmarshalFirst(data, &item)
		if err != nil {
			return malformed("item %d: %v", i, trimValue(err))
		}
		if enc, err := EncodeStrict(item); err != nil || !bytes.Equal(enc, data[:len(data)-len(rest)]) {
			return malformed("item %d is not the deterministic encoding", i)
		}
		if err := visit(item); err != nil {
			return err
		}
		data = rest
	}
	return nil
}

// NewPayload returns an empty payload of a kind, to decode into.
func NewPayload(t Type) (Payload, error) {
	if int(t) >= len(kinds) {
		return nil, malformed("unknown type %d", t)
	}
	return kinds[t].empty(), nil
}

// Encode returns the canonical encoding of a payload and refuses values that Decode
// would refuse.
func Encode(p Payload) ([]byte, error) {
	if err := p.check(); err != nil {
		return nil, err
	}
	return EncodeStrict(p)
}

// DecodePayload is the inverse of Encode.
func DecodePayload(t Type, payload []byte) (Payload, error) {
	p, err := NewPayload(t)
	if err != nil {
		return nil, err
	}
	if err := DecodeStrict(payload, p); err != nil {
		return nil, fmt.Errorf("%s: %w", t, err)
	}
	if err := p.check(); err != nil {
		return nil, err
	}
	return p, nil
}
