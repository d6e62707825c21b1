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

// Cipher encrypts vectors of small integers under one collective key. Every
// call gives a fresh ciphertext, with what a proof of it needs. The caller destroys the witness.
type Cipher interface {
	EncryptProvable(values []uint16) (*Provable, error)
}

// Provable is a ciphertext that nobody has seen yet, with the randomness that
// made it.
type Provable struct {
	Bytes      []byte
	Ciphertext *he.Ciphertext // the same
	Key        keys.AnswerKey // the collective key, prepared for proofs
	Witness    *he.Witness
}

// Destroy clears a ciphertext that shall not leave, and its witness.
func (p *Provable) Destroy() {
	clear(p.Bytes)
	p.Ciphertext.Destroy()
	p.Witness.Destroy()
}

// Keys makes the Cipher of a key generation.
type Keys interface {
	Cipher(ctx context.Context, k *fsm.Key) (Cipher, error)
	Close()
}

// keyring builds collective keys from the ledger's records and the verifiers'
// blobs, and keeps the newest one ready with a pool of encryptions of zero.
type keyring struct {
	he      *he.Context
	cluster *config.Cluster
	fetch   keys.Fetch

	free       chan struct{} // holds one token; who has it may use what follows
	generation uint64        // of current
	current    *cipher
}

// NewKeys returns the real Keys of a cluster; fetch asks the verifiers.
func NewKeys(hctx *he.Context, cluster *config.Cluster, fetch keys.Fetch) Keys {
	r := &keyring{he: hctx, cluster: cluster, fetch: fetch, free: make(chan struct{}, 1)}
	r.free <- struct{}{}
	return r
}

// Cipher returns the encryption under k's key. The pool belongs
// to the newest generation; a question that still names an older one is encrypted
// without. Only one key is built at a time, and nobody waits beyond ctx for it.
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
		// A question that holds the old one now asks again; encryptions made
		// ahead under a retired key must not stay in memory.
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
	proof func() (keys.AnswerKey, error) // once a key, and only when a proof is made
}

func newCipher(e *he.Encryptor, pk *he.PublicKey) cipher {
	return cipher{e, sync.OnceValues(func() (keys.AnswerKey, error) { return keys.PrepareKey(pk) })}
}

// EncryptProvable implements Cipher.
func (c cipher) EncryptProvable(values []uint16) (*Provable, error) {
	key, err := c.proof()
	if err != nil {
		return nil, err
	}
	ct, w, err := c.e.Encrypt(values)
	if err != nil {
		return nil, err
	}
	return &Provable{Bytes: ct.Bytes(), Ciphertext: ct, Key: key, Witness: w}, nil
}

// prepareKeys prepares each new key as soon as the ledger has it, so that a question
// finds encryptions of zero made ahead.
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
		g.setbacks.noCollectiveKey.Store(err != nil)
		if err == nil {
			have, wait = k.Generation, 0
			g.Config.Log.Info("collective key ready", "key_epoch", k.Generation)
		} else if !pause(ctx, &wait) {
			return ctx.Err()
		} else {
			g.Config.Log.Warn("collective key not ready", "key_epoch", k.Generation, "err", err)
		}
	}
}
