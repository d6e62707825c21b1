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
//     key generation, and it names the querier key of o;
//   - every listed ciphertext is certified by a quorum of verifiers for this
//     query, from distinct gateways;
//   - the accepted answers cover as many patients as the policy demands;
//   - o is what the ledger fixed, and if o.Attempt is LastAttempt, the ledger
//     ordered this re-issue.
//
// Decrypting a sum that contains one uncertified ciphertext can leak the whole
// key.
type Gate interface {
	Admit(ctx context.Context, o Opening, octx Digest) error
}

// Opener is the only way to a key-switch share. It makes at most one per
// opening context, stores it before it returns it, and never opens a ciphertext
// in two contexts. Safe for concurrent use: slow fetches run side by side,
// shares are made and stored one at a time.
type Opener struct {
	ctx  *Context
	gate Gate

	prover ShareProver // nil: shares are not proven

	mu  sync.Mutex
	key *ServerKey // guarded by mu, but for its immutable server, generation and committee
	log ShareLog   // guarded by mu
}

// NewOpener returns the Opener of a server key. Gate and log are required. With
// a prover every share has a proof, made and stored with it; without one
// (nil), none has.
func (c *Context) NewOpener(key *ServerKey, gate Gate, log ShareLog, prover ShareProver) (*Opener, error) {
	if key == nil || gate == nil || log == nil {
		return nil, errors.New("new opener: key, gate and share log are required")
	}
	if key.ctx.params.ID != c.params.ID {
		return nil, fmt.Errorf("new opener: %w", ErrParams)
	}
	return &Opener{ctx: c, key: key, gate: gate, log: log, prover: prover}, nil
}

// Share returns this server's share for an opening. Next yields
// the encoded ciphertexts that o lists, in that order, as this server itself
// fetched them.
//
// A share that was stored under the same context is returned as it was: making
// it again with fresh noise would let an observer average the noise away. Then
// neither gate nor next is asked, and the count of openings does not change.
//
// Any error means that no share was made, except an error of ShareLog.Store,
// after which the share may or may not be stored; calling again is safe.
func (p *Opener) Share(ctx context.Context, o Opening, to *QuerierPublicKey, next func() ([]byte, error)) (*Share, error) {
	o = o.clone() // the gate must judge what is opened, whatever the caller does meanwhile
	if to == nil || next == nil {
		return nil, errors.New("share: querier key and ciphertexts are required")
	}
	if err := p.checkOwn(&o, to); err != nil {
		return nil, fmt.Errorf("share for query %x: %w", o.Query[:8], err)
	}
	s, err := p.share(ctx, o, to, next)
	if err != nil {
		return nil, fmt.Errorf("share for query %x: %w", o.Query[:8], err)
	}
	return s, nil
}

// Close destroys the server key, after the share that is being made. Call it
// when the generation's last query is closed. Stored shares are still returned.
func (p *Opener) Close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.key.Destroy()
}

// checkOwn makes the checks that need neither ledger nor log.
func (p *Opener) checkOwn(o *Opening, to *QuerierPublicKey) error {
	if o.Generation != p.key.Generation() || to.generation != o.Generation {
		return fmt.Errorf("opening of generation %d, querier key of generation %d, server key of generation %d: %w", o.Generation, to.generation, p.key.Generation(), ErrGeneration)
	}
	if to.ctx.params.ID != p.ctx.params.ID {
		return fmt.Errorf("querier key: %w", ErrParams)
	}
	if err := p.ctx.checkOpening(p.key.Committee(), o); err != nil {
		return err
	}
	if !slices.Contains(o.Active, p.key.server) {
		return fmt.Errorf("server %d is not in %v: %w", p.key.server, o.Active, ErrActiveSet)
	}
	if got := to.Digest(); got != o.QuerierKey {
		return fmt.Errorf("querier key has digest %x, the query names %x: %w", got, o.QuerierKey, ErrDigest)
	}
	return nil
}

