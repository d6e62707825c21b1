package ledger

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"

	bolt "go.etcd.io/bbolt"
)

// valueBuckets are the buckets that [PutValue] writes.
var valueBuckets = []string{BucketNote, BucketState}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// PutValue stores be32 crc32c(bucket || key || value) || value.
func PutValue(tx *bolt.Tx, bucket, key string, value []byte) error {
	sum := crc32.Checksum(append([]byte(bucket+key), value...), castagnoli)
	return tx.Bucket([]byte(bucket)).Put([]byte(key), append(binary.BigEndian.AppendUint32(nil, sum), value...))
}

// getValue returns a value that [PutValue] stored, after checking its checksum.
// It returns nil if the key is absent.
func (l *Ledger) getValue(tx *bolt.Tx, bucket, key string) ([]byte, error) {
	v := l.DB.Bucket(tx, bucket).Get([]byte(key))
	if v == nil {
		return nil, nil
	}
	if !hasChecksum(bucket, key, v) {
		return nil, l.DB.Fail("%s %q: checksum mismatch", bucket, key)
	}
	return bytes.Clone(v[4:]), nil
}

// hasChecksum reports whether v is as [PutValue] stored it.
func hasChecksum(bucket, key string, v []byte) bool {
	return len(v) >= 4 && binary.BigEndian.Uint32(v) == crc32.Checksum(append([]byte(bucket+key), v[4:]...), castagnoli)
}

// ReadValue is getValue in a transaction of its own.
func (l *Ledger) ReadValue(bucket, key string) (v []byte, err error) {
	err = l.DB.View(func(tx *bolt.Tx) error {
		v, err = l.getValue(tx, bucket, key)
		return err
	})
	return v, err
}

// WriteValue is [PutValue] in a transaction of its own.
func (l *Ledger) WriteValue(bucket, key string, value []byte) error {
	return l.DB.Update(func(tx *bolt.Tx) error { return PutValue(tx, bucket, key, value) })
}

// BE64 encodes x in eight big-endian bytes, which sort like the numbers.
func BE64(x uint64) []byte { return binary.BigEndian.AppendUint64(nil, x) }
