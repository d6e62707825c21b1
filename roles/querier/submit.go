package querier

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/node"
	"statnet/roles/node/clock"
	"statnet/roles/node/quorum"
	"statnet/roles/querier/failure"
	"statnet/stat"
)

const (
	submitTimeout   = 15 * time.Second // for a query to reach the ledger
	registerTimeout = 10 * time.Second // for a registered query to be co-signed
	closeGrace      = 15 * time.Second // for a query to be closed after its timeout

	maxReplans = 5 // limits how often a stale plan is made again
)

// registeredQuery is a query that has been signed and submitted to the ledger.
type registeredQuery struct {
	*draftQuery
	id   record.Hash
	leaf []byte
}

// register plans, signs and submits a query and waits until it is co-signed; it is query step Q1.
// If the ledger finds the plan stale, for example because another result was released meanwhile,
// register plans again, at most maxReplans times.
func (q *Querier) register(ctx context.Context, ask Request) (*registeredQuery, error) {
	r, err := q.submit(ctx, ask)
	for again := range maxReplans {
		refusal, ok := quorum.Refusal(err)
		if !ok || refusal.Code != fsm.Stale && refusal.Code != fsm.WrongPhase {
			break
		}
		q.Log.Debug("plan is stale, planning again", "step", "Q1", "reason", refusal.Text)
		if !clock.Sleep(ctx, time.Duration(again)*200*time.Millisecond) {
			return nil, ctx.Err()
		}
		q.finishReading(ctx)
		q.Verifiers.RotatePlanner() // the planning verifier may be behind, or may have named false leaves
		r, err = q.submit(ctx, ask)
	}
	if _, classified := errors.AsType[*failure.Error](err); classified {
		return nil, err
	}
	if refusal, ok := quorum.Refusal(err); ok {
		return nil, q.refusalError(registering, refusal)
	}
	if err != nil {
		return nil, err
	}
	if err := q.waitForCosignatures(ctx, r); err != nil {
		return nil, err
	}
	q.notifyProgress(Progress{Stage: Registered, QueryID: r.id})
	q.Log.Debug("query registered", "query", shortID(r.id), "step", "Q1")
	return r, nil
}

// submit plans and submits a query once. It stores the one-time key and the signed QUERY before it
// sends that record, so that the result of an interrupted query can be fetched later.
func (q *Querier) submit(ctx context.Context, ask Request) (*registeredQuery, error) {
	if err := q.waitForLedger(ctx, acceptsQueries); err != nil { // the key may have been retired since the last attempt
		return nil, err
	}
	q.refreshPolicy()
	coordinator, err := q.chooseCoordinator(ctx, ask.Spec.Statistic)
	if err != nil && q.serversChanged(ctx) {
		coordinator, err = q.chooseCoordinator(ctx, ask.Spec.Statistic)
	}
	if err != nil {
		return nil, err
	}
	p, err := q.planQuery(ctx, ask, coordinator)
	if err != nil {
		return nil, err
	}
	if err := ask.attempts.earlierFailure(p.record); err != nil {
		p.key.destroy()
		return nil, err
	}
	for _, w := range q.catchUpWarnings(ctx, p.plan.Asked, p.window, math.MaxUint64, q.Now()) {
		q.Log.Warn(w)
	}
	leaf, err := record.Seal(q.Origin, q.Signer, p.record)
	if err != nil {
		return nil, fmt.Errorf("sign the query: %w", err)
	}
	e, err := record.Decode(leaf)
	if err != nil {
		return nil, err
	}
	r := &registeredQuery{draftQuery: p, id: e.QueryID(), leaf: leaf}
	secret, err := p.key.secret()
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(q.queryDir(r.id), 0o700); err != nil { // a querier that can store nothing uploads nothing
		return nil, fmt.Errorf("store the query and its key: %w", err)
	}
	// Servers fetch the public key from the verifiers, and their key-switch proofs refer to it. It is of no
	// use without the QUERY, so it need not wait for the disk.
	uploading, stopUpload := context.WithTimeout(ctx, submitTimeout)
	defer stopUpload()
	var upload errgroup.Group
	upload.Go(func() error { return q.Verifiers.PutBlob(uploading, p.record.QuerierKey[:], p.key.public()) })
	if err = q.storeQuery(r, secret); err == nil {
		err = q.linkAttempt(ask.attempts, r.id)
	}
	if err != nil {
		stopUpload()
		_ = upload.Wait()
		return nil, err
	}
	q.sent = r.id
	if err := upload.Wait(); err != nil {
		return nil, q.unreachableError(context.WithoutCancel(ctx), registering, err)
	}
	ctx, cancel := context.WithTimeout(ctx, submitTimeout) // a slow disk must not use up the verifiers' time
	defer cancel()
	_, err = q.Verifiers.Submit(ctx, leaf)
	if _, refusal := quorum.Refusal(err); err != nil && !refusal {
		return nil, q.unreachableError(context.WithoutCancel(ctx), registering, err)
	}
	return r, err
}

