package querier

import (
	"context"
	"slices"
	"time"

	"statnet/roles/node"
	"statnet/roles/node/clock"
	"statnet/roles/querier/failure"
)

// blameClock turns a refusal into [failure.WrongClock] if this computer's clock is far from the median of
// the verifiers' clocks. The ledger's time would not do, because it stands still for minutes when idle.
func (q *Querier) blameClock(ctx context.Context, e *failure.Error) {
	if q.VerifierTime == nil {
		return
	}
	verifiers := q.Cluster.Verifiers
	answers := make(chan time.Duration, len(verifiers))
	node.Probe(ctx, len(verifiers), q.Cluster.Q(), func(ctx context.Context, i int) error {
		theirs, err := q.VerifierTime(ctx, verifiers[i].ID)
		if err == nil {
			answers <- q.Now().Sub(theirs)
		}
		return err
	})
	var leads []time.Duration
	for range len(answers) {
		leads = append(leads, <-answers)
	}
	if len(leads) <= 2*q.Cluster.F() { // the median could be a dishonest verifier's alone
		return
	}
	slices.Sort(leads)
	if lead := leads[len(leads)/2]; clock.DescribeLead(lead) != "" {
		e.Kind = failure.WrongClock{Lead: lead}
	}
}
