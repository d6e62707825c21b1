package clock

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/fsm"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

// ledger is a ledger in memory that a test makes older.
type ledger struct {
	*fsmtest.Live
	ms atomic.Int64 // its time, which is read without the lock
}

func newLedger(t *testing.T) *ledger {
	l := &ledger{Live: fsmtest.New(t, fsmtest.Options{}).Live()}
	l.ms.Store(fsmtest.StartMS)
	return l
}

func (l *ledger) cut(d time.Duration) {
	l.Change(func(now *fsmtest.Ledger) {
		now.Cut(uint64(d.Milliseconds()))
		l.ms.Store(now.State.LedgerTime())
	})
}

// LedgerTime implements Ledger.
func (l *ledger) LedgerTime() int64 { return l.ms.Load() }

// TestTimeIsAskedWhileTheLedgerIsRead checks that the clock can be read inside View and Until, as a
// node does. A clock that took the ledger's lock again would deadlock.
func TestTimeIsAskedWhileTheLedgerIsRead(t *testing.T) {
	l, c := newLedger(t), at("", 0)
	c.Follow(l)
	asked := false
	if err := l.Until(t.Context(), func(*fsm.State) bool {
		asked = !c.Now().IsZero() && !c.Ledger().IsZero() && c.Trusted(true)
		return true
	}); err != nil || !asked {
		t.Errorf("asked %t, %v", asked, err)
	}
}

// start is the ledger's time when it begins.
var start = time.UnixMilli(fsmtest.StartMS)

// at is a clock that is off by d from the ledger's time when a test begins.
func at(dir string, d time.Duration) *Clock {
	began := time.Now()
	c := Open(dir)
	c.Machine = func() time.Time { return start.Add(d + time.Since(began)) }
	c.Synced = func() bool { return false }
	return c
}

// TestLedgerTimeRunsOn between two CUTs, whatever this machine's clock shows; and
// Now is the later of the two.
func TestLedgerTimeRunsOn(t *testing.T) {
	for _, off := range []time.Duration{-time.Hour, 0, time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			l, c := newLedger(t), at("", off)
			if got := c.Ledger(); !got.IsZero() {
				t.Errorf("without a ledger: %v", got)
			}
			c.Follow(l)
			check := func(when string, passed time.Duration) {
				t.Helper()
				want := start.Add(passed)
				if got := c.Ledger(); !got.Equal(want) {
					t.Errorf("%v off, %s: ledger time %v, want %v", off, when, got, want)
				}
				if got := c.Left(start.Add(time.Minute)); got != time.Minute-passed {
					t.Errorf("%v off, %s: %v left, want %v", off, when, got, time.Minute-passed)
				}
				if got, want := c.Now(), want.Add(max(off, 0)); !got.Equal(want) {
					t.Errorf("%v off, %s: now %v, want %v", off, when, got, want)
				}
			}
			check("at a CUT", 0)
			time.Sleep(50 * time.Second)
			check("50 s later", 50*time.Second)
			l.cut(50 * time.Second)
			check("at the next CUT", 50*time.Second)
			time.Sleep(20 * time.Second)
			check("past the deadline", 70*time.Second)
		})
	}
}

// TestNeverBeforeTheLastGoodTime covers a Raspberry Pi whose clock starts in 1970.
func TestNeverBeforeTheLastGoodTime(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		l, c := newLedger(t), at(dir, time.Second)
		c.Follow(l)
		stop := testkit.Go(t, func(ctx context.Context) error { return c.Run(ctx, slog.New(slog.DiscardHandler)) })
		synctest.Wait()
		l.cut(time.Minute)
		synctest.Wait()
		if err := stop(); err != context.Canceled {
			t.Errorf("Run = %v", err)
		}

		c = Open(dir) // power off, power on
		c.Machine = func() time.Time { return time.Unix(9, 0) }
		last := start.Add(time.Minute)
		if got := c.Now(); !got.Equal(last) {
			t.Errorf("after a power cut: %v, want the last good time %v", got, last)
		}
		time.Sleep(time.Hour)
		if got, want := c.Now(), last.Add(time.Hour); !got.Equal(want) {
			t.Errorf("an hour later: %v, want %v", got, want)
		}
		c.advance(start) // of a verifier that is behind
		if got, want := c.Now(), last.Add(time.Hour); !got.Equal(want) {
			t.Errorf("an earlier time was learnt: %v, want %v", got, want)
		}
		c.Machine = func() time.Time { return last.Add(3 * time.Hour) } // the network sets it
		if got, want := c.Now(), last.Add(3*time.Hour); !got.Equal(want) {
			t.Errorf("once the clock is set: %v, want %v", got, want)
		}
	})
	for name, text := range map[string]string{"no number": "soon", "negative": "-5", "long": strings.Repeat("1", 40), "empty": ""} {
		testkit.Write(t, filepath.Join(dir, File), text)
		if got := Open(dir).Ledger(); !got.IsZero() {
			t.Errorf("a file that is %s is taken for %v", name, got)
		}
	}
}

