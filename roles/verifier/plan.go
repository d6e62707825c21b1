package verifier

import (
	"context"
	"slices"

	"statnet/chain/disclosure"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/wire"
)

// Plan completes a question that a querier wants to ask, with what its answer must leave out.
func (s service) Plan(ctx context.Context, query []byte) ([]byte, error) {
	return s.v.plan(ctx, wire.PeerFrom(ctx).Path(), query)
}

func (v *Verifier) plan(ctx context.Context, querier string, query []byte) ([]byte, error) {
	if err := v.updating(); err != nil {
		return nil, err
	}
	if err := v.checkRules(ctx, wire.CodePhase); err != nil { // released queriers print the text of this code
		return nil, err
	}
	p, err := record.DecodePayload(record.TypeQuery, query)
	if err != nil {
		return nil, refusal(fsm.Malformed, err.Error())
	}
	q := p.(*record.Query)
	silent, err := v.silentIn(ctx, q.After)
	if err != nil {
		return nil, err
	}
	var planned *disclosure.Planned
	v.Ledger.View(func(s *fsm.State) {
		if s.Proofs() && !v.caughtUp(s) {
			err = wire.NewError(wire.CodePhase, "%v", errBehind)
			return
		}
		planned, err = v.planner.Plan(s, querier, q, silent)
	})
	if err != nil {
		return nil, err
	}
	return planned.Marshal()
}

// silentIn lists the patients whose gateways were missing when an answer was too close to an
// earlier one: the question comes again without them.
func (v *Verifier) silentIn(ctx context.Context, question record.Hash) (out []record.Pseudonym, err error) {
	if question == (record.Hash{}) {
		return nil, nil
	}
	var q *fsm.Query
	v.Ledger.View(func(s *fsm.State) { q, _ = s.Query(question) })
	if q == nil || q.Outcome != record.OutcomeTooClose {
		return nil, refusal(fsm.Malformed, "the question that this one repeats was not too close to another")
	}
	list, err := v.find(ctx, q.Ending.List, record.MaxReplies, v.others()...)
	if err == nil {
		err = q.Take(list)
	}
	if err != nil {
		return nil, err
	}
	there := q.AcceptedGateways()
	for _, gateway := range q.Asked {
		if held, _ := q.Held(gateway); !slices.Contains(there, gateway) {
			out = append(out, held...)
		}
	}
	return out, nil
}

// asPlanned reports whether the question leaves out what it must, and nothing else. It is found
// once, best before there are other answers.
func (b *inbox) asPlanned(ctx context.Context) (bool, error) {
	b.planning.Lock()
	defer b.planning.Unlock()
	if b.planned != nil {
		return *b.planned, nil
	}
	silent, err := b.v.silentIn(ctx, b.q.Record.After)
	if err != nil {
		return false, err
	}
	if b.v.behind(b.q) {
		return false, errBehind
	}
	b.v.Ledger.View(func(s *fsm.State) {
		yes := b.v.planner.AsPlanned(s, b.q, silent)
		b.planned = &yes
	})
	return *b.planned, nil
}
