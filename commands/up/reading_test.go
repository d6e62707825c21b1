package up

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain"
	"statnet/roles/node/health"
	"statnet/test/level"
	"statnet/test/must"
)

// readFor returns the count of a node that had a year's records at began, reads 100 a second for some time, and then one a minute.
func readFor(began time.Time, reading time.Duration) uint64 {
	passed := time.Since(began)
	return 400_000 + uint64(min(passed, reading)/(10*time.Millisecond)+passed/time.Minute)
}

func TestTheWaitForServicesDoesNotCountReading(t *testing.T) {
	for name, c := range map[string]struct{ own, server, absence, want time.Duration }{
		"no node reads":                    {want: readyTimeout},
		"up reads for an hour":             {own: time.Hour, want: time.Hour + readyTimeout},
		"a server reads for an hour":       {server: time.Hour, want: time.Hour + readyTimeout},
		"a server answers after a minute":  {absence: time.Minute, want: readyTimeout},
		"up reads for its first half hour": {own: 30 * time.Minute, server: time.Hour, want: time.Hour + readyTimeout},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				ctx, stop := whileNodesRead(t.Context(), func() uint64 { return readFor(began, c.own) }, func() *health.Cluster {
					server := health.Node{Path: "server/s1"}
					if time.Since(began) >= c.absence {
						server.LedgerSize = readFor(began, c.server)
					}
					return &health.Cluster{Nodes: []health.Node{server}}
				})
				defer stop()
				<-ctx.Done()
				must.Equal(t, time.Since(began).Round(time.Minute), c.want)
				must.Is(t, context.Cause(ctx), context.DeadlineExceeded)
			})
		})
	}
}

func TestANodeThatRestartsAgainAndAgainMakesNoProgress(t *testing.T) {
	var read recordsRead
	for _, count := range []uint64{10, 5000, 0, 10, 5000, 0} {
		read.add("issuer", count)
	}
	must.Equal(t, read.total, 4990)
}

func TestTheWaitForTheBackupDoesNotCountReading(t *testing.T) {
	level.SkipIfQuick(t)
	for name, c := range map[string]struct {
		reading, round, want time.Duration
		isCurrent            bool
	}{
		"the round takes an hour":          {reading: time.Hour, round: time.Hour, want: time.Hour, isCurrent: true},
		"the folder hangs":                 {round: 24 * time.Hour, want: backupWait},
		"the folder hangs after some time": {reading: time.Hour, round: 24 * time.Hour, want: time.Hour + backupWait},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var said strings.Builder
				began := time.Now()
				b := awaitBackup(t.Context(), func(context.Context) (*health.Issuer, *health.Backup) {
					b := &health.Backup{}
					if time.Since(began) >= c.round {
						b.Tried, b.IsCurrent = began.Add(time.Second), true
					}
					return &health.Issuer{BackupProgress: readFor(began, c.reading)}, b
				}, began, &console{err: &said})
				must.Equal(t, time.Since(began).Round(time.Minute), c.want)
				must.Equal(t, b.IsCurrent, c.isCurrent)
				must.ContainsIf(t, said.String(), "records read so far", c.reading > 0)
			})
		})
	}
}

func TestUpSaysHowFarItHasRead(t *testing.T) {
	for p, want := range map[chain.Progress]string{
		{Read: 10, Of: 12}:                  "the newest records of the ledger",
		{Read: 10, Of: 400_000}:             "the newest records of the ledger, 10 of 400000 read",
		{Read: 10, Ahead: 900, Of: 400_000}: "the newest records of the ledger, 900 of 400000 read",
	} {
		must.Equal(t, describeReading(p), want)
	}
}

func TestARestoreSaysHowMuchItHasWritten(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		var said strings.Builder
		must.OK(t, (&console{err: &said}).awaitFiles(t.Context(), "the ledger", dir, func() error {
			defer time.Sleep(6 * time.Second)
			return os.WriteFile(filepath.Join(dir, "ledger.db"), make([]byte, 2<<20), 0o600)
		}))
		must.Equal(t, said.String(), "waiting for the ledger, 2 MiB so far (5s)\n")
	})
}
