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

// A clock that was ahead leaves its mark on the store, the sources and the committer. Once the cluster confirms that it
// is right again, the gateway stops, rewinds the store, and starts afresh.

// ErrClockSetBack ends [Gateway.Run] when the clock is right again after it was ahead. The store has been rewound, and the
// caller must open and run the gateway again.
var ErrClockSetBack = errors.New("this machine's clock was ahead, and is right again")

// clockPoll is the interval at which a gateway looks for that.
const clockPoll = 10 * time.Second

// watchClock returns [ErrClockSetBack] as soon as a rewind is due.
func (g *Gateway) watchClock(ctx context.Context) error {
	for w := (clockWatch{g: g}); !w.isRewindDue(); {
		if !clock.Sleep(ctx, clockPoll) {
			return ctx.Err()
		}
	}
	return ErrClockSetBack
}

// clockWatch follows the machine's clock during one run of a gateway.
type clockWatch struct {
	g          *Gateway
	wall       time.Time // the clock's last reading, without a monotonic one
	at         time.Time // when that was, with a monotonic reading
	wasSetBack bool
}

// isRewindDue reports whether the clock is confirmed, and was set back or is behind the store.
func (w *clockWatch) isRewindDue() bool {
	c := w.g.Config.Clock
	wall := c.Machine().Round(0)
	if !w.at.IsZero() && wall.Sub(w.wall) < time.Since(w.at)-record.WindowGrain*time.Second {
		w.wasSetBack = true
	}
	w.wall, w.at = wall, time.Now()
	if !c.IsConfirmed() {
		return false
	}
	_, ahead, _ := w.g.patientsAhead() // the jobs that write to the store report its damage
	return w.wasSetBack || len(ahead) > 0
}

// patientsAhead returns the first epoch that can be opened again, and the patients whose recording has closed later ones
// by this machine's clock. A stay's end closes the present epoch, which is no sign of a wrong clock.
func (g *Gateway) patientsAhead() (k int64, ahead map[string][]byte, err error) {
	patients, err := g.Store.Patients()
	if err != nil {
		return 0, nil, err
	}
	if k, err = g.Store.FirstUnsigned(g.Config.Clock.Now().Unix() / record.WindowGrain); err != nil {
		return 0, nil, err
	}
	ahead = map[string][]byte{} // the states from which their sources resume
	for _, id := range patients {
		closed, err := g.Store.ClosedThrough(id)
		if err != nil || closed <= k+1 { // damaged rows are reported where they are written
			continue
		}
		state, err := g.Store.State(id)
		if rewound, isDated := intake.Rewound(state, k); err == nil && isDated {
			ahead[id] = rewound
		}
	}
	return k, ahead, nil
}

// rewindStore opens the epochs that have not come yet. Nothing else may run meanwhile.
func (g *Gateway) rewindStore(ctx context.Context) error {
	if !g.Config.Clock.IsConfirmed() { // it has jumped again
		return nil
	}
	k, ahead, err := g.patientsAhead()
	for id, state := range ahead {
		if failed := g.Store.Rewind(ctx, id, k, state); !store.IsUnreadable(failed) {
			err = errors.Join(err, failed)
		}
	}
	if err != nil {
		return fmt.Errorf("set aside what was recorded with a wrong clock: %w", err)
	}
	g.Config.Log.Warn("this machine's clock was ahead: what it dated in the future is in no result, and only in an export", "patients", len(ahead))
	return nil
}
