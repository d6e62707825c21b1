package chain

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/internal/ledgertest"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

const callTakes = 5 * time.Second

// slowScript returns a source whose every call for leaves takes callTakes of virtual time.
func slowScript(l *fsmtest.Ledger) *script {
	src := newScript(l)
	src.Say = func(call string) error {
		if call == "Entries" {
			<-time.After(callTakes)
		}
		return nil
	}
	return src
}

func longLedger(t *testing.T) *fsmtest.Ledger {
	l := fsmtest.New(t, fsmtest.Options{})
	for l.State.Size() < 31 {
		l.Cut(2000)
	}
	return l
}

func never(*fsm.State) bool { return false }

func TestALimitCountsNoReading(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log testkit.Log
		l := longLedger(t)
		f := openWith(t, l, FollowerConfig{Log: log.Logger()}, slowScript(l))
		testkit.Go(t, f.Run)
		began := time.Now()
		must.Is(t, f.UntilWithin(t.Context(), time.Second, never), context.DeadlineExceeded)
		must.Equal(t, time.Since(began), 10*callTakes+time.Second)
		must.Equal(t, f.Progress(), Progress{Read: 31, Of: 31})
		must.Equal(t, log.Count(`msg="reading the ledger" records=16 of=31`), 1)
	})
}

// TestALimitCountsAStalledRead has a source that goes on announcing leaves, and delivers none.
func TestALimitCountsAStalledRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := longLedger(t)
		src := newScript(l)
		src.Fail(errors.New("down"), "Entries")
		f := newTestFollower(t, l, "", src)
		testkit.Go(t, f.Run)
		began := time.Now()
		must.Is(t, f.UntilWithin(t.Context(), time.Second, never), context.DeadlineExceeded)
		must.Equal(t, time.Since(began), readStall+time.Second)
		must.Equal(t, f.Progress(), Progress{Read: 1, Of: 31, Stalled: true})
	})
}

// TestInventedLeavesAreNoProgress has a source that serves junk under a note which only it has signed, again and again.
func TestInventedLeavesAreNoProgress(t *testing.T) {
	for _, honest := range []uint64{0, 10} {
		t.Run(fmt.Sprint(honest, " leaves are known to exist"), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := longLedger(t)
				liar := slowScript(l)
				liar.Note = func([]byte) []byte { return l.Note(31, "verifier/v1") }
				liar.Leaves = func(own [][]byte) [][]byte { return slices.Repeat([][]byte{[]byte("junk")}, len(own)) }
				f := newTestFollower(t, l, "", liar)
				f.meter.expect(honest)
				testkit.Go(t, f.Run)
				must.Is(t, f.UntilWithin(testkit.Within(t, time.Hour), 10*time.Minute, never), context.DeadlineExceeded)
				must.Equal(t, f.Fetched(), max(honest, 1)-1)
				must.Equal(t, f.Progress().Of, max(honest, 1))
			})
		})
	}
}

// TestReadingAheadIsProgress reads a ledger whose verifiers have changed, with an interruption.
func TestReadingAheadIsProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := longLedger(t)
		old := l.State.Rosters()[0].Verifiers
		ledgertest.ChangeVerifiers(l, 3, []record.GenesisVerifier{old[0], old[1], old[3], ledgertest.Newcomer(5)})
		l.Cut(2000)
		size := l.State.Size()
		var sources []Source
		var calls atomic.Uint64
		for range 2 {
			src := slowScript(l)
			src.Note = func([]byte) []byte { return l.Note(size, "verifier/v1", "verifier/v4", "verifier/v5") }
			src.Leaves = func(own [][]byte) [][]byte {
				if calls.Add(1) == 9 {
					return nil
				}
				return own
			}
			sources = append(sources, src)
		}
		f := newTestFollower(t, l, "", sources...)
		testkit.Go(t, f.Run)
		<-time.After(2*callTakes + time.Second)
		must.Equal(t, f.Progress(), Progress{Read: 1, Of: size, Ahead: 7})
		must.OK(t, f.UntilWithin(t.Context(), time.Second, func(s *fsm.State) bool { return s.Size() == size }))
		pass := (size + 1) / 3
		must.Equal(t, calls.Load(), 3*pass+1) // the failed call is the only one that is repeated
	})
}

func TestAbandonedTemporaryCopiesAreRemoved(t *testing.T) {
	testkit.At(t, time.UnixMilli(fsmtest.StartMS), func(t *testing.T) {
		l := fsmtest.New(t, fsmtest.Options{})
		for _, name := range []string{"", "ledger.db"} {
			dir := t.TempDir()
			t.Setenv("TMPDIR", filepath.Join(dir, "missing"))
			cfg := FollowerConfig{TempDir: dir}
			if name != "" {
				cfg.File = filepath.Join(dir, name)
			}
			for folder, age := range map[string]time.Duration{"statnet-ledger-1": 2 * time.Hour, "statnet-ledger-2": time.Minute, "queries": 2 * time.Hour} {
				must.OK(t, os.Mkdir(filepath.Join(dir, folder), 0o700))
				testkit.Write(t, filepath.Join(dir, folder, "ledger.db"), "left")
				must.OK(t, os.Chtimes(filepath.Join(dir, folder), time.Time{}, time.Now().Add(-age)))
			}
			must.OK(t, openWith(t, l, cfg).Close())
			left, err := filepath.Glob(filepath.Join(dir, "*", "ledger.db"))
			must.OK(t, err)
			must.Equal(t, left, []string{filepath.Join(dir, "queries", "ledger.db"), filepath.Join(dir, "statnet-ledger-2", "ledger.db")})
		}
	})
}
