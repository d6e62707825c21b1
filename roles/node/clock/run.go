package clock

import (
	"context"
	"log/slog"
	"time"

	"statnet/chain/fsm"
)

const (
	maxOffset    = 30 * time.Second // offset from ledger time that causes a warning
	warnAgain    = time.Hour        // between two warnings
	compareEvery = 10 * time.Second // of ledger time between two comparisons
	maxJitter    = 5 * time.Second  // largest difference between elapsed ledger time and elapsed local time for a fresh CUT
)

// Run records each new ledger time, saves it to disk, and periodically warns if the machine's
// clock disagrees. It returns when ctx is done or the ledger stops, and at once if there is no
// ledger.
func (c *Clock) Run(ctx context.Context, log *slog.Logger) error {
	c.mu.Lock()
	l := c.source
	c.mu.Unlock()
	if l == nil {
		return nil
	}
	defer c.saveOrWarn(log, true)
	w := watch{clock: c, log: log}
	for last := int64(0); ; {
		if err := l.Until(ctx, func(s *fsm.State) bool { return s.LedgerTime() > last }); err != nil {
			return err
		}
		last = c.readLedger()
		c.saveOrWarn(log, false)
		w.compare(last)
	}
}

func (c *Clock) saveOrWarn(log *slog.Logger, last bool) {
	if err := c.saveTime(last); err != nil {
		log.Warn("cannot save the last good time", "err", err)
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
	if passed < compareEvery {
		return
	}
	// During catch-up, old CUTs arrive faster than they were made, or after a pause, and say
	// nothing about the present. Neither does the first CUT.
	fresh := (time.Since(w.at) - passed).Abs() < maxJitter
	w.compared, w.at = ms, time.Now()
	if fresh {
		w.clock.observeCut(time.UnixMilli(ms))
	}
	ahead := w.clock.Machine().Sub(time.UnixMilli(ms))
	if ahead >= -maxOffset && (ahead <= maxOffset || !fresh) {
		return
	}
	if w.warned.IsZero() || time.Since(w.warned) >= warnAgain {
		w.warned = time.Now()
		w.log.Warn("this machine's clock is not right: see timedatectl", "ahead_of_ledger_s", int64(ahead.Seconds()))
	}
}
