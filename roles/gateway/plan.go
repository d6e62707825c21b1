package gateway

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/stat"
	"statnet/store"
)

// declined is a question that this gateway will not answer. The outcome goes
// on the ledger; the reason stays in this gateway's log.
type declined struct {
	outcome record.AnswerOutcome
	reason  error // names patients by pseudonym only
}

// Error implements error.
func (d *declined) Error() string { return outcomeText(d.outcome) + ": " + d.reason.Error() }

// Unwrap gives the reason.
func (d *declined) Unwrap() error { return d.reason }

func decline(o record.AnswerOutcome, format string, args ...any) error {
	return &declined{o, fmt.Errorf(format, args...)}
}

// outcomeText is an outcome for the log.
func outcomeText(o record.AnswerOutcome) string {
	switch o {
	case record.DeclinedPolicy:
		return "declined: policy"
	case record.DeclinedBudget:
		return "declined: budget"
	case record.DeclinedNoData:
		return "declined: no data"
	case record.DeclinedClock:
		return "declined: clock"
	case record.DeclinedImporting:
		return "declined: importing"
	default:
		return "declined: internal"
	}
}

// refuse makes the refusal that follows from an error, or returns the error if none
// may: a refusal stands for ever.
func (g *Gateway) refuse(ctx context.Context, q *fsm.Query, cause error) (store.Answer, error) {
	var d *declined
	switch {
	case ctx.Err() != nil: // the process stops, or the phase is over
		return store.Answer{}, fmt.Errorf("prepare answer: %w", cause)
	case errors.Is(cause, errNotAsked):
		return store.Answer{}, cause
	case errors.As(cause, &d):
		g.step(q.ID).Warn("declined", "outcome", outcomeText(d.outcome), "reason", d.reason)
		return g.refusal(q, d.outcome)
	}
	g.step(q.ID).Error("declined", "outcome", outcomeText(record.DeclinedInternal), "reason", cause)
	return g.refusal(q, record.DeclinedInternal)
}

// refusal is the signed record of a decline. It carries a code and no patient.
func (g *Gateway) refusal(q *fsm.Query, o record.AnswerOutcome) (store.Answer, error) {
	leaf, err := record.Seal(g.origin, g.Signer, &record.Answer{QueryID: q.ID, Outcome: o, HomeServer: g.homeOf(q)})
	return store.Answer{Leaf: leaf}, err
}

// errNotAsked reports a question about none of this gateway's patients. The
// ledger takes no ANSWER for it, not even a refusal.
var errNotAsked = errors.New("question is not about patients of this gateway")

// member is a patient of this gateway whom a question is about.
type member struct {
	id        string // as in cluster.yaml; never leaves the process
	pseudonym record.Pseudonym
}

// fault says whose data an error is about: the store's errors name nobody.
func (m member) fault(err error) error { return fmt.Errorf("patient %x: %w", m.pseudonym, err) }

// plan is an allowed question as this gateway answers it.
type plan struct {
	query    *fsm.Query
	question stat.Question
	from, to int64    // epochs, half open
	members  []member // by pseudonym, and so are the parts of an answer
	partSize int      // places in one part, at most
	budget   uint64   // answers a day about one patient
	cost     uint64   // what this one counts as
}

// plan checks policy, fit and window, by this gateway's own copy of cluster.yaml, so that
// no quorum of verifiers can widen what its operator agreed to. It touches no data, so a
// refused question costs and reveals nothing.
//
// It does not check the ticket, the signature, the phase or whether the window is
// over: the ledger has.
func (g *Gateway) plan(registered *fsm.Query) (*plan, error) {
	q := registered.Record
	// PlanFor also refuses sums that could wrap (stat.CheckFit over every
	// gateway's parts), before anything is computed or encrypted.
	allowed, err := registered.PlanFor(g.Config.Cluster)
	if err != nil {
		return nil, &declined{record.DeclinedPolicy, err}
	}
	if !slices.Contains(allowed.Asked, g.path) {
		return nil, errNotAsked
	}
	if !bytes.Equal(q.ParamsID[:], g.Config.Cluster.Params) {
		return nil, decline(record.DeclinedPolicy, "question uses parameter set %x, this cluster %s", q.ParamsID[:8], g.Config.Cluster.Params)
	}
	question, err := stat.ParseQuestion(q.Statistic, q.Params)
	if err != nil {
		return nil, &declined{record.DeclinedPolicy, err}
	}
	held, _ := registered.Held(g.path)
	g.patients() // the POLICY that admitted one may be a moment old
	var members []member
	for _, ps := range allowed.Patients { // sorted, so the parts are
		if id, ok := g.own.find(ps); ok && slices.Contains(held, ps) && len(q.Spans(ps)) > 0 {
			members = append(members, member{id, ps})
		}
	}
	return &plan{
		query: registered, question: question, members: members, partSize: allowed.PartSize,
		from: int64(q.From / record.WindowGrain), to: int64(q.To / record.WindowGrain),
		cost: uint64(allowed.Cost), budget: uint64(max(allowed.Budget, 1)), // 0 would be no limit
	}, nil
}
