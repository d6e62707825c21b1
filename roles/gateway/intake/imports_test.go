package intake

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"runtime/debug"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"statnet/config"
	"statnet/ecg/file"
	"statnet/store"
	"statnet/test/level"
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
	level.SkipIfQuick(t)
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

func TestAFileThatChangesWhileItWaitsIsStoredWithItsOwnDigest(t *testing.T) {
	src := minuteFiles(t)[1]
	synctest.Test(t, func(t *testing.T) {
		s := replay(src)
		s.turns = newTurns()
		s.turns.bytes.TryAcquire(file.MaxCache)
		var state []byte
		done := make(chan error)
		go func() {
			done <- s.Run(t.Context(), nil, func(b store.PatientBatch) error { state = b.State; return nil })
		}()
		synctest.Wait()
		testkit.Write(t, src.File, "RR (ms)\n"+rowsOf(0, 200, func(i int) string { return []string{"580", "600", "620"}[i%3] }))
		s.turns.bytes.Release(file.MaxCache)
		must.OK(t, <-done)
		stored, err := readState(src.Kind, state)
		must.OK(t, err)
		must.Equal(t, s.isImported(stored), true)
	})
}

// withoutNotedBytes leaves out the batches that have nothing but a state.
func withoutNotedBytes(all []store.PatientBatch) []store.PatientBatch {
	return slices.DeleteFunc(all, func(b store.PatientBatch) bool { return reflect.DeepEqual(b, store.PatientBatch{State: b.State}) })
}

func TestOnlyAnOlderImportOfTheSameSamplesGetsTheDigestOfItsBytes(t *testing.T) {
	level.SkipIfQuick(t)
	src, list := minuteFiles(t)[0], minuteFiles(t)[1]
	older := func(s *sourceState) { s.Bytes = "" }
	onWard := func(src config.Source, state []byte) []store.PatientBatch { return batchesOf(t, replay(src), state) }
	inStudy := func(src config.Source, state []byte) []store.PatientBatch {
		_, batches := new(openStudy).run(t, src, state)
		return batches
	}
	for _, run := range []func(config.Source, []byte) []store.PatientBatch{onWard, inStudy} {
		want := editedState(t, src, func(*sourceState) {})
		must.Equal(t, run(src, editedState(t, src, older)), []store.PatientBatch{{State: want}})
		must.Equal(t, len(run(src, want)), 0)
		must.Equal(t, len(run(src, editedState(t, src, func(s *sourceState) { s.Digest, s.Bytes = "another reading", "" }))), 0)
		must.Equal(t, len(run(list, editedState(t, list, older))), 0)
	}
	undated, undatedList := src, list
	undated.Start, undatedList.Start = time.Time{}, time.Time{}
	must.Equal(t, len(inStudy(undated, inStudy(undated, editedState(t, src, older))[0].State)), 0)
	must.Equal(t, len(inStudy(undatedList, editedState(t, list, older))), 0)

	digest, err := fileDigest(src.File, src.Start)
	must.OK(t, err)
	for digest, stored := range map[string]sourceState{"of bytes that have changed since": {Done: true}, digest: {Done: true, From: 1}} {
		must.OK(t, replay(src).noteBytes(&stored, digest, func(store.PatientBatch) error { return os.ErrInvalid }))
	}
}
