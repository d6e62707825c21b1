package intake

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"statnet/config"
	"statnet/store"
)

// restartAfter is the pause after the source of a Bluetooth patch failed.
const restartAfter = time.Minute

// runPatch ends with an error only if the store failed. The source of a Bluetooth
// patch that failed is restarted every minute, from what is stored; a file that
// failed would fail again.
func (c *Collector) runPatch(ctx context.Context, p patch) error {
	for last := ""; ; {
		failed, err := c.runSource(ctx, p)
		if failed == nil {
			return err
		}
		level := slog.LevelError
		if failed.Error() == last {
			level = slog.LevelDebug // once is enough
		}
		last = failed.Error()
		c.log.Log(ctx, level, "patch failed", "patch", p.ID, "kind", p.Source.Kind, "err", failed)
		c.setState(p.Patient, Failed)
		c.mu.Lock()
		c.why[p.Patient] = last
		c.mu.Unlock()
		if err := c.complete(p.Patient); err != nil || !p.Radio() {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(restartAfter):
		}
		if err := c.Flush(); err != nil { // its last state may still be in the buffer
			return err
		}
	}
}

// runSource runs a patch's source once. failed says why it cannot go on; err is
// the store's, or that of ctx.
func (c *Collector) runSource(ctx context.Context, p patch) (failed, err error) {
	state, err := c.cfg.Store.State(p.Patient)
	if store.IsUnreadable(err) {
		return err, nil
	}
	if err != nil && !errors.Is(err, store.ErrPatient) {
		return nil, fmt.Errorf("resume patch %s: %w", p.ID, err)
	}
	if state, err = c.cleanStart(p, state); err != nil {
		return nil, fmt.Errorf("patch %s: %w", p.ID, err)
	}
	var broken error
	start := c.cfg.Clock.Now()
	err = p.source.Run(ctx, state, func(b store.PatientBatch) error {
		if err := errors.Join(checkTimes(b), c.readable(p.Patient)); err != nil {
			return err
		}
		broken = c.add(p, b, start)
		return broken
	})
	switch {
	case broken != nil:
		return nil, fmt.Errorf("store beats of patch %s: %w", p.ID, broken)
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case err != nil:
		return err, nil
	}
	// A source that ended is a bulk import: it is stored now, not in a minute.
	if err := c.Flush(); err != nil {
		return nil, err
	}
	c.setState(p.Patient, Ended)
	c.log.Info("patch complete", "patch", p.ID, "kind", p.Source.Kind)
	return nil, c.complete(p.Patient)
}

// readable reports a patient of whom nothing can be stored any more. The last flush says so,
// and her patch fails with the next batch.
func (c *Collector) readable(patient string) error {
	if slices.Contains(c.cfg.Buffer.Total().Unreadable, patient) {
		return errors.New("her rows in gateway.db are damaged: nothing of her is stored")
	}
	return nil
}

// cleanStart forgets a made-up heart before a real one comes, and the other way round:
// an answer must not mix them. Between real sources a patient keeps her history.
func (c *Collector) cleanStart(p patch, state []byte) ([]byte, error) {
	before := kindOf(state)
	if before == "" || Synthetic(state) == (p.Source.Kind == config.SourceSynth) {
		return state, nil
	}
	c.log.Warn("patch begins a new history: what the source before it recorded is deleted", "patch", p.ID, "before", before)
	return nil, c.cfg.Store.Forget(p.Patient)
}

// add buffers a batch of a source that was started at the given time.
func (c *Collector) add(p patch, b store.PatientBatch, start time.Time) error {
	if c.cfg.KeepsECG == nil || !c.cfg.KeepsECG(p.Patient) {
		for i := range b.Traces {
			b.Traces[i].Strip, b.Traces[i].Notes.Strip = nil, [32]byte{}
		}
	}
	if err := c.cfg.Buffer.Add(store.Batch{p.Patient: b}); err != nil {
		return err
	}
	c.mu.Lock()
	c.until[p.Patient] = b.Until
	c.mu.Unlock()
	if c.State(p.Patient) == Failed {
		c.setState(p.Patient, Running)
		c.log.Info("patch runs again", "patch", p.ID)
	}
	// The history is complete when the batches reach the start, or the present: a
	// clock that was ahead at the start may have been set right since.
	if now := c.cfg.Clock.Now(); b.Until+2*Delay.Microseconds() >= min(start.UnixMicro(), now.UnixMicro()) {
		return c.complete(p.Patient)
	}
	return nil
}

// complete notes that a patch has delivered its import or history. The last one
// flushes and closes caughtUp.
func (c *Collector) complete(patient string) error {
	c.mu.Lock()
	last := c.behind[patient] && len(c.behind) == 1
	delete(c.behind, patient)
	c.mu.Unlock()
	if !last {
		return nil
	}
	err := c.Flush()
	c.mu.Lock()
	defer c.mu.Unlock()
	select {
	case <-c.caughtUp: // by the patches of the start
	default:
		close(c.caughtUp)
	}
	return err
}

// endOfTime is the end of the ledger's epochs, in the year 2129.
const endOfTime = int64(microsPerEpoch) << 24

// checkTimes refuses what the store cannot hold, while it is still known which
// patch it came from. Beats of a batch rise.
func checkTimes(b store.PatientBatch) error {
	n := len(b.Beats)
	if n > 0 && (b.Beats[0].At <= 0 || b.Beats[n-1].At >= endOfTime) || b.Until >= endOfTime {
		return errors.New("heartbeats lie outside the years 1970 to 2129: see start; without it an RR list has absolute times")
	}
	return nil
}
