package querier

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/internal/node"
	"statnet/internal/node/clock"
	"statnet/internal/node/quorum"
	"statnet/stat"
)

const (
	submitTimeout   = 15 * time.Second // a question to be in the log
	registerTimeout = 10 * time.Second // a registered question to be co-signed
	closeGrace      = 15 * time.Second // after its timeout, a query to be closed

	maxReplans = 5 // times, if the ledger goes on meanwhile
)

// registeredQuery is a question that is on the co-signed ledger.
type registeredQuery struct {
	*draftQuery
	id   record.Hash
	leaf []byte
}

// register plans, signs and submits the question, and waits until it is co-signed; it is
// query step Q1. A plan that the ledger finds stale, because somebody has just been answered,
// is made once more.
func (q *Querier) register(ctx context.Context, ask Ask) (*registeredQuery, error) {
	r, err := q.submit(ctx, ask)
	for again := range maxReplans {
		refusal, ok := quorum.Refusal(err)
		if !ok || refusal.Code != fsm.Stale && refusal.Code != fsm.WrongPhase {
			break
		}
		q.Log.Debug("question was stale, planning again", "step", "Q1", "reason", refusal.Text)
		if !clock.Sleep(ctx, time.Duration(again)*200*time.Millisecond) {
			return nil, ctx.Err()
		}
		q.Verifiers.RotatePlanner() // the planning verifier may be behind, or may have named false leaves
		r, err = q.submit(ctx, ask)
	}
	if _, explained := errors.AsType[*cli.Error](err); explained {
		return nil, err
	}
	if refusal, ok := quorum.Refusal(err); ok {
		return nil, q.explainRefusal("register the question", refusal)
	}
	if err != nil {
		return nil, err
	}
	if err := q.waitForCosignatures(ctx, r); err != nil {
		return nil, err
	}
	q.notifyProgress(Progress{Stage: Registered, QueryID: r.id})
	q.Log.Debug("question registered", "query", shortID(r.id), "step", "Q1")
	return r, nil
}

// submit plans and submits once. Key and question are on disk before anyone
// hears of them, so that an interrupted query can be read later.
func (q *Querier) submit(ctx context.Context, ask Ask) (*registeredQuery, error) {
	if err := q.waitForLedger(ctx, fsm.Version); err != nil { // the key may have been retired since the last attempt
		return nil, err
	}
	q.refreshPolicy()
	coordinator, err := q.chooseCoordinator(ctx, ask.Question.Statistic)
	if err != nil && q.serversChanged(ctx) {
		coordinator, err = q.chooseCoordinator(ctx, ask.Question.Statistic)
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
		return nil, fmt.Errorf("seal the question: %w", err)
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
	if err := q.storeQuery(r, secret); err != nil {
		return nil, err
	}
	if err := q.linkAttempt(ask.attempts, r.id); err != nil {
		return nil, err
	}
	q.sent = r.id
	ctx, cancel := context.WithTimeout(ctx, submitTimeout)
	defer cancel()
	// Servers find the key there, and the proof of a share is about it.
	if err := q.Verifiers.PutBlob(ctx, p.record.QuerierKey[:], p.key.public()); err != nil {
		return nil, q.explainUnreachable(context.WithoutCancel(ctx), "register the question", err)
	}
	_, err = q.Verifiers.Submit(ctx, leaf)
	if _, refusal := quorum.Refusal(err); err != nil && !refusal {
		return nil, q.explainUnreachable(context.WithoutCancel(ctx), "register the question", err)
	}
	return r, err
}

// chooseCoordinator names the first server that answers. With fewer servers than can
// open, nothing is asked: the patients' budget would be spent for no answer. Of a course they
// open nothing.
func (q *Querier) chooseCoordinator(ctx context.Context, s stat.Statistic) (string, error) {
	need, task := q.Cluster.Opening.Threshold, "must open"
	if s == stat.Course {
		need, task = 1, "must pass the question on"
	}
	errs := node.Answering(ctx, len(q.Cluster.Servers), need, func(ctx context.Context, i int) error {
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
		return "", unavailableError("distribute: too few servers", fmt.Errorf("%d of %d servers reachable, %d %s; %s not: nothing was asked",
			len(up), len(errs), need, task, strings.Join(down, ", ")), "statnet status")
	}
	return record.RoleServer + "/" + up[0], nil
}

// waitForCosignatures waits until the question is below a co-signed checkpoint.
func (q *Querier) waitForCosignatures(ctx context.Context, r *registeredQuery) error {
	err := q.waitUntil(ctx, registerTimeout, func(s *fsm.State) bool { return s.Look(r.id) != nil })
	if err == nil || ctx.Err() != nil {
		return err
	}
	return unavailableError("register the question", fmt.Errorf(
		"it is in the log, but fewer than %d of %d verifiers co-signed it: %w", q.Cluster.Q(), q.Cluster.N(), err), reportCommand(r.id))
}

// waitForEnd follows the query until it is closed, at most for limit, and tells of its
// progress.
func (q *Querier) waitForEnd(ctx context.Context, r *registeredQuery, limit time.Duration) error {
	var last Progress
	err := q.waitUntil(ctx, limit, func(s *fsm.State) bool {
		query := s.Look(r.id)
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
	return unavailableError("wait for the answer", fmt.Errorf(
		"the query was not closed within %v: %w", limit.Round(time.Second), err), reportCommand(r.id))
}
