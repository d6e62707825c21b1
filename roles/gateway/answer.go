package gateway

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/crypto/he"
	"statnet/internal/node"
	"statnet/internal/node/clock"
	"statnet/roles/gateway/intake"
	"statnet/store"
)

// answer does query step Q4 for one task: check, compute, encrypt, seal, store,
// send. What was stored before is sent again as it is: a second encryption of
// one answer would give away the difference, and another record under the same
// key would be evidence against this gateway.
func (g *Gateway) answer(ctx context.Context, t Task) error {
	q, err := g.registered(ctx, t)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, g.remaining(q))
	defer cancel()
	a, ok, err := g.Store.Answer(t.QueryID)
	if err != nil {
		return fmt.Errorf("look for an earlier answer: %w", err)
	}
	switch {
	case q.Phase == fsm.Closed:
		return errors.New("question is closed: there is nobody to send an answer to")
	case !ok:
		if a, err = g.make(ctx, q); err != nil {
			return err
		}
	}
	if err := g.Link.Claim(ctx); err != nil {
		return fmt.Errorf("wait for the stream to %s: %w", g.homeOf(q), err)
	}
	g.step(q.ID).Debug("sending", "parts", len(a.Parts), "again", ok)
	return g.send(ctx, q, a)
}

// registered checks the ticket and waits until this gateway's own copy of the
// ledger holds the question. What the server says counts for
// nothing here.
func (g *Gateway) registered(ctx context.Context, t Task) (*fsm.Query, error) {
	ctx, cancel := context.WithTimeout(ctx, g.ticketTimeout(t))
	defer cancel()
	rec, leaf, err := g.Ledger.CheckTicket(ctx, t.Ticket, g.Config.Clock.Now())
	if err != nil {
		return nil, fmt.Errorf("check ticket: %w", err)
	}
	var q *fsm.Query
	var answers bool
	err = g.Ledger.Until(ctx, func(s *fsm.State) bool {
		found, ok := s.Query(t.QueryID)
		q, answers = found, s.Rules() == fsm.Version // a build serves queries under its own rules only
		return ok || s.Size() > leaf
	})
	switch {
	case err != nil:
		return nil, fmt.Errorf("wait for leaf %d: %w", leaf, err)
	case !answers:
		return nil, errors.New(chain.Updating)
	case q == nil:
		return nil, fmt.Errorf("leaf %d is not question %x, which the task names", leaf, t.QueryID[:8])
	case q.Leaf != leaf || q.Record.Nonce != rec.Nonce:
		return nil, fmt.Errorf("ticket is for another question than %x", t.QueryID[:8])
	}
	return q, nil
}

// make prepares the answer, or the refusal, and stores it before anyone sees
// it.
func (g *Gateway) make(ctx context.Context, q *fsm.Query) (store.Answer, error) {
	if q.Phase != fsm.Open {
		return store.Answer{}, fmt.Errorf("question is in %s: too late to answer", q.Phase)
	}
	if err := g.signedElsewhere(ctx, q); err != nil {
		return store.Answer{}, err
	}
	// Leave time to send what is computed.
	work, cancel := context.WithTimeout(ctx, g.remaining(q)*3/4)
	defer cancel()
	a, err := g.prepareAgain(work, q)
	if err != nil {
		a, err = g.refuse(ctx, q, err)
	}
	if err != nil {
		return store.Answer{}, err
	}
	return g.save(q, a)
}

const (
	firstPause = 100 * time.Millisecond
	maxPause   = 2 * time.Second
)

// pause waits between two tries, longer each time, and reports whether ctx
// still lives.
func pause(ctx context.Context, d *time.Duration) bool {
	*d = min(max(2**d, firstPause), maxPause)
	return clock.Sleep(ctx, *d)
}

// save stores an answer, or a refusal if it would exceed a patient's budget.
func (g *Gateway) save(q *fsm.Query, a store.Answer) (store.Answer, error) {
	err := g.Store.SaveAnswer(q.ID, a)
	if errors.Is(err, store.ErrBudget) {
		g.step(q.ID).Warn("declined", "outcome", outcomeText(record.DeclinedBudget))
		if a, err = g.refusal(q, record.DeclinedBudget); err == nil {
			err = g.Store.SaveAnswer(q.ID, a)
		}
		return a, err
	}
	if err != nil {
		return store.Answer{}, fmt.Errorf("store answer: %w", err)
	}
	g.watchQuestions(q.ID)
	return a, nil
}

// prepareAgain repeats prepare, until ctx ends, after errors that another try may not meet: the
// verifiers could not be reached for the key, or the key was replaced by a newer one meanwhile.
func (g *Gateway) prepareAgain(ctx context.Context, q *fsm.Query) (store.Answer, error) {
	var wait time.Duration
	for {
		a, err := g.prepare(ctx, q)
		if !temporary(err) || !pause(ctx, &wait) {
			return a, err
		}
		g.step(q.ID).Debug("trying again", "err", err)
	}
}

func temporary(err error) bool { return errors.Is(err, node.ErrNoBlob) || errors.Is(err, he.ErrClosed) }

