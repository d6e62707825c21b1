package disk

import (
	bolt "go.etcd.io/bbolt"
)

// Bucket is a top-level bucket of a [Log]. It checks each page before bbolt follows it, because bbolt may loop on a
// damaged page, or report that a key is absent. Damage ends the transaction with a [*DamageError].
type Bucket struct {
	log *Log
	raw *bolt.Bucket
}

// Bucket returns a bucket that exists. tx must come from [Log.View] or [Log.Update].
func (l *Log) Bucket(tx *bolt.Tx, name string) Bucket {
	b := Bucket{log: l, raw: tx.Bucket([]byte(name))}
	if b.raw == nil {
		panic(abort{l.Fail("bucket %s is missing", name)})
	}
	return b
}

// Get is [bolt.Bucket.Get].
func (b Bucket) Get(key []byte) []byte {
	b.CheckAround(key)
	return b.raw.Get(key)
}

// Put is [bolt.Bucket.Put].
func (b Bucket) Put(key, value []byte) error {
	b.CheckAround(key)
	return b.raw.Put(key, value)
}

// SetFillPercent sets how full bbolt leaves the pages that it splits in this transaction.
func (b Bucket) SetFillPercent(fill float64) { b.raw.FillPercent = fill }

// NextSequence is [bolt.Bucket.NextSequence].
func (b Bucket) NextSequence() (uint64, error) { return b.raw.NextSequence() }

// CheckAll checks every page of the bucket, and returns bbolt's own bucket. A caller needs that to delete keys, since
// bbolt then merges pages.
func (b Bucket) CheckAll() *bolt.Bucket {
	b.check(func(t tree) error { return t.checkAll(t.root, keyRange{}, 0) })
	return b.raw
}

// CheckAround checks the pages that bbolt needs to get or put key, and to step from there to the next or previous key.
func (b Bucket) CheckAround(key []byte) { b.checkAround(key) }

// checkAround returns the range of keys for which the same pages suffice.
func (b Bucket) checkAround(key []byte) (leaf keyRange) {
	b.check(func(t tree) (err error) {
		leaf, err = t.checkAround(key)
		return err
	})
	return leaf
}

func (b Bucket) check(f func(tree) error) {
	root := uint64(b.raw.Root())
	if root == 0 {
		return // the bucket is new, or inline in a page that the start has checked
	}
	if err := Guard(b.log.path, func() error { return f(b.log.treeAt(b.raw.Tx(), root)) }); err != nil {
		panic(abort{b.log.fail(err)})
	}
}

// Cursor is a [bolt.Cursor] over a [Bucket].
type Cursor struct {
	bucket Bucket
	raw    *bolt.Cursor
	leaf   keyRange // the keys from which a step needs no further check
}

// Cursor returns a cursor, which must first be moved by Seek or Last.
func (b Bucket) Cursor() *Cursor { return &Cursor{bucket: b, raw: b.raw.Cursor()} }

// Seek is [bolt.Cursor.Seek].
func (c *Cursor) Seek(key []byte) (k, v []byte) {
	c.leaf = c.bucket.checkAround(key)
	return c.arrive(c.raw.Seek(key))
}

// Last is [bolt.Cursor.Last]. The start has checked the last path of each tree.
func (c *Cursor) Last() (k, v []byte) {
	k, v = c.raw.Last()
	c.leaf = c.bucket.checkAround(k)
	return k, v
}

// Next is [bolt.Cursor.Next].
func (c *Cursor) Next() (k, v []byte) { return c.arrive(c.raw.Next()) }

// Prev is [bolt.Cursor.Prev].
func (c *Cursor) Prev() (k, v []byte) { return c.arrive(c.raw.Prev()) }

// arrive prepares the next step from k.
func (c *Cursor) arrive(k, v []byte) ([]byte, []byte) {
	if k != nil && !within(k, c.leaf.low, c.leaf.high) {
		c.leaf = c.bucket.checkAround(k)
	}
	return k, v
}
