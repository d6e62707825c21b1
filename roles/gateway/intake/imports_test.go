package intake

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"statnet/config"
	"statnet/ecg/file"
	"statnet/store"
	"statnet/test/must"
	"statnet/test/testkit"
)

// slowBuffer takes a millisecond of the bubble's time for every batch.
type slowBuffer struct{ *memory }

func (b slowBuffer) Add(batch store.Batch) error {
	time.Sleep(time.Millisecond)
	return b.memory.Add(batch)
}

// silent is a live source that delivers nothing.
type silent struct{}

func (silent) Run(ctx context.Context, _ []byte, _ func(store.PatientBatch) error) error {
	<-ctx.Done()
	return ctx.Err()
}

// TestImportProgress follows a history of 20 batches beside a file that cannot be read and a live
// patch that stays silent. Neither of those two keeps the import running.
func TestImportProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mem := newMemory()
		c, _ := collectorOf(t, mem,
			config.Patch{ID: "history", Patient: patient, Source: config.Source{Kind: config.SourceSynth, RateHz: 250, Rhythm: "sinus", History: config.Duration(20 * time.Minute), Live: true}},
			config.Patch{ID: "broken", Patient: "p-0002", Source: config.Source{Kind: config.SourceRR, File: "absent.csv"}},
			config.Patch{ID: "live", Patient: "p-0003", Source: config.Source{Kind: config.SourceRR}})
		c.cfg.Buffer, c.patches[2].source = slowBuffer{mem}, silent{}
		check := func(when string, wantPercent int, wantRunning bool) {
			t.Helper()
			if percent, running := c.ImportProgress(); percent != wantPercent || running != wantRunning || c.Importing(patient) != wantRunning {
				t.Errorf("%s: %d %%, running %t, patient importing %t; want %d %% and %t", when, percent, running, c.Importing(patient), wantPercent, wantRunning)
			}
			if c.Importing("p-0003") {
				t.Errorf("%s: the silent live patch counts as importing", when)
			}
		}
		check("before the start", 0, true)
		defer testkit.Go(t, c.Run)()
		pass(9500 * time.Microsecond)
		check("at half of the history, with the file given up", (50+100)/2, true)
		pass(time.Second)
		check("after the history", 0, false)
	})
}

// TestProgressOfARecord checks that an ECG reports its progress although it fills a single batch.
func TestProgressOfARecord(t *testing.T) {
	src := &fileSource{cfg: wfdbSourceOf(t, "100"), log: slog.New(slog.DiscardHandler)}
	var seen []int
	err := src.Run(t.Context(), nil, func(store.PatientBatch) error {
		seen = append(seen, src.percentDone())
		return nil
	})
	if want := []int{99}; err != nil || !slices.Equal(seen, want) {
		t.Errorf("progress at each batch = %v, error %v; want %v", seen, err, want)
	}
}

func TestALongTableIsImportedAloneAndOtherFilesFourAtATime(t *testing.T) {
	long := testkit.Write(t, filepath.Join(t.TempDir(), "day.csv"), "")
	must.OK(t, os.Truncate(long, 2*file.MaxCache))
	for path, want := range map[string]int{long: 1, minuteFiles(t)[0].File: concurrentImports} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			got := 0
			for turns := newTurns(); ctx.Err() == nil && got < 10; {
				if end, err := turns.await(ctx, path); err == nil {
					t.Cleanup(end)
					got++
				}
			}
			must.Equal(t, got, want)
		})
	}
}

func TestTheHeapGrowsLittleOnlyWhileALongTableIsImported(t *testing.T) {
	t.Setenv("GOGC", "")
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	long := testkit.Write(t, filepath.Join(t.TempDir(), "day.csv"), "")
	must.OK(t, os.Truncate(long, file.MaxCache))
	for meanwhile, want := range map[int]int{cacheGCPercent: 100, 66: 66} {
		end, err := newTurns().await(t.Context(), long)
		must.OK(t, err)
		must.Equal(t, debug.SetGCPercent(meanwhile), cacheGCPercent)
		end()
		must.Equal(t, debug.SetGCPercent(100), want)
	}
}

func TestOnlyANewImportWaitsForItsTurn(t *testing.T) {
	src := minuteFiles(t)[0]
	for _, isStudy := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			files, study := replay(src), &openStudy{}
			files.turns = newTurns()
			var s source = files
			if isStudy {
				s = studySource{files, study, patient, &Collector{cfg: Config{Clock: lateClock{}}}}
			}
			batches := slices.Concat(batchesOf(t, s, nil), study.recording)
			must.Equal(t, files.turns.bytes.TryAcquire(file.MaxCache), true) // the import has ended its turn

			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			must.OK(t, s.Run(ctx, batches[len(batches)-1].State, nil))
			must.Is(t, s.Run(ctx, nil, func(store.PatientBatch) error { return nil }), context.DeadlineExceeded)
		})
	}
}
