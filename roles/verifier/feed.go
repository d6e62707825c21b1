package verifier

import (
	"context"
	"sync"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
)

// Every gateway fetches, verifies and stores each checkpoint that it is sent. In a large cluster that
// delays the threshold decryption and the querier, who need the verifiers at the same moment. A verifier
// therefore holds back a checkpoint for which no gateway is waiting, so that the next one replaces it.
const (
	holdPerGateway = 5 * time.Millisecond
	maxHold        = 5 * time.Second
	maxHeldLeaves  = 16 // a gateway that lacks more is catching up
)

// waitForGateway is [Ledger.Wait] for a gateway that has size leaves.
func (v *Verifier) waitForGateway(ctx context.Context, size uint64) (uint64, error) {
	newest, err := v.Ledger.Wait(ctx, size)
	if err != nil {
		return 0, err
	}
	var gateways int
	v.Ledger.View(func(s *fsm.State) { gateways = len(s.Cluster().Gateways) })
	hold, cancel := context.WithTimeout(ctx, min(time.Duration(gateways)*holdPerGateway, maxHold))
	defer cancel()
	for v.routine.startBefore(v.Ledger, newest) <= size {
		next, err := v.Ledger.Wait(hold, newest)
		if err != nil {
			break
		}
		newest = next
	}
	return newest, nil
}

// routineLeaves caches the last run of routine leaves, which is the same for all gateways.
type routineLeaves struct {
	mu         sync.Mutex
	start, end uint64 // guarded by mu
}

// startBefore returns the index from which all leaves before end are routine. It looks at no more than
// maxHeldLeaves of them.
func (r *routineLeaves) startBefore(l Ledger, end uint64) uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.end != end {
		r.start, r.end = end, end
		for r.start > 0 && end-r.start < maxHeldLeaves && isRoutine(l, r.start-1) {
			r.start--
		}
	}
	return r.start
}

// isRoutine reports whether a leaf gives gateways nothing urgent to do.
func isRoutine(l Ledger, index uint64) bool {
	leaf, err := l.Leaf(index)
	if err != nil {
		return false
	}
	e, _ := record.Decode(leaf) // without a payload it is not routine
	switch p := e.Payload.(type) {
	case *record.Cut, *record.Tally:
		return true
	case *record.End:
		return p.Body.Tally != 0 // otherwise gateways may owe a refund before the next query
	}
	return false
}
