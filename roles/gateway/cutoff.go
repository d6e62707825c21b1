package gateway

import (
	"context"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/gateway/intake"
	"statnet/roles/node/filesource"
	"statnet/store"
)

// verifiersWait is how long a new file waits for the verifiers' report on this gateway's commitments.
// After that the gateway judges the file by its own store, so that it also imports while it is offline.
// Files take turns, so the later ones do not wait again.
const verifiersWait = 30 * time.Second

// cutoffOf returns the time before which nothing of a patient's new recording would be committed.
// Its limits are those of [committer.nextEpochOf] and [committer.proveEpoch].
func (g *Gateway) cutoffOf(ctx context.Context, patient string, recording filesource.Period) (intake.Cutoff, error) {
	if !g.Config.Live().Proofs.On() {
		return intake.Cutoff{}, nil
	}
	if !g.committer.isReportLate.Load() {
		select {
		case <-g.committer.started:
		case <-time.After(verifiersWait):
			g.committer.isReportLate.Store(true)
		case <-ctx.Done():
			return intake.Cutoff{}, ctx.Err()
		}
	}
	newest, err := g.Store.LastSample()
	if err != nil {
		return intake.Cutoff{}, err
	}
	closed, err := g.closedThrough(patient)
	if err != nil || closed == endless { // the collector reports damaged rows
		return intake.Cutoff{}, err
	}
	var proofsFrom uint64
	g.Ledger.View(func(s *fsm.State) { proofsFrom = s.ProofsFrom() })

	c := intake.Cutoff{IsLost: g.isChainLost(patient)}
	raise := func(epoch int64, why string) {
		if at := endOf(epoch - 1); at.After(c.At) {
			c.At, c.Why = at, why
		}
	}
	raise(g.oldestProvable(), "the ledger accepts commitments for only 7 days")
	raise(epochAt(proofsFrom), "the cluster's proofs begin then")
	raise(newest+1, "this gateway has committed up to then")
	raise(g.committer.since.Load(), "this gateway's store has replaced an earlier one")
	raise(closed, "the patient's stored recording reaches up to then")
	first := max(c.At.Unix(), recording.Start.Unix()) / record.WindowGrain
	stays := g.staysSince(first)
	if i := slices.IndexFunc(stays, func(s stay) bool { return s.id == patient }); i >= 0 {
		raise(stays[i].From, "the patient's stay at this gateway begins then")
	}
	return c, nil
}

// oldestProvable returns the first epoch whose SAMPLE has at least one more epoch to reach the ledger.
func (g *Gateway) oldestProvable() int64 {
	return g.Config.Clock.Now().Add(-fsm.MaxSampleAge).Unix()/record.WindowGrain + 1
}

// isUnprovable reports whether no later answer can have any of a patient's uncommitted time: all of
// it has expired or lies before a decided SAMPLE, and no BATCH has accepted it since the query.
func (g *Gateway) isUnprovable(patient string, span record.Span) bool {
	run := store.Run{From: epochAt(span.From), To: epochAt(span.To)}
	if run.To > max(g.oldestProvable(), g.committer.decided.Load()) {
		return false
	}
	runs, err := g.Store.Uncommitted(patient, run.From, run.To, endless)
	return err == nil && slices.Equal(runs, []store.Run{run})
}
