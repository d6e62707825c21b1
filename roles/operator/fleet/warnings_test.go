package fleet

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/internal/cli"
	"statnet/test/must"
)

func TestAFailedStartQuotesTheWarningsOfOtherNodes(t *testing.T) {
	f := ownFleet(t, "silent")
	defer f.Stop()
	log := func(node string, second int64, level slog.Level, message string, args ...any) {
		file, err := os.OpenFile(filepath.Join(f.LogDir, node+".log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
		must.OK(t, err)
		defer file.Close()
		r := slog.NewRecord(time.Unix(second, 0), level, message, 0)
		r.Add(args...)
		must.OK(t, cli.NewLevelLogger(file, level, "text").Handler().Handle(t.Context(), r))
	}
	log("s1", 0, slog.LevelWarn, "from an earlier process")
	must.OK(t, f.Spawn("s1", "server"))
	must.OK(t, f.Spawn("s2", "server"))
	must.Equal(t, f.QuoteWarnings(), "")

	log("s1", 1, slog.LevelWarn, "one too many")
	log("s1", 2, slog.LevelWarn, "slow")
	log("s2", 3, slog.LevelError, "no leader")
	log("s2", 4, slog.LevelWarn, "key generation waits", "err", "timeout")
	log("s1", 5, slog.LevelWarn, "key generation waits", "err", "disk full")
	log("s1", 6, slog.LevelInfo, "gateway attached")
	over, cancel := context.WithCancel(t.Context())
	cancel()
	err := f.Start(over, "s3", "server")
	must.Is(t, err, context.Canceled)
	_, got, _ := strings.Cut(err.Error(), "newest first:")
	must.Equal(t, got, `
    s1: level=WARN msg="key generation waits" err="disk full";
    s2: level=ERROR msg="no leader";
    s1: level=WARN msg=slow`)
}
