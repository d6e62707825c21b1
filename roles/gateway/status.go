package gateway

import (
	"context"
	"time"

	"statnet/chain/fsm"
	"statnet/roles/gateway/intake"
)

// statusEvery is the interval between status lines in the log.
const statusEvery = 5 * time.Minute

// reportStatus waits until the gateway is ready, calls Ready, and then logs the status
// periodically.
func (g *Gateway) reportStatus(ctx context.Context) error {
	if err := g.Ledger.Until(ctx, func(s *fsm.State) bool { return s.Size() > 0 }); err != nil {
		return err
	}
	past := []<-chan struct{}{g.collector.CaughtUp()}
	if g.ledgerSatisfies(commitsEnabled) {
		past = append(past, g.committer.done)
	}
	for _, done := range past {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-done:
		}
	}
	for wait := time.Duration(0); !g.Link.Attached(); {
		if !backOff(ctx, &wait) {
			return ctx.Err()
		}
	}
	if g.Ready != nil {
		g.Ready()
	}
	g.Config.Log.Info("ready", "gateway", g.Config.ID, "patches", len(g.collector.Status().Patches))
	tick := time.NewTicker(statusEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
			g.logStatus()
		}
	}
}

func (g *Gateway) logStatus() {
	states := map[intake.State]int{}
	for _, p := range g.collector.Status().Patches {
		states[p.State]++
	}
	var size uint64
	g.Ledger.View(func(s *fsm.State) { size = s.Size() })
	g.Config.Log.Info("status", "link_up", g.Link.Attached(), "ledger_size", size,
		"running", states[intake.Running], "ended", states[intake.Ended], "failed", states[intake.Failed], "waiting", states[intake.Waiting])
}
