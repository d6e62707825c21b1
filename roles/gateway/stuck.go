package gateway

import (
	"context"
	"errors"

	"statnet/chain"
	"statnet/chain/fsm"
)

// A gateway is stuck if the ledger has a cosigned leaf that this build cannot apply. It would meet that leaf again after each
// restart, so it does not exit. It records by the leaves before that one and by its confirmed loans, and neither answers nor commits.

var errStuck = errors.New("this gateway cannot follow the ledger")

// followLedger extends the copy of the ledger. If the gateway gets stuck, it resumes the confirmed loans.
func (g *Gateway) followLedger(ctx context.Context) error {
	err := g.Ledger.Run(ctx)
	if !chain.IsImpassable(err) {
		return err
	}
	g.markStuck(err)
	return g.changeLending(ctx, nil)
}

// markStuck records that the gateway is stuck, and logs the cause once.
func (g *Gateway) markStuck(err error) {
	if g.failures.stuck.Swap(true) {
		return
	}
	if errors.Is(err, fsm.ErrNewer) {
		g.Config.Log.Error("no queries are answered until this gateway is updated", "err", err)
		return
	}
	g.Config.Log.Error("this gateway refuses a cosigned record: it answers no query, and status --patches shows whom it still records",
		"why", "either the verifiers run a build with other rules, or a quorum of them is dishonest",
		"next", "install the verifiers' build, and lend none of this gateway's patches until then; if it has that build, keep ledger.db and tell the operator", "err", err)
}
