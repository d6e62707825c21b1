package double

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/verifier"
	"statnet/wire"
)

// postTimeout bounds one false proposal.
const postTimeout = 10 * time.Second

// proposer is a verifier that proposes a falsified list of answers in place of the honest one:
//
//	honest TALLY ─▶ its list ─line─▶ another list ─▶ its sum ─▶ approvals? ─▶ ledger
type proposer struct {
	verifier.Peers
	v    *verifier.Verifier
	what string                                                  // describes the proposal in the log
	line func(p *proposer, q *fsm.Query, i int, r *record.Reply) // changes a line of the list

	mu    sync.Mutex
	tried map[record.Hash]bool // by query; guarded by mu
}

// Approve implements verifier.Peers. It replaces this verifier's own first TALLY by the false one.
func (p *proposer) Approve(ctx context.Context, id string, t uint16, body []byte) ([]byte, error) {
	var b record.TallyBody
	if record.Type(t) != record.TypeTally || record.DecodeStrict(body, &b) != nil || b.Attempt != record.AttemptTotal || p.query(b.QueryID) == nil {
		return p.Peers.Approve(ctx, id, t, body)
	}
	p.falsifyTally(ctx, p.v.ID, b)
	return nil, errDouble
}

func (p *proposer) query(id record.Hash) (q *fsm.Query) {
	p.v.Ledger.View(func(s *fsm.State) { q, _ = s.Query(id) })
	return q
}

// falsifyTally proposes a falsified copy of an honest TALLY, whose list verifier by holds.
func (p *proposer) falsifyTally(ctx context.Context, by string, honest record.TallyBody) {
	list, err := p.v.Ledger.Blobs().Get(honest.List, record.MaxReplies)
	if err != nil {
		list, err = p.Peers.Blob(ctx, by, honest.List[:], record.MaxReplies)
	}
	if err != nil {
		return // the proposer is gone
	}
	if lines, err := record.DecodeReplies(list); err == nil {
		p.proposeOnce(ctx, p.query(honest.QueryID), lines, honest)
	}
}

// proposeOnce makes the false proposal, at most once per query.
func (p *proposer) proposeOnce(ctx context.Context, q *fsm.Query, lines []record.Reply, honest record.TallyBody) {
	p.mu.Lock()
	tried := p.tried[q.ID]
	p.tried[q.ID] = true
	p.mu.Unlock()
	if tried {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), postTimeout) // outlives the caller's timeout
	defer cancel()
	kind, body, err := p.falseBody(ctx, q, lines, honest)
	if err == nil {
		err = p.approveAndSubmit(ctx, kind, body)
	}
	logAttempt(p.v.Log, "to end a query with "+p.what, err)
}

// falseBody returns a TALLY for the falsified list, or an END if that list includes no answer.
func (p *proposer) falseBody(ctx context.Context, q *fsm.Query, lines []record.Reply, honest record.TallyBody) (record.Type, any, error) {
	for i := range lines {
		p.line(p, q, i, &lines[i])
	}
	list, err := record.EncodeReplies(lines)
	if err != nil {
		return 0, nil, err
	}
	digest := record.Hash(sha256.Sum256(list))
	if err := errors.Join(p.v.Ledger.PutBlob(digest, list), q.LoadAnswers(list)); err != nil {
		return 0, nil, err
	}
	if len(q.AcceptedGateways()) == 0 {
		return record.TypeEnd, record.EndBody{QueryID: q.ID, Outcome: record.OutcomeNoAnswers, List: digest}, nil
	}
	b := q.TallyBody(digest)
	b.Newest, b.Servers = honest.Newest, honest.Servers
	b.C0, b.C1, err = p.sumAnswers(ctx, q, lines)
	return record.TypeTally, b, err
}

// sumAnswers returns the hashes of the sum and stores its c0, which the querier would fetch.
func (p *proposer) sumAnswers(ctx context.Context, q *fsm.Query, lines []record.Reply) (c0, c1 record.Hash, err error) {
	all, err := ciphertextsOf(lines, func(ids [][]byte, got func(wire.Item) error) error { return p.fetchAnswers(ctx, q, ids, got) })
	if err != nil {
		return c0, c1, err
	}
	sum, err := sumOf(p.v.HE, q.KeyGeneration, all...)
	if err != nil {
		return c0, c1, err
	}
	c0, c1 = sum.Hashes()
	return c0, c1, p.v.Ledger.PutBlob(c0, sum.C0())
}

// fetchAnswers fetches answers from whichever verifiers have them.
func (p *proposer) fetchAnswers(ctx context.Context, q *fsm.Query, ids [][]byte, got func(wire.Item) error) error {
	var lacking []record.Hash
	for _, id := range ids {
		lacking = append(lacking, record.Hash(id))
	}
	for _, other := range p.v.Cluster.Verifiers {
		if len(lacking) == 0 {
			return nil
		}
		_ = p.Peers.GetHanded(ctx, other.ID, q.ID, slices.Clone(lacking), func(item wire.Item) error { // the next one may have more
			id := record.Hash(sha256.Sum256(item.Leaf))
			lacking = slices.DeleteFunc(lacking, func(h record.Hash) bool { return h == id })
			return got(item)
		})
	}
	if len(lacking) > 0 {
		return fmt.Errorf("no verifier has %d of the answers", len(lacking))
	}
	return nil
}

// approveAndSubmit asks the other verifiers for approval, and submits the record if it has a
// quorum.
func (p *proposer) approveAndSubmit(ctx context.Context, kind record.Type, body any) error {
	own, err := record.Approve(p.v.Origin, p.v.Signer, kind, body)
	if err != nil {
		return err
	}
	enc, err := record.EncodeStrict(body)
	if err != nil {
		return err
	}
	all, errs := []record.Approval{own}, []error{}
	for _, other := range p.v.Cluster.Verifiers {
		if other.ID == p.v.ID {
			continue
		}
		var a record.Approval
		data, err := p.Peers.Approve(ctx, other.ID, uint16(kind), enc)
		if err == nil {
			err = record.DecodeStrict(data, &a)
		}
		if err != nil {
			errs = append(errs, err)
			continue
		}
		all = append(all, a)
	}
	if len(all) < p.v.Cluster.Q() {
		return fmt.Errorf("%d of %d approvals: %w", len(all), p.v.Cluster.Q(), errs[0])
	}
	slices.SortFunc(all, func(a, b record.Approval) int { return strings.Compare(a.Path, b.Path) })
	var rec record.Payload
	switch b := body.(type) {
	case record.TallyBody:
		rec = &record.Tally{Body: b, Approvals: all}
	case record.EndBody:
		rec = &record.End{Body: b, Approvals: all}
	}
	leaf, err := record.Seal(p.v.Origin, p.v.Signer, rec)
	if err == nil {
		_, err = p.v.Ledger.Submit(ctx, leaf)
	}
	return err
}
