package store

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"github.com/fxamacker/cbor/v2"
	bolt "go.etcd.io/bbolt"
)

// table gives access to the rows of one kind within a transaction. All rows are read and written
// through it, and it adds and verifies their checksums. Returned slices are valid only during
// the transaction.
type table struct {
	kind
	path    string       // of the store
	patient string       // "" for rows that belong to no patient
	in      *bolt.Bucket // the patient's bucket
	b       *bolt.Bucket
}

// empty reports whether the bucket is missing because an earlier release did not create it. Any
// other missing bucket is damage, which [disk.Guard] reports.
func (t table) empty() bool { return t.b == nil && t.optional }

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// checksum binds a row's bytes to its location, so that a row copied to another patient, bucket
// or time is detected like a flipped bit.
func (t table) checksum(key, body []byte) uint32 {
	c := crc32.Update(0, castagnoli, t.name)
	c = crc32.Update(c, castagnoli, []byte{0, byte(len(t.patient))})
	c = crc32.Update(c, castagnoli, []byte(t.patient))
	c = crc32.Update(c, castagnoli, key)
	return crc32.Update(c, castagnoli, body)
}

// verifyRow checks a row's checksum and size, and returns its body, or nil if there is no row.
func (t table) verifyRow(key, row []byte) ([]byte, error) {
	n := len(row) - crc32.Size
	switch {
	case row == nil && key == nil:
		return nil, nil
	case n < 0 || binary.BigEndian.Uint32(row[n:]) != t.checksum(key, row[:n]):
		return nil, t.damaged(key, "")
	case t.size != 0 && n != t.size:
		return nil, t.damaged(key, fmt.Sprintf(" has %d bytes", n))
	}
	return row[:n], nil
}

// damaged returns the error for an unusable row. For a patient's row it is an [Unreadable].
func (t table) damaged(key []byte, problem string) error {
	place := ""
	if t.locate != nil && len(key) >= 8 {
		place = t.locate(key)
	}
	err := fmt.Errorf("read store %s: %s row%s%s: %w", t.path, t.name, place, problem, ErrDamaged)
	if t.patient != "" {
		return &Unreadable{t.patient, err}
	}
	return err
}

// has reports whether a row exists, damaged or not.
func (t table) has(key []byte) bool { return !t.empty() && t.b.Get(key) != nil }

// get returns a row's body, or nil if there is none.
func (t table) get(key []byte) ([]byte, error) {
	if !t.has(key) {
		return nil, nil
	}
	return t.verifyRow(key, t.b.Get(key))
}

// first returns the oldest row at or after from, or nil. It returns the key even if the row is
// damaged.
func (t table) first(from int64) (key, body []byte, err error) {
	if t.empty() {
		return nil, nil, nil
	}
	key, row := t.b.Cursor().Seek(timeKey(from))
	body, err = t.verifyRow(key, row)
	return key, body, err
}

// last is like first, but returns the newest row before the given time.
func (t table) last(before int64) (key, body []byte, err error) {
	if t.empty() {
		return nil, nil, nil
	}
	var row []byte
	c := t.b.Cursor()
	if later, _ := c.Seek(timeKey(before)); later == nil {
		key, row = c.Last()
	} else {
		key, row = c.Prev()
	}
	body, err = t.verifyRow(key, row)
	return key, body, err
}

// each calls f for the rows with keys in [from, to), in order, and stops at the first error. A
// nil bound is open. f must not write to the table.
func (t table) each(from, to []byte, f func(key, body []byte) error) error {
	if t.empty() {
		return nil
	}
	c := t.b.Cursor()
	for key, row := c.Seek(from); key != nil && (to == nil || bytes.Compare(key, to) < 0); key, row = c.Next() {
		body, err := t.verifyRow(key, row)
		if err == nil {
			err = f(key, body)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// put writes a row. A patient's rows arrive in time order, so their pages are filled to 90%
// instead of bbolt's default of 50%.
func (t table) put(key, body []byte) (err error) {
	if t.in != nil {
		if t.b, err = t.in.CreateBucketIfNotExists(t.name); err != nil {
			return wrap(err, "write %s row", t.name)
		}
		t.b.FillPercent = 0.9
	}
	return wrap(t.b.Put(key, binary.BigEndian.AppendUint32(body, t.checksum(key, body))), "write %s row", t.name)
}

// putCBOR writes the row of an epoch.
func (t table) putCBOR(k int64, v any) error {
	body, err := cbor.Marshal(v)
	if err != nil {
		return wrap(err, "encode %s row", t.name)
	}
	return t.put(timeKey(k), body)
}

// deleteWhile deletes rows, including damaged ones, starting at from and for as long as gone
// returns true.
func (t table) deleteWhile(from []byte, gone func(key []byte) (bool, error)) error {
	if t.empty() {
		return nil
	}
	c := t.b.Cursor()
	for key, _ := c.Seek(from); key != nil; key, _ = c.Seek(key) {
		if yes, err := gone(key); err != nil || !yes {
			return err
		}
		if err := c.Delete(); err != nil {
			return fmt.Errorf("delete rows: %w", err)
		}
	}
	return nil
}

// delete deletes the rows with keys in [from, to).
func (t table) delete(from, to []byte) error {
	return t.deleteWhile(from, func(key []byte) (bool, error) { return bytes.Compare(key, to) < 0, nil })
}

func timeKey(us int64) []byte { return binary.BigEndian.AppendUint64(nil, uint64(us)) }

func keyTime(key []byte) int64 { return int64(binary.BigEndian.Uint64(key)) }
