package answers

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"

	"statnet/chain/record"
)

// Item is a signed record about a query, with the blobs that the record names, in the same order.
type Item struct {
	Leaf  []byte
	Blobs [][]byte
}

// ID returns the SHA-256 of Leaf.
func (i Item) ID() record.Hash { return sha256.Sum256(i.Leaf) }

// Check returns an error unless the blobs match the digests in the record. Without this check a
// node that relays an item could replace its blobs, and the signer would be blamed.
func (i Item) Check() error {
	e, err := record.Decode(i.Leaf)
	if err != nil {
		return err
	}
	var want []record.Hash
	switch r := e.Payload.(type) {
	case *record.Answer:
		for _, p := range r.Parts {
			want = append(want, p.Ciphertext, p.Proof)
		}
	case *record.KeySwitch:
		want = append(want, r.Share, r.Proof)
	}
	want = slices.DeleteFunc(want, func(h record.Hash) bool { return h == record.Hash{} }) // no proof
	if !slices.EqualFunc(i.Blobs, want, func(b []byte, h record.Hash) bool { return sha256.Sum256(b) == h }) {
		return fmt.Errorf("the blobs do not match the digests in the %s of %s", e.Type, e.Signer)
	}
	return nil
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// marshal encodes an item as its length (be32), a CRC-32C (be32) of what follows, and then the leaf
// and each blob, each after its own length (be32). It overwrites buf if that is large enough.
func (i Item) marshal(buf []byte) []byte {
	parts, size := append([][]byte{i.Leaf}, i.Blobs...), 8
	for _, part := range parts {
		size += 4 + len(part)
	}
	data := binary.BigEndian.AppendUint32(slices.Grow(buf[:0], size), uint32(size-4))
	data = data[:8]
	for _, part := range parts {
		data = append(binary.BigEndian.AppendUint32(data, uint32(len(part))), part...)
	}
	binary.BigEndian.PutUint32(data[4:], crc32.Checksum(data[8:], castagnoli))
	return data
}

var errDamaged = errors.New("stored item is damaged")

// parseItem decodes the output of marshal without the leading length. The item aliases data.
func parseItem(data []byte) (Item, error) {
	if len(data) < 4 || binary.BigEndian.Uint32(data) != crc32.Checksum(data[4:], castagnoli) {
		return Item{}, errDamaged
	}
	var parts [][]byte
	for rest := data[4:]; len(rest) > 0; {
		if len(rest) < 4 || uint64(len(rest)-4) < uint64(binary.BigEndian.Uint32(rest)) {
			return Item{}, errDamaged
		}
		end := 4 + int(binary.BigEndian.Uint32(rest))
		parts, rest = append(parts, rest[4:end:end]), rest[end:]
	}
	if len(parts) == 0 {
		return Item{}, errDamaged
	}
	return Item{Leaf: parts[0], Blobs: parts[1:]}, nil
}
