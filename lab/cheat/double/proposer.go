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

// postTimeout bounds a lie.
const postTimeout = 10 * time.Second

// proposer is a verifier that puts a list of its own to the others, in the place of the honest
// one:
//
//	honest TALLY ─▶ its list ─line─▶ another list ─▶ its sum ─▶ approvals? ─▶ ledger
type proposer struct {
	verifier.Peers
	v    *verifier.Verifier
	what string                                                  // it proposes, for the log
	line func(p *proposer, q *fsm.Query, i int, r *record.Reply) // changes a line of the list

	mu    sync.Mutex
	tried map[record.Hash]bool // by question; guarded by mu
}

// Approve implements verifier.Peers: what this verifier was about to propose is not what the
// others are asked for.
func (p *proposer) Approve(ctx context.Context, id string, t uint16, body []byte) ([]byte, error) {
	var b record.TallyBody
	if record.Type(t) != record.TypeTally || record.DecodeStrict(body, &b) != nil || b.Attempt != record.AttemptTotal || p.query(b.QueryID) == nil {
		return p.Peers.Approve(ctx, id, t, body)
	}
	p.instead(ctx, p.v.ID, b)
	return nil, errDouble
}

func (p *proposer) query(id record.Hash) (q *fsm.Query) {
	p.v.Ledger.View(func(s *fsm.State) { q, _ = s.Query(id) })
	return q
}

// instead lies about the list of an honest TALLY, which by has.
func (p *proposer) instead(ctx context.Context, by string, honest record.TallyBody) {
	list, err := p.v.Ledger.Blobs().Get(honest.List, record.MaxReplies)
	if err != nil {
		list, err = p.Peers.Blob(ctx, by, honest.List[:], record.MaxReplies)
	}
	if err != nil {
		return // who has proposed it is gone
	}
	if lines, err := record.DecodeReplies(list); err == nil {
		p.propose(ctx, p.query(honest.QueryID), lines, honest)
	}
}

// propose puts the lie about a question to the others, once.
func (p *proposer) propose(ctx context.Context, q *fsm.Query, lines []record.Reply, honest record.TallyBody) {
	p.mu.Lock()
	tried := p.tried[q.ID]
	p.tried[q.ID] = true
	p.mu.Unlock()
	if tried {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), postTimeout) // who calls has given up before
	defer cancel()
	kind, body, err := p.lie(ctx, q, lines, honest)
	if err == nil {
		err = p.post(ctx, kind, body)
	}
	try(p.v.Log, "to end a question with "+p.what, err)
}

// lie is a TALLY of another list or sum, or the END of a question without valid answers.
func (p *proposer) lie(ctx context.Context, q *fsm.Query, lines []record.Reply, honest record.TallyBody) (record.Type, any, error) {
	for i := range lines {
		p.line(p, q, i, &lines[i])
	}
	list, err := record.EncodeReplies(lines)
	if err != nil {
		return 0, nil, err
	}
	digest := record.Hash(sha256.Sum256(list))
	if err := errors.Join(p.v.Ledger.PutBlob(digest, list), q.Take(list)); err != nil {
		return 0, nil, err
	}
	if len(q.AcceptedGateways()) == 0 {
		return record.TypeEnd, record.EndBody{QueryID: q.ID, Outcome: record.OutcomeNoAnswers, List: digest}, nil
	}
	b := q.TallyBody(digest)
	b.Newest, b.Servers = honest.Newest, honest.Servers
	b.C0, b.C1, err = p.add(ctx, q, lines)
	return record.TypeTally, b, err
}

// add gives the hashes of the sum, and keeps what the querier would ask for.
func (p *proposer) add(ctx context.Context, q *fsm.Query, lines []record.Reply) (c0, c1 record.Hash, err error) {
	all, err := ciphertextsOf(lines, func(ids [][]byte, got func(wire.Item) error) error { return p.fetch(ctx, q, ids, got) })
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

// fetch gets answers from whichever verifiers have them.
func (p *proposer) fetch(ctx context.Context, q *fsm.Query, ids [][]byte, got func(wire.Item) error) error {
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
		return fmt.Errorf("%d answers are nowhere", len(lacking))
	}
	return nil
}

// post asks the others to approve, and logs the record if a quorum does.
func (p *proposer) post(ctx context.Context, kind record.Type, body any) error {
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
