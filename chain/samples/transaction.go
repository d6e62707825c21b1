package samples

import (
	"context"

	bolt "go.etcd.io/bbolt"

	"statnet/internal/disk"
)

// transaction reaches the file only through buckets that check their pages.
type transaction struct {
	db  *disk.Log
	raw *bolt.Tx
}

func (tx transaction) bucket(name string) disk.Bucket { return tx.db.Bucket(tx.raw, name) }

func (x *Index) view(f func(transaction) error) error {
	return x.db.View(func(raw *bolt.Tx) error { return f(transaction{x.db, raw}) })
}

func (x *Index) update(f func(transaction) error) error {
	return x.db.Update(func(raw *bolt.Tx) error { return f(transaction{x.db, raw}) })
}

// Damage returns the error for a damaged page or value that a call has met, or nil. That call and all later ones have found
// nothing, so the caller must not act on their results.
func (x *Index) Damage() error { return x.db.Damage() }

// AwaitDamage blocks until [Index.Damage] returns an error, and returns that. It returns nil if ctx ends first.
func (x *Index) AwaitDamage(ctx context.Context) error { return x.db.AwaitDamage(ctx) }
