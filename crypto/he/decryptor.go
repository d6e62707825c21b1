package he

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
)

// Gate decides whether a threshold decryption is permitted, which this package
// cannot do. Admit returns nil only if this server itself has checked, on the
// cosigned ledger and nowhere else, that:
//
//   - the query is there, signed by an authorised querier, unexpired, of this
//     key generation, and it names the querier key of dec;
//   - every listed ciphertext is certified by a quorum of verifiers for this
//     query, from distinct gateways;
//   - the accepted answers cover as many patients as the policy demands;
//   - dec is what the ledger fixed, and if dec.Attempt is LastAttempt, the ledger
//     ordered this re-issue.
//
// Decrypting a sum that contains one uncertified ciphertext can leak the whole
// key.
type Gate interface {
	Admit(ctx context.Context, dec Decryption, octx Digest) error
}

// Decryptor is the only way to a key-switch share. It makes at most one per
// decryption context, stores it before it returns it, and never decrypts a
// ciphertext in two contexts. Safe for concurrent use: slow fetches run side by
// side, shares are made and stored one at a time.
type Decryptor struct {
	ctx  *Context
	gate Gate

	prover ShareProver // nil: shares are not proven

	mu  sync.Mutex
	key *ServerKey // guarded by mu, but for its immutable server, generation and committee
	log ShareLog   // guarded by mu
}

// NewDecryptor returns the Decryptor of a server key. Gate and log are
// required. With a prover every share has a proof, made and stored with it;
// without one (nil), none has.
func (c *Context) NewDecryptor(key *ServerKey, gate Gate, log ShareLog, prover ShareProver) (*Decryptor, error) {
	if key == nil || gate == nil || log == nil {
		return nil, errors.New("new decryptor: key, gate and share log are required")
	}
	if key.ctx.params.ID != c.params.ID {
		return nil, fmt.Errorf("new decryptor: %w", ErrParams)
	}
	return &Decryptor{ctx: c, key: key, gate: gate, log: log, prover: prover}, nil
}

// Share returns this server's share for a decryption. Next yields
// the encoded ciphertexts that dec lists, in that order, as this server itself
// fetched them.
//
// A share that was stored under the same context is returned as it was: making
// it again with fresh noise would let an observer average the noise away. Then
// neither gate nor next is asked, and the count of decryptions does not change.
//
// Any error means that no share was made, except an error of ShareLog.Store,
// after which the share may or may not be stored; calling again is safe.
func (p *Decryptor) Share(ctx context.Context, dec Decryption, to *QuerierPublicKey, next func() ([]byte, error)) (*Share, error) {
	dec = dec.clone() // the gate must judge what is decrypted, whatever the caller does meanwhile
	if to == nil || next == nil {
		return nil, errors.New("share: querier key and ciphertexts are required")
	}
	if err := p.checkOwn(&dec, to); err != nil {
		return nil, fmt.Errorf("share for query %x: %w", dec.Query[:8], err)
	}
	s, err := p.share(ctx, dec, to, next)
	if err != nil {
		return nil, fmt.Errorf("share for query %x: %w", dec.Query[:8], err)
	}
	return s, nil
}

// Close destroys the server key, after the share that is being made. Call it
// when the generation's last query is closed. Stored shares are still returned.
func (p *Decryptor) Close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.key.Destroy()
}

// checkOwn makes the checks that need neither ledger nor log.
func (p *Decryptor) checkOwn(dec *Decryption, to *QuerierPublicKey) error {
	if dec.Generation != p.key.Generation() || to.generation != dec.Generation {
		return fmt.Errorf("opening of generation %d, querier key of generation %d, server key of generation %d: %w", dec.Generation, to.generation, p.key.Generation(), ErrGeneration)
	}
	if to.ctx.params.ID != p.ctx.params.ID {
		return fmt.Errorf("querier key: %w", ErrParams)
	}
	if err := p.ctx.checkDecryption(p.key.Committee(), dec); err != nil {
		return err
	}
	if !slices.Contains(dec.Active, p.key.server) {
		return fmt.Errorf("server %d is not in %v: %w", p.key.server, dec.Active, ErrActiveSet)
	}
	if got := to.Digest(); got != dec.QuerierKey {
		return fmt.Errorf("querier key has digest %x, the query names %x: %w", got, dec.QuerierKey, ErrDigest)
	}
	return nil
}

func (p *Decryptor) share(ctx context.Context, dec Decryption, to *QuerierPublicKey, next func() ([]byte, error)) (*Share, error) {
	octx := p.ctx.DecryptionContext(dec)
	decrypted := Decrypted{Context: octx, Subject: p.ctx.subject(dec), Attempt: dec.Attempt, Active: dec.Active}
	if stored, err := p.recall(dec, decrypted); stored != nil || err != nil {
		return stored, err
	}
	if err := p.gate.Admit(ctx, dec.clone(), octx); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrGate, err)
	}
	sum, err := p.add(dec, next)
	if err != nil {
		return nil, err
	}
	return p.make(ctx, dec, decrypted, sum, to)
}

