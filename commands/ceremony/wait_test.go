package ceremony

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/record"
	"statnet/roles/node/health"
	"statnet/test/must"
)

func TestAWaitIsNamedOnceAndWhenItsReasonChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		away, busy := health.Wait{For: "gw-1", Reason: "away", Remedy: "start it\nor restore it"}, health.Wait{For: "gw-2", Reason: "busy"}
		polls := [][]health.Wait{{away, busy}, {away}, {away, busy}, {{For: "gw-1", Reason: "catching up"}}, nil}
		var said []string
		must.OK(t, await(t.Context(), func(line string) { said = append(said, line) }, func() (waits []health.Wait, _ error) {
			waits, polls = polls[0], polls[1:]
			return waits, nil
		}))
		must.Equal(t, said, []string{"waiting for gw-1: away", "  start it\n  or restore it", "waiting for gw-2: busy", "waiting for gw-1: catching up"})
	})
}

func TestAnInterruptedPollIsNoAllClear(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	must.Is(t, await(ctx, nil, func() ([]health.Wait, error) { cancel(); return nil, nil }), context.Canceled)
}

func TestKeysChangeOnlyStraightAfterAGoodRoundOfTheBackup(t *testing.T) {
	var gate backupGate
	must.Equal(t, gate.waits(nil), nil)
	for i, poll := range []struct {
		round     int64
		isCurrent bool
		want      int
	}{{1, true, 1}, {1, true, 1}, {2, false, 1}, {3, true, 0}, {3, true, 1}} {
		if got := gate.waits(&health.Backup{Tried: time.Unix(poll.round, 0), IsCurrent: poll.isCurrent}); len(got) != poll.want {
			t.Errorf("poll %d waits for %v, want %d waits", i, got, poll.want)
		}
	}
}

func TestRunEndsOnlyWhenTheBackupHasTheKeys(t *testing.T) {
	former, next := record.Hash{1}, record.Hash{2}
	must.Equal(t, waitsForKeys(nil, next), nil)
	must.Equal(t, waitsForKeys(&health.Backup{IsCurrent: true, ProofKeys: next}, next), nil)
	must.Equal(t, len(waitsForKeys(&health.Backup{IsCurrent: true, ProofKeys: former}, next)), 1)
	must.Equal(t, waitsForKeys(&health.Backup{Health: "its disk is away"}, next)[0].Reason, "its disk is away")
}
