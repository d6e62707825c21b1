package intake

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"statnet/config"
	"statnet/ecg"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// synthOf is a source of the clock.
func synthOf(src config.Source) *synthSource {
	return &synthSource{cfg: src, clock: testClock{now: time.Now}}
}

// playLive lets a source play into mem for so long, from the state that it has left there.
func playLive(t *testing.T, src *synthSource, mem *memory, d time.Duration) {
	t.Helper()
	if err := src.Run(testkit.Within(t, d), mem.state[patient], mem.put(patient)); !errors.Is(err, context.DeadlineExceeded) {
		t.Fatalf("Run = %v", err)
	}
}

func TestSynthHistoryIsWholeEpochs(t *testing.T) {
	level.SkipIfQuick(t)
	synctest.Test(t, func(t *testing.T) {
		mem := newMemory()
		src := synthOf(config.Source{RateHz: 250, History: config.Duration(15 * time.Minute)})
		must.OK(t, src.Run(t.Context(), nil, mem.put(patient)))
		now := time.Now().UnixMicro()
		from := (now - 15*60*microsPerSecond) / microsPerEpoch * microsPerEpoch
		if got := mem.segs[patient][0].From; got != from {
			t.Errorf("history begins at %d, want %d: on an epoch", got, from)
		}
		if got, want := mem.closed[patient], (now+microsPerEpoch-1)/microsPerEpoch; got != want {
			t.Errorf("closed through %d, want %d: the epoch in which it ends", got, want)
		}
		if n := len(mem.beats[patient]); n < 15*50 || n > 15*100 {
			t.Errorf("beats in 15 minutes = %d", n)
		}
		before := len(mem.beats[patient])
		if err := src.Run(t.Context(), mem.state[patient], mem.put(patient)); err != nil || len(mem.beats[patient]) != before {
			t.Errorf("run again: %v, %d beats, want %d", err, len(mem.beats[patient]), before)
		}
	})
}

// TestSynthHistoryWithStart checks that the history does not depend on when the process starts.
func TestSynthHistoryWithStart(t *testing.T) {
	level.SkipIfQuick(t)
	const history = 10 * time.Minute
	for _, tt := range []struct {
		name   string
		ago    time.Duration // of the start
		live   bool
		closed int64 // epochs; 0 if the source is refused
	}{
		{"it ends after its length", 15 * time.Minute, false, 2},
		{"an old one does, too", 48 * time.Hour, false, 2},
		{"it ends now at the latest", 5 * time.Minute, false, 1},
		{"a live patch fills the time until now", 20 * time.Minute, true, 4},
		{"but not more than a day", history + maxCatchUp + 5*time.Minute, true, 0},
		{"a start in the future is refused", -5 * time.Minute, false, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				mem, start := newMemory(), time.Now().Add(-tt.ago)
				src := synthOf(config.Source{RateHz: 250, History: config.Duration(history), Start: start, Live: tt.live})
				err := src.Run(testkit.Within(t, time.Minute), nil, mem.put(patient))
				if tt.closed == 0 {
					if err == nil || len(mem.beats[patient]) > 0 {
						t.Errorf("Run = %v with %d beats, want an error and none", err, len(mem.beats[patient]))
					}
					return
				}
				if err != nil && !tt.live {
					t.Fatal(err)
				}
				if got := mem.segs[patient][0].From; got != start.UnixMicro() {
					t.Errorf("history begins at %d, want %d", got, start.UnixMicro())
				}
				if got := mem.closed[patient] - start.Unix()/300; got != tt.closed {
					t.Errorf("%d epochs closed, want %d", got, tt.closed)
				}
			})
		})
	}
}

func TestLivePatchClosesEpochsBehindIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mem := newMemory()
		src := synthOf(config.Source{RateHz: 250, Live: true})
		stop := testkit.Go(t, func(ctx context.Context) error { return src.Run(ctx, nil, mem.put(patient)) })
		start := time.Now()
		end := start.Truncate(5 * time.Minute).Add(5 * time.Minute) // of the first epoch
		pass(end.Sub(start) + 10*time.Second)
		if got := mem.closedThrough(patient); got >= end.Unix()/300 {
			t.Errorf("closed through %d, 10 s after its end: a beat may still come", got)
		}
		pass(10 * time.Second)
		if got := mem.closedThrough(patient); got != end.Unix()/300 {
			t.Errorf("closed through %d, want %d, 20 s after its end", got, end.Unix()/300)
		}
		if err := stop(); !errors.Is(err, context.Canceled) {
			t.Errorf("Run = %v, want cancelled", err)
		}
	})
}

