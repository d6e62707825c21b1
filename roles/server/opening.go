package server

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/keys"
	"statnet/chain/record"
	"statnet/crypto/he"
	"statnet/internal/node/queries"
	"statnet/wire"
)

// follow does this server's part in every open question. It has none while the ledger has
// older rules than this build.
func (s *Server) follow(ctx context.Context) error {
	if err := s.Ledger.Until(ctx, func(st *fsm.State) bool { return st.Rules() == fsm.Version }); err != nil {
		return err
	}
	return queries.Follow(ctx, s.Ledger, s.Log, func(id record.Hash) queries.Worker { return &opening{s: s, id: id} })
}

// opening is this server's part in one question. Verifiers add the answers up, and the
// servers that their TALLY names open the sum:
//
//	TALLY ─▶ list ─▶ answers ─check all, add─▶ share ─▶ verifiers
//
// Nothing of it is posted on the ledger. One goroutine uses an opening.
type opening struct {
	s  *Server
	id record.Hash

	tally uint64        // leaf of the TALLY that the rest is about
	share *wire.Item    // once it is made
	due   time.Time     // when to try again
	pause time.Duration // before the try after that
}

// firstPause is how long after a failed try, or after a share was handed in, there is
// another try if the question is still open. Each pause is twice as long as the one before:
// answers that are wrong stay so, and to fetch them all is work.
const firstPause = time.Second

// Step implements queries.Worker.
func (o *opening) Step(ctx context.Context, q *fsm.Query, log *slog.Logger) error {
	if err := o.s.learn(ctx, q, log); err != nil {
		return err
	}
	t := q.Newest()
	if t == nil || !slices.Contains(t.Servers, byte(o.s.index)) {
		return nil
	}
	if t.Leaf != o.tally {
		o.tally, o.share, o.due, o.pause = t.Leaf, nil, time.Time{}, firstPause
	}
	if time.Now().Before(o.due) {
		return nil
	}
	defer func() { o.due, o.pause = time.Now().Add(o.pause), 2*o.pause }()
	if o.share == nil {
		var err error
		if o.share, err = o.s.open(ctx, q, log); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, submitTimeout)
	defer cancel()
	if err := o.s.Verifiers.HandIn(ctx, q.Turns()[0], *o.share); err != nil {
		return fmt.Errorf("hand in the share: %w", err)
	}
	return nil
}

// End implements queries.Worker.
func (o *opening) End(*fsm.Query) {
	o.s.mu.Lock()
	defer o.s.mu.Unlock()
	delete(o.s.sent, o.id)
	delete(o.s.answers, o.id)
}

// open makes this server's share of the sum that the newest TALLY accepts, or finds the one
// that it has made, and signs it: query step Q7.
func (s *Server) open(ctx context.Context, q *fsm.Query, log *slog.Logger) (*wire.Item, error) {
	opener, to, err := s.keysOf(q)
	if err != nil {
		return nil, err
	}
	t := q.Newest()
	list, err := s.Verifiers.GetBlob(ctx, t.List[:], record.MaxReplies)
	if err != nil {
		return nil, fmt.Errorf("fetch the list of answers: %w", err)
	}
	if err := q.Take(list); err != nil {
		return nil, err
	}
	s.mu.Lock()
	s.answers[q.ID] = q.Answers // for the gate
	s.mu.Unlock()
	next, stop := s.checked(ctx, q)
	defer stop()
	share, err := opener.Share(ctx, keys.OpeningOf(q), to, next)
	if err != nil {
		return nil, fmt.Errorf("make share: %w", err)
	}
	log.Info("share made", "step", "Q7", "gateways", t.Gateways, "attempt", t.Attempt, "proven", len(share.Proof) > 0)
	r := &record.KeySwitch{QueryID: q.ID, Aggregate: t.Leaf, Share: share.Digest, ShareSize: uint64(len(share.Data)), Attempt: t.Attempt}
	item := &wire.Item{Blobs: [][]byte{share.Data}}
	if len(share.Proof) > 0 {
		r.Proof, r.ProofSize = he.DigestOf(share.Proof), uint64(len(share.Proof))
		item.Blobs = append(item.Blobs, share.Proof)
	}
	item.Leaf, err = record.Seal(s.Origin, s.Signer, r)
	return item, err
}

// keysOf returns this server's part of the question's key, and the key of who asks.
func (s *Server) keysOf(q *fsm.Query) (*he.Opener, *he.QuerierPublicKey, error) {
	opener := s.opener(q.KeyGeneration)
	if opener == nil {
		return nil, nil, fmt.Errorf("no part of key generation %d", q.KeyGeneration)
	}
	data, err := s.Vault.QuerierKey(q.ID)
	if err != nil {
		return nil, nil, err
	}
	to, err := s.HE.ParseQuerierKey(q.KeyGeneration, data)
	if err != nil {
		return nil, nil, fmt.Errorf("querier's key: %w", err)
	}
	return opener, to, nil
}
