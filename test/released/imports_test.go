package released

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"statnet/config"
	"statnet/roles/gateway/intake"
	"statnet/store"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestFinishedImportsAreNotRepeated runs a gateway's sources on the stores of 27463914, d79b8f2c and
// 2e14dd07, which have imported an ECG and lists of intervals. None may deliver a heartbeat again,
// however this build would read its file.
func TestFinishedImportsAreNotRepeated(t *testing.T) {
	level.SkipIfQuick(t)
	for archive, files := range map[string]int{researchArchive: 2, "released-d79b8f2c": 5, studyArchive: 10} {
		t.Run(archive, func(t *testing.T) { importAgain(t, unpack(t, archive), files) })
	}
}

// importAgain runs the first sources of a research cluster's gateway, which are files.
func importAgain(t *testing.T, root string, files int) {
	dir := filepath.Join(root, "study/cluster")
	gateway, err := config.ReadNode(filepath.Join(dir, "gw-1/node.yaml"))
	must.OK(t, err)
	gateway.Patches = gateway.Patches[:files]
	for i, p := range gateway.Patches {
		gateway.Patches[i].Source.File = filepath.Join(root, filepath.Base(p.Source.File))
	}
	s := openStore(t, dir)
	buffer := &countingBuffer{Buffer: store.NewBuffer(s, time.Minute)}
	c, err := intake.New(intake.Config{Patches: gateway.Patches, Store: s, Buffer: buffer,
		Clock: fixedClock{}, Log: slog.New(slog.DiscardHandler)})
	must.OK(t, err)

	stop := testkit.Go(t, c.Run)
	<-c.CaughtUp()
	if err := stop(); !errors.Is(err, context.Canceled) {
		must.OK(t, err)
	}
	must.Equal(t, buffer.beats.Load(), 0)
	for _, p := range gateway.Patches {
		must.Equal(t, c.State(p.Patient), intake.Ended)
	}
}

// countingBuffer counts the heartbeats that sources deliver, including those that the store drops
// because their epochs are closed.
type countingBuffer struct {
	intake.Buffer
	beats atomic.Int64
}

func (b *countingBuffer) Add(batch store.Batch) error {
	for _, p := range batch {
		b.beats.Add(int64(len(p.Beats)))
	}
	return b.Buffer.Add(batch)
}

// fixedClock always reads [afterReleases].
type fixedClock struct{}

func (fixedClock) Now() time.Time { return afterReleases }
func (fixedClock) Trusted() bool  { return true }
