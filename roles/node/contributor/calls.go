package contributor

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node/clock"
	"statnet/wire"
)

// The intervals at which a busy node and an offline node are polled.
const (
	busyInterval    = 250 * time.Millisecond
	offlineInterval = 2 * time.Second
)

// callUntilDone repeats call until it reports that it is done. It waits for an offline node, and
// prints each new error once.
func (c *Coordinator) callUntilDone(ctx context.Context, m config.Member, call func(*wire.CeremonyClient) (done bool, err error)) error {
	for {
		done, err := call(c.Dial(m))
		if ctx.Err() != nil {
			return ctx.Err()
		}
		isNew, pause := c.noteResult(m.Path(), err), busyInterval
		switch {
		case done && err == nil:
			return nil
		case err != nil && !isTransient(err):
			return &cli.Error{Code: cli.Refused, What: m.Path() + " refuses to contribute", Cause: err.Error(), Err: err,
				Next: "fix the cause and run the command again; if servers or verifiers have changed, use a new DIR"}
		case err != nil:
			pause = offlineInterval
			if isNew {
				c.Print(fmt.Sprintf("%s: waiting: %v", m.Path(), err))
			}
		}
		if !clock.Sleep(ctx, pause) {
			return ctx.Err()
		}
	}
}

// isTransient reports whether a call that failed with err is worth retrying.
func isTransient(err error) bool {
	return slices.Contains([]string{wire.CodeUnavailable, wire.CodeDeadline, wire.CodeRate, wire.CodeDiskLow}, wire.Code(err))
}

// uploadMissing sends a node the files that it lacks.
func (c *Coordinator) uploadMissing(ctx context.Context, client *wire.CeremonyClient, files []wire.CeremonyFile, missing [][]byte) error {
	for _, digest := range missing {
		i := slices.IndexFunc(files, func(f wire.CeremonyFile) bool { return bytes.Equal(f.Digest[:], digest) })
		if i < 0 {
			return fmt.Errorf("a node requests file %x, which is not part of the ceremony", digest[:min(8, len(digest))])
		}
		data, err := os.ReadFile(filepath.Join(c.Dir, filepath.FromSlash(files[i].Name)))
		if err == nil {
			err = client.Put(ctx, digest, data)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
