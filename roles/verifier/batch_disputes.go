package verifier

import (
	"maps"
	"slices"
	"time"
)

const (
	disputeAfter = 5 * time.Second // for which other verifiers may dissent from a list while they validate it
	disputeRetry = batchTurn       // before a gateway that failed alone is proposed again
)

// disputes keeps the gateways on which verifiers may disagree out of the list of the others. An
// approver does not say which entry it disputes, and a Byzantine one could lie, so the proposer finds
// them by adaptive group testing. All gateways of a list that keeps failing become suspects. They are
// proposed from the front of a queue, in groups whose size halves after a failure and doubles after
// a success. That takes O(d log(n/d)) proposals for d disputed gateways among n.
//
// A gateway that fails alone goes to the back of the queue. It remains a suspect until a BATCH decides
// its SAMPLEs, so the search is not repeated in the next epoch. Only runBatches uses disputes.
type disputes struct {
	failingSince time.Time // when the list without suspects first met dissent; zero if it has not

	queue    []string
	suspects map[string]time.Time // the gateways in queue, and when each may be proposed again
	size     int                  // of the next group
}

func (d *disputes) isSuspect(gateway string) bool {
	_, ok := d.suspects[gateway]
	return ok
}

// release clears the suspects for which cond holds.
func (d *disputes) release(cond func(gateway string) bool) {
	d.queue = slices.DeleteFunc(d.queue, cond)
	maps.DeleteFunc(d.suspects, func(gateway string, _ time.Time) bool { return cond(gateway) })
}

// nextGroup returns the suspects to propose now.
func (d *disputes) nextGroup(now time.Time) map[string]bool {
	group := map[string]bool{}
	for _, gateway := range d.queue {
		if len(group) < d.size && !now.Before(d.suspects[gateway]) {
			group[gateway] = true
		}
	}
	return group
}

// groupApproved records that a quorum has approved the list of some suspects.
func (d *disputes) groupApproved(gateways []string) {
	d.size = min(2*d.size, len(d.queue))
	d.release(func(gateway string) bool { return slices.Contains(gateways, gateway) })
}

// groupDisputed records that the list of some suspects has met dissent.
func (d *disputes) groupDisputed(gateways []string, now time.Time) {
	if d.size = (len(gateways) + 1) / 2; len(gateways) == 1 {
		d.release(func(gateway string) bool { return gateway == gateways[0] })
		d.enqueue(gateways[0], now.Add(disputeRetry))
	}
}

// listDisputed records that the list of the other gateways has met dissent. If that has lasted for
// disputeAfter, they become suspects and it reports true.
func (d *disputes) listDisputed(gateways []string, now time.Time) bool {
	if d.failingSince.IsZero() {
		d.failingSince = now
	}
	if now.Sub(d.failingSince) < disputeAfter {
		return false
	}
	d.failingSince, d.size = time.Time{}, max(d.size, (len(gateways)+1)/2)
	for _, gateway := range gateways {
		d.enqueue(gateway, now)
	}
	return true
}

func (d *disputes) enqueue(gateway string, retryAt time.Time) {
	if d.suspects == nil {
		d.suspects = map[string]time.Time{}
	}
	d.queue, d.suspects[gateway] = append(d.queue, gateway), retryAt
}