func (p *Opener) share(ctx context.Context, o Opening, to *QuerierPublicKey, next func() ([]byte, error)) (*Share, error) {
	octx := p.ctx.OpeningContext(o)
	opened := Opened{Context: octx, Subject: p.ctx.subject(o), Attempt: o.Attempt, Active: o.Active}
	if stored, err := p.recall(o, opened); stored != nil || err != nil {
		return stored, err
	}
	if err := p.gate.Admit(ctx, o.clone(), octx); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrGate, err)
	}
	sum, err := p.add(o, next)
	if err != nil {
		return nil, err
	}
	return p.make(ctx, o, opened, sum, to)
}

// recall returns the stored share of this context, if there is one, and
// otherwise whether the history allows one.
func (p *Opener) recall(o Opening, opened Opened) (*Share, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.lookUp(o, opened)
}

// lookUp is recall with p.mu held.
func (p *Opener) lookUp(o Opening, opened Opened) (*Share, error) {
	stored, proof, found, err := p.log.Share(opened.Context)
	if err != nil {
		return nil, fmt.Errorf("look up stored share: %w", err)
	}
	if found {
		return p.newShare(opened.Context, stored, proof), nil
	}
	return nil, p.checkHistory(o, opened)
}

// make looks again, since another call may have come first while this one
// fetched, then makes, proves and stores the share. History, count and Store
// see one state of the log because p.mu is held throughout. A share without its
// proof is never stored and never leaves.
func (p *Opener) make(ctx context.Context, o Opening, opened Opened, sum *Sum, to *QuerierPublicKey) (*Share, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if stored, err := p.lookUp(o, opened); stored != nil || err != nil {
		return stored, err
	}
	var proof []byte
	b, err := p.key.makeShare(o, sum, to, func(share []byte, m *mask) (err error) {
		if p.prover != nil {
			proof, err = p.prove(ctx, o, sum, to, share, m)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	r := ShareRecord{Generation: o.Generation, Opened: opened, Ciphertexts: o.Ciphertexts, Share: b, Proof: proof}
	if err := p.log.Store(r); err != nil {
		return nil, fmt.Errorf("store share: %w", err)
	}
	return p.newShare(opened.Context, b, proof), nil
}

// prove shows that a share is right, with the statement that a verifier builds.
func (p *Opener) prove(ctx context.Context, o Opening, sum *Sum, to *QuerierPublicKey, share []byte, m *mask) ([]byte, error) {
	s, err := p.ctx.ShareStatement(p.key.crs, o, p.key.server, p.key.reveals, sum, to, share)
	if err != nil {
		return nil, err
	}
	w, err := p.key.shareWitness(o.Active, m)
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

func (p *Opener) newShare(octx Digest, b, proof []byte) *Share {
	return &Share{Server: p.key.server, Context: octx, Digest: DigestOf(b), Data: b, Proof: proof}
}

// checkHistory refuses an opening beyond MaxOpenings, and one that contains a
// ciphertext of another opening. The exception is a re-issue: same query, list,
// sum and key, next attempt, other active set.
func (p *Opener) checkHistory(o Opening, opened Opened) error {
	n, err := p.log.Openings(o.Generation)
	if err != nil {
		return fmt.Errorf("count openings: %w", err)
	}
	if n >= MaxOpenings {
		return fmt.Errorf("%d openings in generation %d: %w", n, o.Generation, ErrExhausted)
	}
	for i, d := range o.Ciphertexts {
		last, found, err := p.log.Last(d)
		if err != nil {
			return fmt.Errorf("look up ciphertext %d: %w", i, err)
		}
		reissue := last.Subject == opened.Subject && last.Attempt+1 == o.Attempt && !slices.Equal(last.Active, o.Active)
		if found && !reissue {
			return fmt.Errorf("ciphertext %d (%x) under %x: %w", i, d[:8], last.Context[:8], ErrOpened)
		}
	}
	return nil
}

// add fetches, checks and adds every listed ciphertext, and compares the sum
// with the one on the ledger.
func (p *Opener) add(o Opening, next func() ([]byte, error)) (*Sum, error) {
	sum, err := p.ctx.NewSum(o.Generation, o.K)
	if err != nil {
		return nil, err
	}
	for i, want := range o.Ciphertexts {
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
	if c0, c1 := sum.Hashes(); c0 != o.C0 || c1 != o.C1 {
		return nil, fmt.Errorf("sum of %d ciphertexts differs from the certified one: %w", sum.n, ErrDigest)
	}
	return sum, nil
}
