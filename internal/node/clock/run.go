package clock

import (
	"context"
	"log/slog"
	"time"

	"statnet/chain/fsm"
)

const (
	off       = 30 * time.Second // from the ledger's time: worth a warning
	warnAgain = time.Hour        // between two warnings
	span      = 10 * time.Second // of ledger time between two comparisons
	strict    = 5 * time.Second  // by which the two may differ in how long that took
)

// Run learns each ledger time when it comes, keeps it on disk, and says now and
// then if this machine's clock shows another one. It returns when ctx or the
// ledger ends, at once without a ledger.
func (c *Clock) Run(ctx context.Context, log *slog.Logger) error {
	c.mu.Lock()
	l := c.source
	c.mu.Unlock()
	if l == nil {
		return nil
	}
	defer c.write(log, true)
	w := watch{clock: c, log: log}
	for last := int64(0); ; {
		if err := l.Until(ctx, func(s *fsm.State) bool { return s.LedgerTime() > last }); err != nil {
			return err
		}
		last = c.look()
		c.write(log, false)
		w.compare(last)
	}
}

func (c *Clock) write(log *slog.Logger, last bool) {
	if err := c.keep(last); err != nil {
		log.Warn("last good time not kept", "err", err)
	}
}

// watch compares this machine's clock with the ledger's. One goroutine owns it.
type watch struct {
	clock    *Clock
	log      *slog.Logger
	compared int64     // ledger time of the last comparison, Unix ms
	at       time.Time // when that was
	warned   time.Time
}

func (w *watch) compare(ms int64) {
	passed := time.Duration(ms-w.compared) * time.Millisecond
	if passed < span {
		return
	}
	// Old CUTs that are caught up with come faster than they were made, or after a
	// pause: they say nothing about now. Nor does the first one.
	fresh := (time.Since(w.at) - passed).Abs() < strict
	w.compared, w.at = ms, time.Now()
	if fresh {
		w.clock.Observe(time.UnixMilli(ms))
	}
	ahead := w.clock.Machine().Sub(time.UnixMilli(ms))
	if ahead >= -off && (ahead <= off || !fresh) {
		return
	}
	if w.warned.IsZero() || time.Since(w.warned) >= warnAgain {
		w.warned = time.Now()
		w.log.Warn("this machine's clock is not right: see timedatectl", "ahead_of_ledger_s", int64(ahead.Seconds()))
	}
}
