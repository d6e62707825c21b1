package up

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node/clock"
	"statnet/roles/node/health"
	"statnet/roles/node/hold"
)

// warnOfHold says why the verifiers hold or have no room for a query, and reports whether one does.
func warnOfHold(now *health.Cluster, c *console) (warned bool) {
	if n, holds := now.Holding(); holds {
		c.warn("no query is answered yet: %s %s\n  %s", n.Path, n.Health, n.Remedy)
		return true
	}
	if n, isLacking := now.WithoutProofKeys(); isLacking {
		c.warn("no query is answered yet: %s %s\n  %s", n.Path, n.Health, n.Remedy)
		return true
	}
	n, isFull := now.OutOfSpace()
	if isFull {
		c.warn("%s stores no keys or answers: %s\n  %s", n.Path, n.Health, n.Remedy)
	}
	return isFull
}

// watchHold names the verifiers' hold or full disk once while up waits for the ward, whose servers may not start before it ends. It
// leaves a running gateway the time to end it.
func watchHold(ctx context.Context, poll func(context.Context) *health.Cluster, c *console) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	watching.Go(func() {
		for pause := holdGrace; clock.Sleep(ctx, pause); pause = waitInterval {
			if warnOfHold(poll(ctx), c) {
				return
			}
		}
	})
	return func() {
		cancel()
		watching.Wait()
	}
}

// confirmTime shows how far this computer's clock is past the ledger, and ends the verifiers' hold if the operator
// answers that it is right. They read the confirmed time whether they run or not.
func (w *ward) confirmTime(ctx context.Context, now func() time.Time, answers io.Reader, c *console) error {
	ledger := w.ledgerTime()
	if ledger.IsZero() || now().Sub(ledger) <= hold.MaxJump {
		c.print("This computer's clock has not jumped, so there is nothing to confirm.")
		return nil
	}
	c.print("This computer's clock reads %s.\nIf that is too late, no query works until that time has really come, and this cannot be undone.\n"+
		"Is it right? Type yes to confirm it.", clock.DescribeJump(ledger, now()))
	if !cli.IsConfirmed(ctx, answers) {
		return cli.Usagef("set the clock (timedatectl), or run this again and type yes", "--time-is-right: the time was not confirmed")
	}
	var errs []error
	for _, n := range w.folders() {
		if n.Role == config.RoleVerifier {
			errs = append(errs, clock.Confirm(n.DataDir, now()))
		}
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("confirm the time: %w", err)
	}
	c.print("The time is confirmed.")
	return nil
}
