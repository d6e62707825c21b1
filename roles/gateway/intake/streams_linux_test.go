package intake

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"statnet/config"
	"statnet/store"
	"statnet/test/must"
	"statnet/test/testkit"
)

// No process writes to the pipe, so a source that opens it never ends.
func TestAPipeFailsOnePatch(t *testing.T) {
	pipe := rrSourceOf(filepath.Join(t.TempDir(), "rr.txt"))
	must.OK(t, syscall.Mkfifo(pipe.File, 0o600))
	list := rrSourceOf(rrFile(t, 100))
	patches := []config.Patch{{ID: "patch-1", Patient: patient, Source: list}, {ID: "patch-2", Patient: "p-0002", Source: pipe}}
	st := openStore(t)
	c, err := New(Config{Store: st, Buffer: store.NewBuffer(st, time.Minute), Clock: testClock{}, Log: slog.New(slog.DiscardHandler), Patches: patches})
	must.OK(t, err)
	stop := testkit.Go(t, c.Run)
	<-c.CaughtUp()
	if err := stop(); !errors.Is(err, context.Canceled) {
		must.OK(t, err)
	}
	must.Equal(t, window(t, st).N, 100)
	must.Equal(t, c.State("p-0002"), Failed)
	must.Contains(t, c.Status().Patches[1].Summary(), "is a pipe; save the data in a file")
	must.Contains(t, fmt.Sprint(checkFileExists(patches[1])), "is a pipe")

	// The check for a finished import reads the file in other ways.
	finished := batchesOf(t, replay(list), nil)[0].State
	must.Contains(t, fmt.Sprint(replay(pipe).Run(t.Context(), finished, nil)), "is a pipe")
}