// TestTheFileIsWrittenNowAndThen checks that the file is not written at every CUT, which would wear
// out an SD card.
func TestTheFileIsWrittenNowAndThen(t *testing.T) {
	dir := t.TempDir()
	c := Open(dir)
	for _, tt := range []struct {
		at   time.Duration
		last bool
		want time.Duration
	}{{0, false, 0}, {time.Minute, false, 0}, {5 * time.Minute, false, 5 * time.Minute}, {6 * time.Minute, false, 5 * time.Minute}, {6 * time.Minute, true, 6 * time.Minute}} {
		c.advance(start.Add(tt.at))
		must.OK(t, c.saveTime(tt.last))
		text, err := os.ReadFile(filepath.Join(dir, File))
		if got, want := strings.TrimSpace(string(text)), fmt.Sprint(start.Add(tt.want).UnixMilli()); err != nil || got != want {
			t.Errorf("after %v the file holds %s, want %s", tt.at, got, want)
		}
	}
}

func TestTrusted(t *testing.T) {
	const behind, ahead = -2 * time.Minute, time.Hour
	for _, tt := range []struct {
		name          string
		off           time.Duration // of this clock from the ledger's time
		synced, fresh bool
		unread        bool // no ledger yet, but the last run's time
		want          bool
	}{
		{"a time server was heard", behind, true, false, false, true},
		{"ahead of a quiet ledger", ahead, false, true, false, true},
		{"behind the ledger", behind, false, true, false, false},
		{"a little behind the ledger", -30 * time.Second, false, true, false, true},
		{"the ledger may be old", ahead, false, false, false, false},
		{"no ledger yet", ahead, false, true, true, false},
	} {
		dir := t.TempDir()
		testkit.Write(t, filepath.Join(dir, File), fmt.Append(nil, fsmtest.StartMS))
		c := at(dir, tt.off)
		c.Synced = func() bool { return tt.synced }
		if !tt.unread {
			c.Follow(newLedger(t))
		}
		if got := c.Trusted(tt.fresh); got != tt.want {
			t.Errorf("%s: trusted %t, want %t", tt.name, got, tt.want)
		}
		if c.Synced = func() bool { return false }; c.Trusted(false) != tt.want {
			t.Errorf("%s: not the same later", tt.name)
		}
	}
}

// TestAWrongClockIsSaid once in an hour, whatever the ledger was caught up with.
func TestAWrongClockIsSaid(t *testing.T) {
	const age = 24 * time.Hour // of the ledger when the node starts
	for _, tt := range []struct {
		off   time.Duration
		warns int
	}{{0, 0}, {30 * time.Second, 0}, {-30 * time.Second, 0}, {31 * time.Second, 2}, {-31 * time.Second, 2}} {
		synctest.Test(t, func(t *testing.T) {
			l, c := newLedger(t), at("", age+tt.off)
			c.Follow(l)
			var text testkit.Log
			testkit.Go(t, func(ctx context.Context) error { return c.Run(ctx, text.Logger()) })
			for range 24 { // the past, all at once
				synctest.Wait()
				l.cut(age / 24)
			}
			for range 20 { // 100 quiet minutes
				time.Sleep(5 * time.Minute)
				synctest.Wait()
				l.cut(5 * time.Minute)
			}
			synctest.Wait()
			if n := text.Count("timedatectl"); n != tt.warns {
				t.Errorf("%v off: %d warnings, want %d\n%s", tt.off, n, tt.warns, &text)
			}
		})
	}
}

func TestSleep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := testkit.Within(t, 90*time.Second)
		start := time.Now()
		if first, second := Sleep(ctx, time.Minute), Sleep(ctx, time.Minute); !first || second || time.Since(start) != 90*time.Second {
			t.Errorf("two minutes of 90 s: %t, %t after %v; want the first, and the second cut short", first, second, time.Since(start))
		}
	})
}

// TestAClockFarAheadOfTheLedgerNeedsAnObservation covers an unsynchronised gateway after an outage, and with a wrong clock.
func TestAClockFarAheadOfTheLedgerNeedsAnObservation(t *testing.T) {
	ledger := time.UnixMilli(1_795_000_000_000)
	for name, tt := range map[string]struct {
		machine, server    time.Duration // past the ledger
		trusted, confirmed bool
	}{
		"all agree":           {time.Minute, time.Minute, true, true},
		"after an outage":     {24 * time.Hour, 24 * time.Hour, true, false},
		"this clock is ahead": {24 * time.Hour, time.Minute, false, false},
		"the server's is":     {time.Minute, 24 * time.Hour, false, false},
		"both are behind":     {-time.Hour, -time.Hour, false, false},
	} {
		c := Open("")
		c.Machine, c.Synced = func() time.Time { return ledger.Add(tt.machine) }, func() bool { return false }
		c.advance(ledger)
		c.Observe(ledger.Add(tt.server))
		if trusted, confirmed := c.Trusted(true), c.IsConfirmed(); trusted != tt.trusted || confirmed != tt.confirmed {
			t.Errorf("%s: trusted %t, confirmed %t; want %t and %t", name, trusted, confirmed, tt.trusted, tt.confirmed)
		}
	}
}
