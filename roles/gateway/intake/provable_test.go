package intake

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"statnet/config"
	"statnet/roles/node/filesource"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// importWith imports a source into mem, with a cutoff so long after listStart, and returns the state of its patch.
func importWith(t *testing.T, mem *memory, src config.Source, cutoff time.Duration, options ...func(*Config)) (state string) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		cfg := Config{Patches: []config.Patch{{ID: "patch-1", Patient: patient, Source: src}},
			Store: mem, Buffer: mem, Clock: testClock{}, Log: new(testkit.Log).Logger(),
			Cutoff: func(context.Context, string, filesource.Period) (Cutoff, error) {
				return Cutoff{At: listStart.Add(cutoff), Why: "of this test"}, nil
			}}
		for _, set := range options {
			set(&cfg)
		}
		c, err := New(cfg)
		must.OK(t, err)
		stop := testkit.Go(t, c.Run)
		synctest.Wait()
		state = c.Status().Patches[0].Summary()
		must.Is(t, stop(), context.Canceled)
	})
	return state
}

// minuteFiles returns an ECG and a list of intervals that last a minute from listStart.
func minuteFiles(t *testing.T) []config.Source {
	signal := testkit.Write(t, filepath.Join(t.TempDir(), "ecg.csv"), "ECG uV\n"+rowsOf(0, 60*250, func(i int) string { return fmt.Sprint(spike(i)) }))
	list := testkit.Write(t, filepath.Join(t.TempDir(), "rr.txt"), "RR (ms)\n"+rowsOf(0, 75, func(i int) string { return fmt.Sprint(780 + i%3*20) }))
	return []config.Source{{Kind: config.SourceWFDB, File: signal, RateHz: 250, Start: listStart}, {Kind: config.SourceRR, File: list, Start: listStart}}
}

func TestOnlyARecordingWithAProvablePartIsStored(t *testing.T) {
	for _, src := range minuteFiles(t) {
		whole, part, refused := newMemory(), newMemory(), newMemory()
		must.Equal(t, importWith(t, whole, src, 0), "ended")

		must.Contains(t, importWith(t, part, src, 59*time.Second), "ended: this import adds only its part from 2026-11-10T00:00:59Z to 2026-11-10T00:01:00Z")
		must.Equal(t, part.beats, whole.beats)

		got := importWith(t, refused, src, 61*time.Second)
		must.Contains(t, got, "failed: the recording from 2026-11-10T00:00:00Z to 2026-11-10T00:01:00Z is refused")
		must.Contains(t, got, "because of this test. To query it, give it a start from then on")
		must.Equal(t, refused.count("Add"), 0)
	}
}

func TestAFinishedImportStaysFinished(t *testing.T) {
	for _, src := range minuteFiles(t) {
		mem := newMemory()
		must.Equal(t, importWith(t, mem, src, 0), "ended")
		batches := mem.count("Add")
		must.Equal(t, importWith(t, mem, src, time.Hour), "ended")

		must.OK(t, os.Remove(src.File))
		must.Contains(t, importWith(t, mem, src, time.Hour), "ended: the file does not exist")
		must.Equal(t, mem.count("Add"), batches)

		if src.Kind == config.SourceRR { // a list with dates has no start
			must.Contains(t, importWith(t, mem, config.Source{Kind: src.Kind, File: src.File}, time.Hour), "ended: the file does not exist")
		}

		src.Start = src.Start.Add(2 * time.Hour) // a second recording
		must.Contains(t, importWith(t, mem, src, time.Hour), "failed: open recording")
	}
}

func TestAnOverlappingRecordingSaysThatTheEarlierOneStays(t *testing.T) {
	for _, cutoff := range []time.Duration{0, time.Minute, time.Hour} {
		mem, src := newMemory(), minuteFiles(t)[1]
		importWith(t, mem, src, 0)
		src.File, src.Start = rrFile(t, 75), src.Start.Add(30*time.Second)
		must.Contains(t, importWith(t, mem, src, cutoff), "results keep the earlier import")
	}
}

func TestAResearchClusterJoinsNoLongerFileToAnImport(t *testing.T) {
	level.SkipIfQuick(t)
	inResearch := func(c *Config) { c.InResearchFolder = true }
	longer := []string{rowsOf(0, 400*250, func(i int) string { return fmt.Sprint(spike(i)) }), rowsOf(0, 500, func(int) string { return "800" })}
	for i, src := range minuteFiles(t) {
		research, ward, text := newMemory(), newMemory(), string(testkit.Read(t, src.File))
		importWith(t, ward, src, 0)
		must.Equal(t, importWith(t, research, src, 0, inResearch), "ended")
		testkit.Write(t, src.File, text+longer[i])
		importWith(t, ward, src, 0)
		must.Equal(t, ward.count("Add"), 2) // a ward's file may grow
		must.Contains(t, importWith(t, research, src, 0, inResearch), "failed: results keep an earlier import instead", "a start after 2026-11-10T00:05:01Z")
		must.Equal(t, research.count("Add"), 1)

		testkit.Write(t, src.File, text)
		must.Equal(t, importWith(t, research, src, 0, inResearch), "ended")
		testkit.Write(t, src.File, text+longer[i])
		must.Equal(t, importWith(t, research, movedBy(src, 10*time.Minute), 0, inResearch), "ended")
		must.Equal(t, research.count("Add"), 2)
	}
}