// prepare makes an answer. Policy and fit come first, so a refused question
// reads no sum and makes no ciphertext. With proofs nothing that was not accepted before the
// question can get into the answer.
//
//	question ─▶ plan ─▶ sums of each patient ─▶ parts: encrypted, proven ─▶ record, signed
//	                 └▶ a course: committed states ─▶ sealed to the querier ─┘
func (g *Gateway) prepare(ctx context.Context, q *fsm.Query) (a store.Answer, err error) {
	p, err := g.plan(q)
	if err != nil {
		return a, err
	}
	make := g.encrypted
	if q.Course() {
		make = g.sealed
	}
	parts, all, unreadable, err := make(ctx, p)
	if err != nil {
		return a, err
	}
	rec := &record.Answer{QueryID: q.ID, Outcome: record.Answered, ProofSystem: q.ProofSystem(), HomeServer: g.homeOf(q)}
	for part := range slices.Chunk(all, p.partSize) {
		made := parts[len(rec.Parts)]
		line := record.Part{Ciphertext: made.Digest, Patients: each(part, pseudonymOf)}
		if q.Proven() {
			line.Proof, line.ProofSize = blobDigest(made.Proof), uint64(len(made.Proof))
		}
		rec.Parts = append(rec.Parts, line)
	}
	a.Parts = parts
	patients := slices.Compact(each(all, memberOf))
	if rec.Synthetic, err = g.madeUp(patients); err != nil {
		return a, err
	}
	if err := g.describe(rec, p, all, unreadable); err != nil {
		return store.Answer{}, err
	}
	a.Spent = g.spending(p, patients)
	if a.Leaf, err = record.Seal(g.origin, g.Signer, rec); err != nil {
		return a, err
	}
	g.step(q.ID).Info("encrypted", "parts", len(a.Parts), "patients", len(patients), "epochs", p.to-p.from, "proven", q.Proven())
	return a, nil
}

// encrypted are the sums of those who take part, under the collective key: one ciphertext for each
// partSize of all.
func (g *Gateway) encrypted(ctx context.Context, p *plan) (parts []store.Part, all []place, unreadable uint64, err error) {
	cipher, err := g.cipher(ctx, p.query)
	if err != nil {
		return nil, nil, 0, err
	}
	if all, unreadable, err = g.sums(ctx, p); err != nil {
		return nil, nil, 0, err
	}
	for part := range slices.Chunk(all, p.partSize) {
		made, err := g.makePart(ctx, p, cipher, len(parts), part)
		if err != nil {
			return nil, nil, 0, fmt.Errorf("part %d: %w", len(parts), err)
		}
		parts = append(parts, made)
	}
	return parts, all, unreadable, nil
}

// describe says in an ANSWER what verifiers must know of the patients in it, and of those who are
// missing.
func (g *Gateway) describe(rec *record.Answer, p *plan, all []place, unreadable uint64) error {
	if p.query.Proven() { // verifiers know from the commitments who is in a cell
		rec.Opened = fsm.Opened(each(all, boundOf))
		g.Ledger.View(func(s *fsm.State) { rec.Omitted, rec.Anew = s.Missing(p.query, g.path, rec.AllPatients()) })
		return nil
	}
	rec.Omitted = unreadable
	if !p.query.Declares() {
		return nil
	}
	rec.Recorded = each(all, func(x place) record.Epochs { return record.EncodeEpochs(x.recorded) })
	if size, limit := rec.DeclaredSize(), p.query.MaxDeclared(); size > limit {
		return decline(record.DeclinedPolicy, "the recorded epochs of %d patients take %d bytes, limit %d: the window is too long", len(all), size, limit)
	}
	return nil
}

// madeUp counts the patients with a made-up heart.
func (g *Gateway) madeUp(patients []member) (n uint64, err error) {
	for _, m := range patients {
		state, err := g.Store.State(m.id)
		if err != nil && !store.IsUnreadable(err) { // her source is not known any more
			return 0, err
		}
		if intake.Synthetic(state) {
			n++
		}
	}
	return n, nil
}

// cipher is the encryption under the key that the question names, as this
// gateway's own copy of the ledger has it.
func (g *Gateway) cipher(ctx context.Context, q *fsm.Query) (Cipher, error) {
	var key *fsm.Key
	g.Ledger.View(func(s *fsm.State) { key, _ = s.Key(q.KeyGeneration) })
	if key == nil || key.Status != fsm.KeyActive || key.ActiveLeaf != q.Record.KeyLeaf {
		return nil, fmt.Errorf("key of leaf %d is not active", q.Record.KeyLeaf)
	}
	c, err := g.Keys.Cipher(ctx, key)
	if err != nil {
		return nil, fmt.Errorf("collective key of generation %d: %w", q.KeyGeneration, err)
	}
	return c, nil
}

// homeOf is the server that adds this gateway's answer to q, as the ledger had
// it when q was registered.
func (g *Gateway) homeOf(q *fsm.Query) string {
	if _, home := q.Held(g.path); home != "" {
		return home
	}
	return g.home
}
