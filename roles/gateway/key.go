package gateway

import (
	"context"
	"fmt"
	"sync"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/keys"
	"statnet/config"
	"statnet/crypto/he"
)

// Cipher encrypts vectors of small integers under one collective key. Every call returns a fresh
// ciphertext.
type Cipher interface {
	// EncryptProvable also returns the witness for a proof, which the caller must destroy.
	// truncated selects the encoding; see [fsm.Query.Truncated].
	EncryptProvable(values []uint16, truncated bool) (*Provable, error)
	// EncryptTruncated returns the encoding for an answer without a proof.
	EncryptTruncated(values []uint16) ([]byte, error)
}

// Provable is an unpublished ciphertext together with its encryption randomness.
type Provable struct {
	Bytes      []byte
	Ciphertext *he.Ciphertext // of which Bytes is the whole or the truncated encoding
	Key        keys.AnswerKey // the collective key, prepared for proofs
	Witness    *he.Witness
}

// Destroy zeroes a ciphertext that must not be published, and its witness.
func (p *Provable) Destroy() {
	clear(p.Bytes)
	p.Ciphertext.Destroy()
	p.Witness.Destroy()
}

// Keys provides the [Cipher] of each key generation.
type Keys interface {
	Cipher(ctx context.Context, k *fsm.Key) (Cipher, error)
	Close()
}

// keyring builds collective public keys from ledger records and verifiers' blobs. It caches the
// newest key with a pool of precomputed encryptions of zero.
type keyring struct {
	he      *he.Context
	cluster *config.Cluster
	fetch   keys.Fetch

	free       chan struct{} // a cancellable lock: its one token guards the fields below
	generation uint64        // of current
	current    *cipher
}

// NewKeys returns the [Keys] of a cluster. fetch retrieves blobs from the verifiers.
func NewKeys(hctx *he.Context, cluster *config.Cluster, fetch keys.Fetch) Keys {
	r := &keyring{he: hctx, cluster: cluster, fetch: fetch, free: make(chan struct{}, 1)}
	r.free <- struct{}{}
	return r
}

// Cipher returns the cipher for k. Only the newest generation has a pool; a query that names an
// older one is encrypted without. Keys are built one at a time, and waiting for another build
// ends with ctx.
func (r *keyring) Cipher(ctx context.Context, k *fsm.Key) (Cipher, error) {
	select {
	case <-r.free:
		defer func() { r.free <- struct{}{} }()
	case <-ctx.Done():
		return nil, fmt.Errorf("wait for the key that is being built: %w", context.Cause(ctx))
	}
	if r.current != nil && r.generation == k.Generation {
		return *r.current, nil
	}
	pk, err := keys.Public(ctx, r.he, r.cluster, k, r.fetch)
	if err != nil {
		return nil, err
	}
	if k.Generation < r.generation {
		e, err := r.he.NewEncryptor(pk, 0)
		return newCipher(e, pk), err
	}
	e, err := r.he.NewEncryptor(pk, he.DefaultPool)
	if err != nil {
		return nil, err
	}
	if r.current != nil {
		// Encryptions precomputed under a retired key must not stay in memory. A query that
		// still holds the old cipher retries.
		r.current.e.Close()
	}
	c := newCipher(e, pk)
	r.generation, r.current = k.Generation, &c
	return c, nil
}

// Close clears the pool.
func (r *keyring) Close() {
	<-r.free
	defer func() { r.free <- struct{}{} }()
	if r.current != nil {
		r.current.e.Close()
	}
	r.current, r.generation = nil, 0
}

type cipher struct {
	e     *he.Encryptor
	proof func() (keys.AnswerKey, error) // computed once per key, on first use
}

func newCipher(e *he.Encryptor, pk *he.PublicKey) cipher {
	return cipher{e, sync.OnceValues(func() (keys.AnswerKey, error) { return keys.PrepareKey(pk) })}
}

// EncryptProvable implements Cipher.
func (c cipher) EncryptProvable(values []uint16, truncated bool) (*Provable, error) {
	key, err := c.proof()
	if err != nil {
		return nil, err
	}
	ct, w, err := c.e.Encrypt(values)
	if err != nil {
		return nil, err
	}
	e := &Provable{Ciphertext: ct, Key: key, Witness: w}
	if truncated {
		e.Bytes = ct.Truncated(fsm.K)
	} else {
		e.Bytes = ct.Bytes()
	}
	return e, nil
}

// EncryptTruncated implements Cipher.
func (c cipher) EncryptTruncated(values []uint16) ([]byte, error) {
	return c.e.EncryptTruncated(values, fsm.K)
}

// prepareKeys builds each new key as soon as the ledger has it, so that queries find precomputed
// encryptions of zero.
func (g *Gateway) prepareKeys(ctx context.Context) error {
	defer g.Keys.Close()
	for have, wait := uint64(0), time.Duration(0); ; {
		var k *fsm.Key
		err := g.Ledger.Until(ctx, func(s *fsm.State) bool {
			var ok bool
			k, ok = s.CurrentKey()
			return ok && k.Generation > have
		})
		if err != nil {
			return err
		}
		_, err = g.Keys.Cipher(ctx, k)
		g.failures.noCollectiveKey.Store(err != nil)
		if err == nil {
			have, wait = k.Generation, 0
			g.Config.Log.Info("collective key ready", "key_epoch", k.Generation)
		} else if !backOff(ctx, &wait) {
			return ctx.Err()
		} else {
			g.Config.Log.Warn("collective key not ready", "key_epoch", k.Generation, "err", err)
		}
	}
}
