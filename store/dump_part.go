package store

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"statnet/ecg/strip"

	"github.com/fxamacker/cbor/v2"
)

// A dump is a sequence of parts. Each is read in one short transaction, and loaded in one:
//
//	length of the body (4) · length of the padding (4) · body: CBOR · padding: zeros
//
// The padding brings a part to a size that depends on its epochs, and not on what a heart did in them.
type part struct {
	Mark *Mark  `cbor:"Mark,omitempty"` // in the first part
	Loss []byte `cbor:"Loss,omitempty"` // likewise: the value of keyLoss

	Patient string `cbor:"Patient,omitempty"` // "" for SAMPLEs
	IsFresh bool   `cbor:"IsFresh,omitempty"` // it replaces all of the patient's rows
	IsAside bool   `cbor:"IsAside,omitempty"` // its rows are misdated
	Rows    []row  `cbor:"Rows,omitempty"`
	Beats   []byte `cbor:"Beats,omitempty"` // those that have rows of their own, packed like an hour

	unit int // its size is the next multiple of this
}

// row is a stored row with its checksum, so a damaged one stays detectably damaged. A single value has no key.
type row struct {
	_          struct{} `cbor:",toarray"`
	Kind       string
	Key, Value []byte
}

// The bytes that an epoch may take in a part. A part that exceeds its share gets twice as much.
const (
	beatsShare  = 8192 // 1,280 intervals, the most that an epoch counts
	stripShare  = strip.MaxKept + 64
	sumsShare   = 2300 // with its notes, events, segments and gaps
	allShare    = 160  // two rows of the bucket all
	commitShare = 1100
	smallUnit   = 1024 // of the parts that hold no epoch
)

// maxPart bounds the body of a part that is loaded. A day of the largest strips has less than 16 MiB.
const maxPart = 64 << 20

var zeros [32 << 10]byte

func (p *part) write(w io.Writer) error {
	body, err := cbor.Marshal(p)
	if err != nil {
		return err
	}
	unit := max(p.unit, smallUnit)
	padding := (unit - len(body)%unit) % unit
	if _, err := w.Write(binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, uint32(len(body))), uint32(padding))); err != nil {
		return err
	}
	_, err = w.Write(body)
	for ; padding > 0 && err == nil; padding -= len(zeros) {
		_, err = w.Write(zeros[:min(padding, len(zeros))])
	}
	return err
}

// ErrDump means that a dump is malformed, or comes from a newer build.
var ErrDump = errors.New("this build cannot read the dump")

var strictly, _ = cbor.DecOptions{ExtraReturnErrors: cbor.ExtraDecErrorUnknownField, MaxArrayElements: 1 << 20}.DecMode()

// readPart returns [io.EOF] after the last part.
func readPart(r io.Reader) (p part, err error) {
	var lengths [2]uint32
	if err := binary.Read(r, binary.BigEndian, &lengths); err != nil {
		return p, err
	}
	if lengths[0] > maxPart {
		return p, fmt.Errorf("part of %d bytes: %w", lengths[0], ErrDump)
	}
	body, err := io.ReadAll(io.LimitReader(r, int64(lengths[0])))
	if err == nil {
		_, err = io.CopyN(io.Discard, r, int64(lengths[1]))
	}
	if errors.Is(err, io.EOF) {
		return p, io.ErrUnexpectedEOF
	}
	if err != nil {
		return p, err
	}
	if err := strictly.Unmarshal(body, &p); err != nil {
		return p, fmt.Errorf("%w: %w", ErrDump, err)
	}
	return p, nil
}
