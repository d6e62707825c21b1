package verifier

import (
	"context"
	"log/slog"
	"time"

	"statnet/chain/record"
	"statnet/roles/node/clock"
	"statnet/roles/node/hold"
	"statnet/wire"
)

const (
	holdPoll      = 5 * time.Second  // between two looks at the hold
	holdWarnEvery = 15 * time.Minute // between two log lines about one hold
)

// noteWitness passes to the hold what a gateway shows with a call.
func (v *Verifier) noteWitness(ctx context.Context) {
	peer := wire.PeerFrom(ctx)
	if v.hold == nil || peer.Role != record.RoleGateway {
		return
	}
	if w, ok := wire.WitnessFrom(ctx); ok {
		v.hold.Saw(peer.ID, w)
	}
}

// checkNotHolding refuses records and BATCHes during a hold. No checkpoint could cover them, and a clock that is
// ahead would refuse SAMPLEs as late for good.
func (v *Verifier) checkNotHolding() error {
	if reason := v.hold.Reason(); reason != "" {
		return wire.NewError(wire.CodeUnavailable, "%s %s", v.ID, reason)
	}
	return nil
}

// mayClaimUnder returns [hold.Hold.MayClaim] with an error code. The leader asks five times a second, and an error without
// a code would be logged each time as a failure.
func mayClaimUnder(h *hold.Hold) func() error {
	return func() error {
		if err := h.MayClaim(); err != nil {
			return wire.NewError(wire.CodeUnavailable, "%v", err)
		}
		return nil
	}
}

// logHolds logs a hold when it begins, every holdWarnEvery, and when it ends, until ctx is done. reason is [hold.Hold.Reason].
func logHolds(ctx context.Context, log *slog.Logger, reason func() string) {
	var warned time.Time // zero outside a hold
	for clock.Sleep(ctx, holdPoll) {
		switch why := reason(); {
		case why == "" && !warned.IsZero():
			log.Info("the hold has ended")
			warned = time.Time{}
		case why != "" && time.Since(warned) >= holdWarnEvery:
			log.Warn("the ledger stands still: see statnet status", "reason", why)
			warned = time.Now()
		}
	}
}