// chooseCoordinator returns the path of the first reachable server. It fails if fewer servers are
// reachable than threshold decryption needs, because the query would spend the patients' budget
// without a result. A trend is not decrypted by servers, so one is enough for it.
func (q *Querier) chooseCoordinator(ctx context.Context, s stat.Statistic) (string, error) {
	need := q.Cluster.Decryption.Threshold
	if s == stat.Trend {
		need = 1
	}
	errs := node.Probe(ctx, len(q.Cluster.Servers), need, func(ctx context.Context, i int) error {
		return q.ServerUp(ctx, q.Cluster.Servers[i].ID)
	})
	var up, down []string
	for i, s := range q.Cluster.Servers {
		if errs[i] != nil {
			down = append(down, s.ID)
			q.Log.Debug("server does not answer", "server", s.ID, "err", errs[i])
			continue
		}
		up = append(up, s.ID)
	}
	if len(up) < need {
		return "", failure.New(failure.TooFewServers{Trend: s == stat.Trend, Servers: len(errs), Needed: need, Offline: down})
	}
	return record.RoleServer + "/" + up[0], nil
}

// waitForCosignatures blocks until a co-signed checkpoint covers the query.
func (q *Querier) waitForCosignatures(ctx context.Context, r *registeredQuery) error {
	err := q.waitUntil(ctx, registerTimeout, func(s *fsm.State) bool { return s.PeekQuery(r.id) != nil })
	if err == nil || ctx.Err() != nil {
		return err
	}
	return failure.Wrap(failure.NotCosigned{Query: r.id, Verifiers: q.Cluster.N(), Quorum: q.Cluster.Q()}, err)
}

// waitForEnd blocks until the query is closed, at most for limit, and reports its progress.
func (q *Querier) waitForEnd(ctx context.Context, r *registeredQuery, limit time.Duration) error {
	var last Progress
	err := q.waitUntil(ctx, limit, func(s *fsm.State) bool {
		query := s.PeekQuery(r.id)
		if query == nil {
			return false
		}
		if p := progressOf(query); p != last {
			last = p
			q.notifyProgress(p)
		}
		return query.Phase == fsm.Closed
	})
	if err == nil || ctx.Err() != nil {
		return err
	}
	return failure.Wrap(failure.NotClosed{Query: r.id, Waited: limit}, err)
}

// serversChanged brings the ledger copy up to date and reports whether it names other servers, or
// other addresses, than the querier has tried.
func (q *Querier) serversChanged(ctx context.Context) bool {
	tried := q.Cluster.Servers
	if !q.catchUp(ctx) {
		return false
	}
	q.refreshPolicy()
	return !slices.EqualFunc(tried, q.Cluster.Servers, func(a, b config.Server) bool { return a.ID == b.ID && a.Address == b.Address })
}

// keyRetiredError returns an error if a server's replacement has retired the collective key and
// the next one is not active yet, and otherwise nil.
func (q *Querier) keyRetiredError() error {
	var retired bool
	var awaited []string
	q.Ledger.View(func(s *fsm.State) {
		_, active := s.CurrentKey()
		retired, awaited = !active && s.RetiredThrough() > 0, s.AwaitedServers()
	})
	if !retired {
		return nil
	}
	return failure.New(failure.NoKey{Retired: true, Awaited: awaited})
}

// firstKeyError returns an error if the ledger has begun and has no collective key yet, and
// otherwise nil.
func (q *Querier) firstKeyError() (err error) {
	q.Ledger.View(func(s *fsm.State) {
		if _, active := s.CurrentKey(); !active && s.Size() > 0 && s.RetiredThrough() == 0 {
			err = failure.New(failure.NoKey{Awaited: s.AwaitedServers()})
		}
	})
	return err
}
