package verifier

import (
	"context"

	"statnet/chain/record"
	"statnet/wire"
)

// noteWitness passes to the hold what a gateway shows with a call.
func (v *Verifier) noteWitness(ctx context.Context) {
	peer := wire.PeerFrom(ctx)
	if v.hold == nil || peer.Role != record.RoleGateway {
		return
	}
	if w, ok := wire.WitnessFrom(ctx); ok {
		v.hold.Saw(peer.ID, w)
	} else if !wire.PeerWitnesses(ctx) {
		v.hold.SawOlderBuild(peer.ID)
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
