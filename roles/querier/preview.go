package querier

import (
	"context"
	"math"
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/stat"
)

// Forecast is the verdict that a query would get now, provided that its gateways and the servers
// answer.
type Forecast struct {
	Unknown  string     // why the verdict cannot be known in advance; empty if it is known
	Partial  *Shortfall // nil if the result would cover all requested time
	LeftOut  *LeftOut   // nil if disclosure control would suppress nothing
	Warnings []string
	cli.Marking

	planned    *planned
	incomplete bool // the query would exit with code 3
}

// Reasons why the verdict cannot be known in advance.
const (
	unknownOffline  = "no verifier answers"
	unknownLedger   = "the ledger is not available, is being updated, or has no usable collective key"
	unknownPlan     = "no verifier returned a plan"
	unknownSeries   = "each hour of a series is planned after the result of the hour before"
	unknownUnproven = "without proofs, only the gateways' answers show who recorded when"
	unknownNoData   = "no heartbeats of this window are committed so far"
)

// Preview predicts the verdict on a query without registering it. The ledger's follower must be
// running. A refusal that the query would meet is returned as the same error. The forecast is
// never nil: if its Unknown is set, an error rests on a copy of the policy that may be outdated.
func (q *Querier) Preview(ctx context.Context, ask Ask) (*Forecast, error) {
	var key *fsm.Key
	err := q.Ledger.Until(ctx, func(s *fsm.State) bool {
		key, _ = s.CurrentKey()
		return key != nil && s.Rules() == fsm.Version
	})
	if err != nil || key.Reserved >= fsm.MaxOpenings && ask.Question.Statistic != stat.Course {
		return q.previewByPolicy(ask, unknownLedger)
	}
	f, err := q.previewByPolicy(ask, "")
	if err != nil {
		return f, err
	}
	if ask.Question.Statistic == series {
		f.Unknown = unknownSeries
		return f, nil
	}
	p := f.planned
	if err := q.fetchPlan(ctx, p); err != nil {
		if code := cli.CodeOf(err); code == cli.Refused || code == cli.NotAuthorised {
			return f, err
		}
		q.Log.Debug("no plan for the preview", "err", err)
		f.Unknown = unknownPlan
		return f, nil
	}
	switch cohort := p.record.Cohort != ""; {
	case cohort && !key.Proven() && (!p.plan.Individual || ask.Question.Statistic == stat.Profile):
		f.Unknown = unknownUnproven
	case cohort && p.covered.Recorded == 0:
		f.Unknown = unknownNoData
	default:
		q.predictCoverage(ctx, f, key.Proven())
	}
	return f, nil
}

// previewByPolicy checks a query against this machine's copy of the policy only.
func (q *Querier) previewByPolicy(ask Ask, unknown string) (*Forecast, error) {
	p, err := q.draft(ask, q.anyServer())
	if err != nil {
		return &Forecast{Unknown: unknown}, err
	}
	return &Forecast{Unknown: unknown, Marking: cli.Mark(p.individualLevel()), planned: p}, nil
}

// predictCoverage adds to a forecast what the result would lack.
func (q *Querier) predictCoverage(ctx context.Context, f *Forecast, proven bool) {
	p := f.planned
	if id, err := parseID(p.covered.Near); err == nil && id != (record.Hash{}) {
		_ = q.until(ctx, nearTimeout, func(s *fsm.State) bool { return s.Look(id) != nil }) // otherwise the text does not name it
	}
	var late backlog
	if proven {
		late = q.findBacklog(ctx, p.plan.Asked, p.window, math.MaxUint64, q.Now(), longestLag)
	}
	holders := q.currentHolders()
	f.LeftOut = q.leftOut(p.record, p.covered, p.plan.Individual)
	f.Partial = q.measureTime(p.record, holders, p.plan.Asked, late).shortfall(p.window, f.LeftOut)
	f.Warnings = slices.Concat(late.catchingUp, late.lagging)
	f.incomplete = len(late.catchingUp) > 0 || slices.ContainsFunc(p.plan.Patients, func(patient record.Pseudonym) bool {
		gateway, held := holders[patient]
		_, asked := slices.BinarySearch(p.plan.Asked, gateway)
		return held && !asked
	})
}

// currentHolders maps each patient to a gateway of the roster, or to the removed one that held the
// patient last.
func (q *Querier) currentHolders() map[record.Pseudonym]string {
	holders := map[record.Pseudonym]string{}
	for _, g := range q.Cluster.Gateways {
		for _, id := range g.Patients {
			if p := record.PseudonymOf(q.Cluster.Name, id); !g.Removed || holders[p] == "" {
				holders[p] = record.RoleGateway + "/" + g.ID
			}
		}
	}
	return holders
}