// TestRestartRepeatsNothing checks that two runs with a pause too long to catch up give ascending
// beats, a gap for the pause, and no interval across it.
func TestRestartRepeatsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mem := newMemory()
		src := synthOf(config.Source{RateHz: 250, Live: true, History: config.Duration(5 * time.Minute)})
		playLive(t, src, mem, 90*time.Second)
		first := len(mem.beats[patient])
		time.Sleep(25 * time.Hour)
		playLive(t, src, mem, 90*time.Second)
		beats := mem.beats[patient]
		if len(beats) < first+60 {
			t.Fatalf("beats = %d, then %d", first, len(beats))
		}
		for i := 1; i < len(beats); i++ {
			if beats[i].At <= beats[i-1].At {
				t.Fatalf("beat %d at %d after %d", i, beats[i].At, beats[i-1].At)
			}
		}
		if beats[first].Flags&ecg.First == 0 {
			t.Error("the first beat after the restart has an interval")
		}
		gaps := mem.gaps[patient]
		if len(gaps) != 1 || gaps[0].Cause != "restart" || gaps[0].To-gaps[0].From < 25*3600*microsPerSecond {
			t.Errorf("gaps = %+v, want the 25 hours", gaps)
		}
		segs := mem.segs[patient]
		if last := segs[len(segs)-1]; last.From < gaps[0].To {
			t.Errorf("observed from %d, inside the gap that ends at %d", last.From, gaps[0].To)
		}
	})
}

// TestRestartCatchesUp checks that an hour of downtime is filled in, even from the state of an
// earlier release, which included its detector.
func TestRestartCatchesUp(t *testing.T) {
	level.SkipIfQuick(t)
	synctest.Test(t, func(t *testing.T) {
		mem := newMemory()
		mem.state[patient] = fmt.Appendf(nil, `{"kind":"synth","until":%d,"run":1,"live":true,"resume":{"start":1,"line":"AA=="}}`, time.Now().Add(-time.Hour).UnixMicro())
		playLive(t, synthOf(config.Source{RateHz: 100, Live: true}), mem, time.Minute)
		if n := len(mem.beats[patient]); n < 60*50 || len(mem.gaps[patient]) != 0 {
			t.Errorf("%d beats and gaps %v after an hour off, want more", n, mem.gaps[patient])
		}
	})
}

// TestClockJumpIsAGap covers a Raspberry Pi that learns the time an hour late.
func TestClockJumpIsAGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mem := newMemory()
		var jumped atomic.Int64
		src := synthOf(config.Source{RateHz: 250, Live: true})
		src.clock = testClock{now: func() time.Time { return time.Now().Add(time.Duration(jumped.Load())) }}
		stop := testkit.Go(t, func(ctx context.Context) error { return src.Run(ctx, nil, mem.put(patient)) })
		time.Sleep(30*time.Second + time.Millisecond)
		jumped.Store(int64(time.Hour))
		time.Sleep(30 * time.Second)
		jumped.Store(-int64(time.Hour)) // and back: nothing until the clock has caught up
		time.Sleep(30 * time.Second)
		stop()
		gaps := mem.gaps[patient]
		if len(gaps) != 1 || gaps[0].Cause != "clock" || gaps[0].To-gaps[0].From < 3500*microsPerSecond {
			t.Errorf("gaps = %+v, want one of an hour", gaps)
		}
		if n := len(mem.beats[patient]); n < 45 || n > 100 {
			t.Errorf("beats = %d in a minute of signal", n)
		}
	})
}

// TestSynthPatientSurvivesARestart checks that the rate of every hour follows from the seed and the
// time, whichever run of the source generates it, and that the patient has a night.
func TestSynthPatientSurvivesARestart(t *testing.T) {
	level.SkipIfQuick(t)
	synctest.Test(t, func(t *testing.T) {
		// beats counts those of the five minutes before now, in the run after the given one.
		beats := func(seed uint64, run int) int {
			mem := newMemory()
			mem.state[patient] = fmt.Appendf(nil, `{"kind":"synth","until":%d,"run":%d}`, time.Now().Add(-5*time.Minute).UnixMicro(), run)
			src := synthOf(config.Source{RateHz: 100, Seed: seed, History: config.Duration(time.Hour)})
			must.OK(t, src.Run(t.Context(), mem.state[patient], mem.put(patient)))
			return len(mem.beats[patient])
		}
		var day []int
		for range 8 {
			first, later, other := beats(1, 1), beats(1, 2), beats(2, 1)
			if later < first-2 || later > first+2 {
				t.Errorf("at %v: %d beats in one run and %d in the next", time.Now(), first, later)
			}
			day = append(day, first, other)
			time.Sleep(3 * time.Hour)
		}
		if low, high := slices.Min(day), slices.Max(day); high-low < 5*15 {
			t.Errorf("two patients have %d to %d beats in five minutes over a day, want rates 15/min apart", low, high)
		}
	})
}
