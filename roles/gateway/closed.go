package gateway

import (
	"context"
	"errors"
	"fmt"
	"time"

	"statnet/chain/record"
	"statnet/roles/gateway/intake"
	"statnet/roles/node/clock"
	"statnet/store"
)

// closedPoll is the polling interval while a live patch has not closed the query's window.
const closedPoll = time.Second

// awaitClosed blocks until no beat can still enter any segment. It does not wait for patches that
// have ended or failed.
func (g *Gateway) awaitClosed(ctx context.Context, p *plan) error {
	for wait := time.Duration(0); ; wait = closedPoll { // no wait at first: the beats may be in the buffer
		open, err := g.unclosedSegments(p.segments)
		if err != nil {
			return err
		}
		if len(open) == 0 {
			return g.closeEndedStays(project(p.segments, func(x segment) stay { return x.stay }))
		}
		if !clock.Sleep(ctx, wait) {
			all := project(p.segments, func(x segment) record.Omission { return x.omission(x.span, record.CauseNotCommitted) })
			return g.declineNoData(p, open, all, fmt.Errorf("%d segments are not closed yet", len(open)))
		}
		if err := g.collector.Flush(); err != nil {
			return err
		}
	}
}

// unclosedSegments returns the segments to which a running patch may still add.
func (g *Gateway) unclosedSegments(segments []segment) (open []segment, err error) {
	for _, x := range segments {
		switch waits, err := g.mayAddTo(x.id, epochAt(x.span.To)-1); {
		case err != nil:
			return nil, err
		case waits:
			open = append(open, x)
		}
	}
	return open, nil
}

// unclosed returns the stays whose running patch may still add to epoch k.
func (g *Gateway) unclosed(stays []stay, k int64) (open []stay, err error) {
	for _, s := range stays {
		switch waits, err := g.mayAddTo(s.id, k); {
		case err != nil:
			return nil, err
		case waits:
			open = append(open, s)
		}
	}
	return open, nil
}

// mayAddTo reports whether a patient's running patch may still add to epoch k.
func (g *Gateway) mayAddTo(patient string, k int64) (bool, error) {
	closed, err := g.closedThrough(patient)
	return closed <= k && g.isRecording(patient), err
}

// closedThrough returns a patient's first open epoch. It is [endless] if the patient's rows are
// damaged, because nothing more can be stored then.
func (g *Gateway) closedThrough(patient string) (int64, error) {
	closed, err := g.Store.ClosedThrough(patient)
	if errors.Is(err, store.ErrPatient) {
		return 0, nil // enrolled, but no data yet
	}
	if store.IsUnreadable(err) {
		return endless, nil // so that no caller waits for this patient
	}
	if err != nil {
		return 0, fmt.Errorf("read closed epochs: %w", err)
	}
	return closed, nil
}

// closeEndedStays closes the past epochs of the stays that have ended. The collector closes a stay's last
// epoch only if it stops the patch itself, which it does not after a crash or when the patch has failed.
func (g *Gateway) closeEndedStays(stays []stay) error {
	now := g.Config.Clock.Now().Unix() / record.WindowGrain
	for _, s := range stays {
		if s.lasts() || g.collector.State(s.id) == intake.Running {
			continue
		}
		closed, err := g.Store.ClosedThrough(s.id)
		if end := min(s.To, now); err == nil && closed < end {
			if err = g.collector.Flush(); err == nil {
				err = g.Store.CloseEpochs(s.id, end)
			}
		}
		if err != nil && !errors.Is(err, store.ErrPatient) && !store.IsUnreadable(err) {
			return fmt.Errorf("close the last epoch of a stay: %w", s.wrapError(err))
		}
	}
	return nil
}
