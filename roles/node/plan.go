package node

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"statnet/chain/fsm"
	"statnet/roles/node/quorum"
)

// Plan returns one verifier's disclosure control plan for a query. The caller validates it, and
// the other verifiers recompute it before they approve a TALLY. A verifier that fails, refuses or
// is slow is followed by the next. The error is a refusal only if f+1 verifiers refuse alike, so
// that one of them is honest.
func (v *Verifiers) Plan(ctx context.Context, query []byte) ([]byte, error) {
	clients, faulty, _ := v.current()
	clients = quorum.RotateFor(v.Self, clients)
	first := int(v.planner.Load() % uint32(len(clients)))
	clients = slices.Concat(clients[first:], clients[:first])
	return firstPlan(ctx, len(clients), faulty, func(ctx context.Context, i int) ([]byte, error) { return clients[i].Plan(ctx, query) })
}

// RotatePlanner makes [Verifiers.Plan] start with the next verifier. Among f+1 consecutive
// starting points, one is an honest verifier.
func (v *Verifiers) RotatePlanner() { v.planner.Add(1) }

// firstPlan asks verifiers 0 to n-1 until one returns a plan or faulty+1 return the same refusal.
func firstPlan(ctx context.Context, n, faulty int, ask func(context.Context, int) ([]byte, error)) ([]byte, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var mu sync.Mutex
	var final *fsm.Refusal
	identical, byCode := map[fsm.Refusal]int{}, map[fsm.Code]int{}
	plan, _, errs := firstOf(ctx, n, func(ctx context.Context, i int) ([]byte, error) {
		plan, err := ask(ctx, i)
		r, refused := quorum.Refusal(err)
		if !refused {
			return plan, err
		}
		mu.Lock()
		defer mu.Unlock()
		identical[*r]++
		byCode[r.Code]++
		switch {
		case identical[*r] > faulty:
			final = r
			cancel()
		case byCode[r.Code] > faulty && final == nil: // honest verifiers at different leaves word it differently
			final = r
		}
		return nil, err
	})
	switch {
	case errs == nil:
		return plan, nil
	case final != nil:
		return nil, final
	}
	return nil, fmt.Errorf("no verifier returned a plan: %v", oneLine(errs)) // as text: these refusals are unconfirmed
}
