// Package clock answers what time it is, on machines whose own clock may be
// wrong: a Raspberry Pi has none that runs without power, and starts in the past.
//
//	newest ledger time + time since it came ─▶ Ledger ─┐
//	this machine's clock ──────────────────────────────┴─ the later ─▶ Now
//	kernel, else the ledger ─────────────────────────────────────────▶ Trusted
//
// Only the ledger's time is learnt, on which verifiers agreed, never this
// machine's own: one wrong reading of 2038 must not be kept for ever.
package clock

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"statnet/chain/fsm"
	"statnet/internal/disk"
	"statnet/internal/host"
)

const (
	// File holds the newest ledger time in data_dir: Unix milliseconds, decimal.
	File = "last-time"

	writeEvery = 5 * time.Minute // between two writes of it: an SD card
	tolerance  = time.Minute     // by which a clock that nobody has set may lag behind the ledger
)

// Ledger is a node's own copy of the log; *chain.Follower and *chain.Node are ones.
type Ledger interface {
	// LedgerTime is the newest, in Unix milliseconds, 0 for none. It takes no lock:
	// nodes ask for the time while they read the ledger.
	LedgerTime() int64
	Until(ctx context.Context, cond func(*fsm.State) bool) error
}

// Clock is one machine's idea of the time. Safe for concurrent use.
type Clock struct {
	Machine func() time.Time // this machine's clock; set before the first use
	Synced  func() bool      // whether a time server has set it; likewise

	file string // "" keeps nothing

	mu      sync.Mutex
	source  Ledger    // nil: none; guarded by mu
	ledger  time.Time // newest ledger time, zero if unknown; guarded by mu
	came    time.Time // when, with its monotonic part; guarded by mu
	read    bool      // since the start, not only from the file; guarded by mu
	written time.Time // what the file holds; guarded by mu
	sure    bool      // see Trusted; guarded by mu

	observed   time.Time // see Observe, zero for none; guarded by mu
	observedAt time.Time // when, with its monotonic part; guarded by mu
}

// Open reads the last ledger time of dir; "" keeps none. A file that cannot be
// read counts as none: the machine's clock is all there is then.
func Open(dir string) *Clock {
	c := &Clock{Machine: time.Now, Synced: synced}
	if dir == "" {
		return c
	}
	c.file = filepath.Join(dir, File)
	data, err := os.ReadFile(c.file)
	if err != nil || len(data) > 20 {
		return c
	}
	ms, err := strconv.ParseInt(string(bytes.TrimSpace(data)), 10, 64)
	if err != nil || ms < 0 {
		return c
	}
	c.ledger, c.came = time.UnixMilli(ms), time.Now()
	c.written = c.ledger
	return c
}

// Follow makes l the ledger whose time counts; nil for none.
func (c *Clock) Follow(l Ledger) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.source = l
}

// synced asks the kernel.
func synced() bool {
	ok, _ := host.ClockSynchronised() // false with an error, which a node logs when it starts
	return ok
}

// Now is the time for certificates, tickets and a node's own part in a question:
// this machine's, but never before the ledger's. A clock that is slow misses
// nothing.
func (c *Clock) Now() time.Time {
	machine, ledger := c.Machine(), c.Ledger()
	if machine.Before(ledger) {
		return ledger
	}
	return machine
}

// Ledger is the time on which verifiers agree; zero if unknown. The ledger's own
// stands still between CUTs; of this machine comes only what has passed since the
// last one, never what time it is.
//
// It lags by what a CUT takes to come here: little for a node that follows, up to
// the age of the last CUT for one that has just begun to. So whoever works until a
// deadline may do so for longer than is left, but never gives up too early.
func (c *Clock) Ledger() time.Time {
	c.look()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ledger.IsZero() {
		return c.ledger
	}
	return c.ledger.Add(time.Since(c.came))
}

// Left is the time until a deadline of the ledger, negative once it has passed.
func (c *Clock) Left(deadline time.Time) time.Duration { return deadline.Sub(c.Ledger()) }

// look learns what the ledger says now, and returns it in Unix milliseconds.
func (c *Clock) look() (ms int64) {
	c.mu.Lock()
	l := c.source
	c.mu.Unlock()
	if l == nil {
		return 0
	}
	ms = l.LedgerTime()
	if ms > 0 {
		c.learn(time.UnixMilli(ms))
	}
	return ms
}

// learn takes a ledger time. An older one changes nothing.
func (c *Clock) learn(t time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.read = true
	if t.After(c.ledger) {
		c.ledger, c.came = t, time.Now()
	}
}

// keep writes the newest ledger time down now and then, and at last.
func (c *Clock) keep(last bool) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.file == "" || c.ledger.Sub(c.written) < writeEvery && (!last || !c.ledger.After(c.written)) {
		return nil
	}
	if err := disk.WriteFile(c.file, fmt.Appendf(nil, "%d\n", c.ledger.UnixMilli())); err != nil {
		return fmt.Errorf("keep the time: %w", err)
	}
	c.written = c.ledger
	return nil
}

// Trusted reports whether this machine's clock can be right, so that heartbeats may
// bear its time. The kernel says so once a time server was heard. Without one, a
// clock that is not behind the ledger is believed, if the caller's copy of the
// ledger can be fresh. It cannot tell a clock that is wrong by less than the ledger
// was quiet.
//
// It stays true once it was: later steps of the clock are for the caller to notice.
func (c *Clock) Trusted(fresh bool) bool {
	c.mu.Lock()
	sure := c.sure
	c.mu.Unlock()
	if sure { // asked for every notification of a patch
		return true
	}
	c.look()
	synced, machine := c.Synced(), c.Machine()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.sure = synced || fresh && c.read && machine.Sub(c.ledger) > -tolerance
	return c.sure
}
