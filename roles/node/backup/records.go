package backup

import (
	"errors"
	"fmt"
	"io"

	"github.com/fxamacker/cbor/v2"

	"statnet/chain/record"
)

// Records is a stretch of the ledger, with what its leaves name only by digest. It is the content of a file in the
// folder ledger, and a part of the copy that a surviving node sends to a restore.
type Records struct {
	From   uint64   `cbor:"From"` // index of the first leaf
	Leaves [][]byte `cbor:"Leaves"`
	Note   []byte   `cbor:"Note"` // a cosigned checkpoint that ends no later than the leaves; may be nil

	Lists  []List   `cbor:"Lists"`  // in the folder: those of its BATCHes, TALLYs and ENDs, and the packs
	Signed []Signed `cbor:"Signed"` // from a gateway: its entries of these lists

	// Keys has the manifests and verifying keys of a surviving node, which may be newer than the folder's. It is nil in
	// the folder.
	Keys *OfferedKeys `cbor:"Keys,omitempty"`
}

// OfferedKeys are files of proof keys. Their digests identify them.
type OfferedKeys struct {
	Files [][]byte `cbor:"Files"`
}

// List is a list of SAMPLEs or of answers, or a pack of epoch proofs; see packs.go.
type List struct {
	Digest record.Hash `cbor:"Digest"` // as the ledger names it; the data of a partial list has another one
	Data   []byte      `cbor:"Data"`
}

// Signed is a gateway's SAMPLE or ANSWER.
type Signed struct {
	Leaf  []byte `cbor:"Leaf"`
	Batch uint64 `cbor:"Batch"` // the leaf that accepted a SAMPLE; 0 if the gateway has not learnt of a decision
}

func (r *Records) end() uint64 { return r.From + uint64(len(r.Leaves)) }

// contentBytes returns the size of the leaves and lists.
func (r *Records) contentBytes() (n int) {
	for _, leaf := range r.Leaves {
		n += len(leaf)
	}
	for _, list := range r.Lists {
		n += len(list.Data)
	}
	return n
}

// copyPart bounds the leaves and the signed records in one part of a copy, and with them its sender's memory.
const copyPart = 1000

// maxCopy bounds the bytes of a copy. A year of the ledger and of a gateway's SAMPLEs has about a third of that.
const maxCopy = 1 << 30

// Ledger is a node's verified copy of the ledger. It is implemented by chain.Follower.
type Ledger interface {
	Size() uint64
	Leaf(index uint64) ([]byte, error)
	Checkpoint() []byte
}

// EachSigned calls add for a gateway's SAMPLEs and ANSWERs that leaves from an index on may name, the SAMPLEs in order.
type EachSigned func(from uint64, add func(Signed) error) error

// WriteCopy writes the leaves of a ledger from an index on, its checkpoint, and files of proof keys. signed is nil for a server.
func WriteCopy(w io.Writer, l Ledger, from uint64, keys [][]byte, signed EachSigned) error {
	out, part := cbor.NewEncoder(w), Records{From: from, Note: l.Checkpoint(), Keys: &OfferedKeys{keys}}
	flushIfFull := func() error {
		if len(part.Leaves)+len(part.Signed) < copyPart {
			return nil
		}
		full := part
		part = Records{From: full.end()}
		return out.Encode(full)
	}
	for i, size := from, l.Size(); i < size; i++ {
		leaf, err := l.Leaf(i)
		if err != nil {
			return err
		}
		part.Leaves = append(part.Leaves, leaf)
		if err := flushIfFull(); err != nil {
			return err
		}
	}
	if signed != nil {
		err := signed(from, func(s Signed) error {
			part.Signed = append(part.Signed, s)
			return flushIfFull()
		})
		if err != nil {
			return err
		}
	}
	return out.Encode(part)
}

// ReadCopy joins the parts that [WriteCopy] has written. Nothing in the result is verified.
func ReadCopy(r io.Reader) (all Records, err error) {
	in := cbor.NewDecoder(io.LimitReader(r, maxCopy))
	if err := in.Decode(&all); err != nil {
		return Records{}, fmt.Errorf("read a copy of the ledger: %w", err)
	}
	for {
		var part Records
		err := in.Decode(&part)
		if errors.Is(err, io.EOF) && in.NumBytesRead() < maxCopy {
			return all, nil
		}
		if err != nil {
			return Records{}, fmt.Errorf("read a copy of the ledger: %w", err)
		}
		if part.From != all.end() {
			return Records{}, fmt.Errorf("read a copy of the ledger: leaf %d follows leaf %d", part.From, all.end()-1)
		}
		all.Leaves, all.Signed = append(all.Leaves, part.Leaves...), append(all.Signed, part.Signed...)
	}
}

// listOf returns the digest of the list that a leaf names, and whether the leaf is a BATCH. The digest is zero if there is none.
func listOf(leaf []byte) (digest record.Hash, isBatch bool) {
	e, _ := record.Decode(leaf)
	switch p := e.Payload.(type) {
	case *record.Batch:
		if p.Body.Count > 0 {
			digest = p.Body.List
		}
		return digest, true
	case *record.Tally:
		digest = p.Body.List
	case *record.End:
		digest = p.Body.List
	}
	return digest, false
}