// recall returns the stored share of this context, if there is one, and
// otherwise whether the history allows one.
func (p *Decryptor) recall(dec Decryption, decrypted Decrypted) (*Share, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.lookUp(dec, decrypted)
}

// lookUp is recall with p.mu held.
func (p *Decryptor) lookUp(dec Decryption, decrypted Decrypted) (*Share, error) {
	stored, proof, found, err := p.log.Share(decrypted.Context)
	if err != nil {
		return nil, fmt.Errorf("look up stored share: %w", err)
	}
	if found {
		return p.newShare(decrypted.Context, stored, proof), nil
	}
	return nil, p.checkHistory(dec, decrypted)
}

// make looks again, since another call may have come first while this one
// fetched, then makes, proves and stores the share. History, count and Store
// see one state of the log because p.mu is held throughout. A share without its
// proof is never stored and never leaves.
func (p *Decryptor) make(ctx context.Context, dec Decryption, decrypted Decrypted, sum *Sum, to *QuerierPublicKey) (*Share, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if stored, err := p.lookUp(dec, decrypted); stored != nil || err != nil {
		return stored, err
	}
	var proof []byte
	b, err := p.key.makeShare(dec, sum, to, func(share []byte, m *mask) (err error) {
		if p.prover != nil {
			proof, err = p.prove(ctx, dec, sum, to, share, m)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	r := ShareRecord{Generation: dec.Generation, Decrypted: decrypted, Ciphertexts: dec.Ciphertexts, Share: b, Proof: proof}
	if err := p.log.Store(r); err != nil {
		return nil, fmt.Errorf("store share: %w", err)
	}
	return p.newShare(decrypted.Context, b, proof), nil
}

// prove shows that a share is right, with the statement that a verifier builds.
func (p *Decryptor) prove(ctx context.Context, dec Decryption, sum *Sum, to *QuerierPublicKey, share []byte, m *mask) ([]byte, error) {
	s, err := p.ctx.ShareStatement(p.key.crs, dec, p.key.server, p.key.reveals, sum, to, share)
	if err != nil {
		return nil, err
	}
	w, err := p.key.shareWitness(dec.Active, m)
	if err != nil {
		return nil, err
	}
	defer w.Destroy()
	proof, err := p.prover.ProveShare(ctx, s, w)
	if err != nil {
		return nil, fmt.Errorf("prove share: %w", err)
	}
	return proof, nil
}

func (p *Decryptor) newShare(octx Digest, b, proof []byte) *Share {
	return &Share{Server: p.key.server, Context: octx, Digest: DigestOf(b), Data: b, Proof: proof}
}

// checkHistory refuses a decryption beyond MaxDecryptions, and one that contains a
// ciphertext of another decryption. The exception is a re-issue: same query, list,
// sum and key, next attempt, other active set.
func (p *Decryptor) checkHistory(dec Decryption, decrypted Decrypted) error {
	n, err := p.log.Decryptions(dec.Generation)
	if err != nil {
		return fmt.Errorf("count openings: %w", err)
	}
	if n >= MaxDecryptions {
		return fmt.Errorf("%d openings in generation %d: %w", n, dec.Generation, ErrExhausted)
	}
	for i, d := range dec.Ciphertexts {
		last, found, err := p.log.Last(d)
		if err != nil {
			return fmt.Errorf("look up ciphertext %d: %w", i, err)
		}
		reissue := last.Subject == decrypted.Subject && last.Attempt+1 == dec.Attempt && !slices.Equal(last.Active, dec.Active)
		if found && !reissue {
			return fmt.Errorf("ciphertext %d (%x) under %x: %w", i, d[:8], last.Context[:8], ErrDecrypted)
		}
	}
	return nil
}

// add fetches, checks and adds every listed ciphertext, and compares the sum
// with the one on the ledger.
func (p *Decryptor) add(dec Decryption, next func() ([]byte, error)) (*Sum, error) {
	sum, err := p.ctx.NewSum(dec.Generation, dec.K)
	if err != nil {
		return nil, err
	}
	for i, want := range dec.Ciphertexts {
		b, err := next()
		if err != nil {
			return nil, fmt.Errorf("fetch ciphertext %d: %w", i, err)
		}
		if got := DigestOf(b); got != want {
			return nil, fmt.Errorf("ciphertext %d is %x, listed is %x: %w", i, got[:8], want[:8], ErrDigest)
		}
		if err := sum.AddEncoded(b); err != nil {
			return nil, err
		}
	}
	if c0, c1 := sum.Hashes(); c0 != dec.C0 || c1 != dec.C1 {
		return nil, fmt.Errorf("sum of %d ciphertexts differs from the certified one: %w", sum.n, ErrDigest)
	}
	return sum, nil
}
