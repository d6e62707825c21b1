package gateway

import (
	"context"
	"crypto/sha256"
	"maps"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/roles/node/clock"
	"statnet/roles/node/health"
	"statnet/roles/node/numbered"
	"statnet/store"
)

// A copy of the ledger that is new or stale passes through old policies, whose patches have other wearers by now. A loan therefore
// begins only under a policy that was the newest when the gateway had caught up with the verifiers. The store remembers that
// for a start without them. The copy itself cannot, because a verifier that lags also has a cosigned checkpoint, and because
// the file may be replaced or lose its last transaction.
//
// A gateway that is stuck never catches up. It resumes only its confirmed loans: those of the last policy that it had caught up
// with, unless a later one has ended them. That policy may lie beyond the refused record, if a former build has read it.

// catchUpGrace is how long a gateway waits for verifiers that show no sign of life, before it resumes its loans after a start.
// Its reports wait no longer than that for a loan to begin.
const catchUpGrace = 10 * time.Second

// currency is what a gateway knows about the age of its policy.
type currency struct {
	caughtUp   uint64        // the size of the copy when it had caught up, as in the store; 0 once it has another policy
	isStarting bool          // the verifiers may yet show that the card is an old image
	doubted    time.Time     // when the gateway started, or last got a policy that it had not caught up with
	confirmed  store.LoanSet // as in the store
}

func (c *currency) mayBeginLoans() bool { return c.caughtUp != 0 && !c.isStarting }

// mayBegin reports whether the policy is recent enough for a loan. The caller holds the lock.
func (g *Gateway) mayBegin(patient string, next loan) bool {
	if g.failures.stuck.Load() {
		return g.lending.confirmed[next.digest(patient)]
	}
	return g.lending.mayBeginLoans()
}

// digest identifies a loan in the store, which must not keep the id of an erased patient.
func (l loan) digest(patient string) [32]byte {
	return sha256.Sum256([]byte(l.patch.Label() + " " + patient))
}

// confirmLoans updates [currency.confirmed] with the loans of a policy. The caller holds the lock.
func (g *Gateway) confirmLoans(wanted map[string]loan, isCurrent bool) {
	l, confirmed := &g.lending, store.LoanSet{}
	for patient, next := range wanted {
		if digest := next.digest(patient); isCurrent || l.confirmed[digest] {
			confirmed[digest] = true
		}
	}
	if maps.Equal(confirmed, l.confirmed) {
		return
	}
	l.confirmed = confirmed
	if err := g.Store.SetConfirmedLoans(confirmed); err != nil {
		g.Config.Log.Warn("after a restart, a numbered patch may wait until the gateway has caught up", "err", err)
	}
}

// addConfirmedLoans adds the confirmed loans to those of an older policy, at which the gateway is stuck. The store has only
// their digests, so each of its patients is tried with each patch. The caller holds the lock.
func (g *Gateway) addConfirmedLoans(wanted map[string]loan, withheld map[string]string, own []config.Patch, stock map[numbered.Patch]config.Patch) {
	l := &g.lending
	patients, _ := g.Store.Patients() // the jobs that write to the store report its damage
	l.laterWearers.Clear()
	for _, patient := range patients {
		if hasEntry(own, patient) {
			continue
		}
		for n, entry := range stock {
			if next := (loan{patch: n, entry: entry}); isLendable(entry) && l.confirmed[next.digest(patient)] {
				wanted[patient] = next
				delete(withheld, patient)
				l.laterWearers.Store(patient, true)
			}
		}
	}
}

// isPolicyOf reports whether s has the policy of the ledger of some size.
func isPolicyOf(s *fsm.State, size uint64) bool { return s.Policy().Leaf < size && size <= s.Size() }

// isRefetching reports whether the copy of the ledger is shorter than it has been, as after a damaged one was replaced.
func (g *Gateway) isRefetching() bool {
	former := g.formerSize.Load()
	return former > 0 && g.ledgerSatisfies(func(s *fsm.State) bool { return s.Size() < former })
}

// mayRecord reports whether the policy gives a patient to this gateway, and is no older than one that the gateway has followed.
// A gateway that refuses a record will not reach that policy again, so it follows the one that it has, and its confirmed loans.
func (g *Gateway) mayRecord(patient string) bool {
	if _, ok := g.lending.laterWearers.Load(patient); ok {
		return true
	}
	awaitsPolicy := g.isRefetching() && !g.failures.stuck.Load()
	return !awaitsPolicy && g.isAssigned(patient)
}

// setCaughtUp changes [currency.caughtUp]. The caller holds the lock. A failure to store it is only logged, because the former
// value does not fit the policy that is on the card.
func (g *Gateway) setCaughtUp(size uint64) {
	l := &g.lending
	if size == l.caughtUp {
		return
	}
	if l.caughtUp = size; size == 0 {
		l.doubted = time.Now()
	}
	if g.isRefetching() { // the next start must know the former size, too
		return
	}
	if err := g.Store.SetCaughtUp(size); err != nil {
		g.Config.Log.Warn("after a restart, no numbered patch is recorded until the verifiers answer", "err", err)
	}
}

// confirmPolicies catches up with the verifiers at the start and after each new policy, and then begins the loans.
func (g *Gateway) confirmPolicies(ctx context.Context) error {
	for {
		if err := g.CatchUp(ctx); err != nil {
			return err
		}
		var size uint64
		g.Ledger.View(func(s *fsm.State) { size = s.Size() })
		err := g.changeLending(ctx, func(l *lending) {
			l.isStarting = false
			g.formerSize.Store(0)
			g.setCaughtUp(size)
		})
		if err != nil {
			return err
		}
		if err := g.Ledger.Until(ctx, func(s *fsm.State) bool { return s.Size() > size && !isPolicyOf(s, size) }); err != nil {
			return err
		}
	}
}

// resumeLoans lets a gateway that cannot reach the verifiers after its start record by the policy that it last caught up with.
func (g *Gateway) resumeLoans(ctx context.Context) error {
	for isWaiting := true; isWaiting; isWaiting = g.isReadingLedger() {
		if !clock.Sleep(ctx, catchUpGrace) {
			return ctx.Err()
		}
	}
	if g.failures.stuck.Load() { // followLedger has resumed them
		return nil
	}
	return g.changeLending(ctx, func(l *lending) {
		if l.isStarting && l.caughtUp == 0 && len(l.stock) > 0 {
			g.Config.Log.Warn("no numbered patch is recorded until the verifiers answer", "why", withheldBehind)
		}
		l.isStarting = false
	})
}

// isReadingLedger reports whether the copy lacks leaves that are on their way.
func (g *Gateway) isReadingLedger() bool {
	if g.Progress == nil {
		return false
	}
	p := g.Progress()
	return p.IsBehind() && !p.Stalled
}

// isAboutToLend reports whether loans are likely to begin in a moment. A report of the states would then raise a false alarm.
func (g *Gateway) isAboutToLend(states []health.PatchState) bool {
	l := &g.lending
	l.mu.Lock()
	defer l.mu.Unlock()
	isWaiting := slices.ContainsFunc(states, func(s health.PatchState) bool { return s.Withheld == withheldBehind })
	return isWaiting && time.Since(l.doubted) <= catchUpGrace
}
