package health

import (
	"strings"
	"testing"
	"time"

	"statnet/internal/backup"
	"statnet/internal/cli"
	"statnet/internal/node/nodeconfig"
)

func TestOnlyACurrentBackupIsOK(t *testing.T) {
	const dir = "/mnt/nas"
	now := time.Date(2026, 12, 1, 3, 0, 0, 0, time.UTC)
	deposits := func(age time.Duration) map[string]time.Time {
		return map[string]time.Time{"gw-1": now.Add(-age), "gw-2": {}}
	}
	for says, c := range map[string]struct {
		report backup.Report
		want   cli.Code
	}{
		"lacks the recordings of gw-2":       {backup.Report{Dir: dir, Saved: now, Deposits: deposits(6 * time.Minute)}, cli.OK},
		"no deposit has come from gw-1":      {backup.Report{Dir: dir, Saved: now, Deposits: deposits(time.Hour)}, cli.Unavailable},
		"stale since 2026-12-01T02:00:00Z":   {backup.Report{Dir: dir, Saved: now.Add(-time.Hour)}, cli.Unavailable},
		"--backup-to /mnt/nas":               {backup.Report{Dir: dir, Saved: now, Fault: backup.ErrAbsent.Error()}, cli.Unavailable},
		"restore it from that backup":        {backup.Report{Dir: dir, Fault: dir + ": " + backup.ErrAhead.Error()}, cli.Unavailable},
		"has not brought it up to date":      {backup.Report{Dir: dir}, cli.Unavailable},
		"wait a minute; if nothing changes:": {backup.Report{Dir: "/mnt/former", Saved: now}, cli.Unavailable},
	} {
		detail := map[string]string{}
		c.report.AddTo(detail)
		cluster := sampleCluster()
		cluster.Backup = &Backup{Dir: dir}
		cluster.Backup.judge(backup.ReportIn(detail), nodeconfig.Service{}, now)
		out := strings.Join(strings.Fields(printed(t, cluster, cli.Table)), " ")
		if code := cli.CodeOf(cluster.Backup.Err()); code != c.want || !strings.Contains(out, says) {
			t.Errorf("exit code %d, want %d and %q in: %s", code, c.want, says, out)
		}
	}
}
