package chain

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"

	bolt "go.etcd.io/bbolt"

	"statnet/chain/merkle"
	"statnet/internal/disk"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// putValue stores be32 crc32c(bucket || key || value) || value.
func putValue(tx *bolt.Tx, bucket, key string, value []byte) error {
	sum := crc32.Checksum(append([]byte(bucket+key), value...), castagnoli)
	return tx.Bucket([]byte(bucket)).Put([]byte(key), append(binary.BigEndian.AppendUint32(nil, sum), value...))
}

// getValue returns a value that putValue stored, after checking its checksum.
// It returns nil if the key is absent.
func (l *ledger) getValue(tx *bolt.Tx, bucket, key string) ([]byte, error) {
	v := tx.Bucket([]byte(bucket)).Get([]byte(key))
	if v == nil {
		return nil, nil
	}
	if len(v) < 4 || binary.BigEndian.Uint32(v) != crc32.Checksum(append([]byte(bucket+key), v[4:]...), castagnoli) {
		return nil, disk.Damaged(l.path, "%s %q: checksum mismatch", bucket, key)
	}
	return bytes.Clone(v[4:]), nil
}

// readValue is getValue in a transaction of its own.
func (l *ledger) readValue(bucket, key string) (v []byte, err error) {
	err = l.db.View(func(tx *bolt.Tx) error {
		v, err = l.getValue(tx, bucket, key)
		return err
	})
	return v, err
}

// writeValue is putValue in a transaction of its own.
func (l *ledger) writeValue(bucket, key string, value []byte) error {
	return l.db.Update(func(tx *bolt.Tx) error { return putValue(tx, bucket, key, value) })
}

func be64(x uint64) []byte { return binary.BigEndian.AppendUint64(nil, x) }

func joinHashes(hs []merkle.Hash) []byte { return bytes.Join(hashesToBytes(hs), nil) }
