package querier

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/queriertest"
)

// behindBy returns a querier whose copy lacks 30 CUTs, which are apart by step, and then a new policy. Each leaf takes
// 8 s of virtual time to arrive.
func behindBy(t *testing.T, step time.Duration) (*fakeCluster, *Querier) {
	w, q := newFakeCluster(t)
	must.OK(t, q.Ledger.RunDuring(t.Context(), func(ctx context.Context) error { return q.Ledger.WaitForCheckpoint(ctx, w.LedgerSize()) }))
	w.Change(func(l *fsmtest.Ledger) {
		for range 30 {
			l.Cut(uint64(step.Milliseconds()))
		}
		queriertest.AllowNaming(l)
	})
	w.Page = 1
	w.Say = func(call string) error {
		if call == "Entries" {
			<-time.After(8 * time.Second)
		}
		return nil
	}
	return w, q
}

func TestAQueryOnAnOldCopyKeepsItsTimeout(t *testing.T) {
	level.SkipIfQuick(t)
	for name, step := range map[string]time.Duration{"a month old": 24 * time.Hour, "a minute old": 2 * time.Second} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, q := behindBy(t, step)
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				w.OnQuery = func(record.Hash) { cancel() }
				ask := lastHour(q)
				_, err := q.Run(ctx, ask)
				if len(w.Taken) != 1 {
					t.Fatalf("no query was registered: %s", textOf(err))
				}
				must.Equal(t, w.Taken[0].TimeoutMS, uint64(ask.Timeout.Milliseconds()))
				if step > time.Hour {
					must.Equal(t, w.Rotations, 0) // its first plan was good
				}
			})
		})
	}
}

func TestADryRunWaitsForAnOldCopy(t *testing.T) {
	level.SkipIfQuick(t)
	synctest.Test(t, func(t *testing.T) {
		_, q := behindBy(t, 24*time.Hour)
		f, err := q.DryRun(t.Context(), lastHour(q), false)
		must.OK(t, err)
		must.Equal(t, f.Unknown, "")
	})
}

func TestAnOldCopyDoesNotDelayTheNewsOfAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, q := behindBy(t, 24*time.Hour)
		w.Fail(errors.New("connection refused"), "Checkpoint", "Entries", "PutBlob", "Submit")
		w.Offline = len(w.L.Verifiers)
		began := time.Now()
		_, err := q.Run(t.Context(), lastHour(q))
		must.Equal(t, codeOf(err), cli.Unavailable)
		must.Equal(t, time.Since(began) < probeTimeout, true)
	})
}
