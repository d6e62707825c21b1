package samples

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"

	"statnet/chain/record"
)

// A bundle holds the lists and packs of consecutive BATCHes, so that a new verifier needs no call
// for each. It is a CBOR sequence of byte strings: list, pack, list, pack and so on. An empty pack
// says that its sender has none. No node signs a bundle, so its reader must check every part.

// MaxBundle bounds a bundle in bytes.
const MaxBundle = 1 << 20

// bundlePrefix begins the name of a bundle, which ends with a leaf index (8) and a count (2).
const bundlePrefix = "statnet/v1/list-bundle"

// BundleName returns the name under which verifiers serve at most count BATCHes from the one at leaf on.
func BundleName(leaf uint64, count uint16) record.Hash {
	return record.Hash(binary.BigEndian.AppendUint16(slices.Concat([]byte(bundlePrefix), be64(leaf)), count))
}

// Bundle returns the bundle with a [BundleName], as far as it is indexed and fits into [MaxBundle].
// It is empty for any other name.
func (x *Index) Bundle(name record.Hash) (bundle []byte) {
	wanted, ok := bytes.CutPrefix(name[:], []byte(bundlePrefix))
	if !ok {
		return nil
	}
	_ = x.view(func(tx transaction) error {
		get := func(bucket string, key []byte) []byte { return tx.bucket(bucket).Get(key) }
		c, left := tx.bucket(bucketBatch).Cursor(), binary.BigEndian.Uint16(wanted[8:])
		for leaf, _ := c.Seek(wanted[:8]); leaf != nil && left > 0; leaf, _ = c.Next() {
			list, err := assembleList(get, leaf)
			if err != nil {
				return err
			}
			next, err := record.EncodeSequence([][]byte{list, tx.bucket(bucketPack).GetIfIntact(leaf)})
			if err != nil || len(bundle)+len(next) > MaxBundle {
				return err
			}
			bundle, left = append(bundle, next...), left-1
		}
		return nil
	})
	return bundle
}

// DecodeBundle returns the lists and packs of a bundle of at most count BATCHes. It checks neither.
func DecodeBundle(bundle []byte, count int) (lists, packs [][]byte, err error) {
	err = record.DecodeSequence(bundle, func(part []byte) error {
		switch {
		case len(packs) == count:
			return errors.New("the bundle has more BATCHes than were asked for")
		case len(lists) == len(packs):
			lists = append(lists, part)
		default:
			packs = append(packs, part)
		}
		return nil
	})
	return lists[:len(packs)], packs, err
}
