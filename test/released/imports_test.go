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
	"statnet/ecg"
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
		t.Run(archive, func(t *testing.T) { importAgain(t, unpack(t, archive), files, nil) })
	}
}

// TestDatedImportsKeepTheirDates runs the sources of a study's gateway of d3eeadf2. Each must say what
// that release's status said, and none may be dated again.
func TestDatedImportsKeepTheirDates(t *testing.T) {
	level.SkipIfQuick(t)
	const moved = "moved to a later date"
	want := map[string]struct{ from, warning string }{
		"p-0001": {"2027-01-05T07:30:00Z", moved},
		"p-0002": {"2027-01-06T07:30:00Z", moved + "; this file has replaced the patient's earlier recording; " +
			"7 intervals of over 3 s, the longest of 7.3 s, look like missed beats and are not read, but true pauses may be among them"},
		"p-0003": {"2027-01-05T07:30:00Z", moved},
		"p-0004": {"2027-01-04T16:00:00Z", ""}, // it has no date of its own
	}
	patches := importAgain(t, unpack(t, datedArchive), len(want), closedStudy{})
	must.Equal(t, len(patches), len(want))
	for _, p := range patches {
		must.Equal(t, p.Period.Start.UTC().Format(time.RFC3339), want[p.Patient].from)
		must.Equal(t, p.Period.Length.Round(time.Minute), 10*time.Minute)
		must.Equal(t, p.Warning, want[p.Patient].warning)
	}
}

// closedStudy is a study whose recordings can all be proven, and which admits no further one.
type closedStudy struct{}

func (closedStudy) IsStudy() bool                                      { return true }
func (closedStudy) IsUnprovable(context.Context, string) (bool, error) { return false, nil }
func (closedStudy) Inspect(string) (int64, bool, error)                { return 0, true, nil }
func (closedStudy) Patients() ([]string, error)                        { return nil, nil }
func (closedStudy) EachBeat(string, func(ecg.Beat) error) error        { return nil }
func (closedStudy) Replace(string, int64, []store.PatientBatch) error  { return errors.ErrUnsupported }

func (closedStudy) Admit(context.Context, string) (intake.Room, error) {
	return intake.Room{}, errors.ErrUnsupported
}

// importAgain runs the first sources of a research cluster's gateway, which are files, and returns their status.
func importAgain(t *testing.T, root string, files int, study intake.Study) []intake.PatchStatus {
	dir := filepath.Join(root, "study/cluster")
	gateway, err := config.ReadNode(filepath.Join(dir, "gw-1/node.yaml"))
	must.OK(t, err)
	gateway.Patches = gateway.Patches[:files]
	for i, p := range gateway.Patches {
		gateway.Patches[i].Source.File = filepath.Join(root, filepath.Base(p.Source.File))
	}
	s := openStore(t, dir)
	buffer := &countingBuffer{Buffer: store.NewBuffer(s, time.Minute)}
	c, err := intake.New(intake.Config{Patches: gateway.Patches, Store: s, Buffer: buffer, Study: study, InResearchFolder: study != nil,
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
	return c.Status().Patches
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
