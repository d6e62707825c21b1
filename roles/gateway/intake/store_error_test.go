package intake

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"statnet/config"
	"statnet/ecg"
	"statnet/store"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestAStoreThatFailsEndsTheCollector checks that a store error is not blamed on the patch.
func TestAStoreThatFailsEndsTheCollector(t *testing.T) {
	full := errors.New("no space left on device")
	for _, call := range []string{"State", "Add", "Flush", ""} {
		mem := newMemory()
		mem.fail[call] = full
		c, _ := collectorOf(t, mem)
		c.state[patient] = Running
		err := c.runPatch(t.Context(), patch{config.Patch{ID: "a", Patient: patient}, script{{Beats: []ecg.Beat{{At: 5, RR: 800}}}}})
		want := Running
		if call == "" {
			want = Ended
		}
		if errors.Is(err, full) != (call != "") || c.State(patient) != want {
			t.Errorf("%s fails: runPatch = %v, patch %s, want %s", call, err, c.State(patient), want)
		}
		if call == "Add" && !strings.Contains(err.Error(), "patch a") {
			t.Errorf("error = %v, want the patch's id", err)
		}
	}
}

// TestWhenAHistoryIsComplete checks that a history is complete once a batch reaches half a minute
// before the start, and that the last patch to get there flushes.
func TestWhenAHistoryIsComplete(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mem := newMemory()
		c, _ := collectorOf(t, mem)
		c.behind, c.caughtUp = map[string]bool{"p-1": true, "p-2": true}, make(chan struct{})
		start := time.Now()
		for _, tt := range []struct {
			patient string
			until   time.Duration // before the start
			behind  int
		}{{"p-1", 31 * time.Second, 2}, {"p-1", 30 * time.Second, 1}, {"p-1", 0, 1}, {"p-2", 31 * time.Second, 1}, {"p-2", 29 * time.Second, 0}} {
			must.OK(t, c.addBatch(patch{ID: "a", Patient: tt.patient}, store.PatientBatch{Until: start.Add(-tt.until).UnixMicro()}, start))
			done := false
			select {
			case <-c.caughtUp:
				done = true
			default:
			}
			if len(c.behind) != tt.behind || done != (tt.behind == 0) || mem.count("Flush") > 0 != done {
				t.Errorf("%s at start - %v: %d behind, complete %t, %d flushes; want %d behind", tt.patient, tt.until, len(c.behind), done, mem.count("Flush"), tt.behind)
			}
		}
	})
}

// TestSourcesThatCannotBegin say why: a state that is damaged, a file that is gone.
func TestSourcesThatCannotBegin(t *testing.T) {
	list, record := rrSourceOf(rrFile(t, 3)), wfdbSourceOf(t, "100")
	gone, second := list, record
	gone.File = "none.csv"
	second.Signal = 9
	missing := record
	missing.File = "none"
	unordered := rrSourceOf(filepath.Join(t.TempDir(), "beats.csv"))
	testkit.Write(t, unordered.File, "at,rr\n")
	for _, tt := range []struct {
		name   string
		source source
		state  string
		want   string
	}{
		{"a damaged state of a list", replay(list), "{", "committed source state"},
		{"a damaged state of a record", replay(record), "{", "committed source state"},
		{"a damaged state of a synthetic heart", &synthSource{cfg: config.Source{RateHz: 100, Live: true}, clock: testClock{}}, "{", "committed source state"},
		{"a damaged state of a patch", radioOf(t, "statnet-patch"), "{", "committed source state"},
		{"a list that is gone", replay(gone), "", "none.csv: no such file"},
		{"a list of something else", replay(unordered), "", "no column of numbers"},
		{"a record that is gone", replay(missing), "", "open record"},
		{"a signal that is not there", replay(second), "", "no signal 9"},
		{"a rhythm that is not there", &synthSource{cfg: config.Source{RateHz: 100, Live: true, Rhythm: "tango"}, clock: testClock{}}, "", "tango"},
	} {
		err := tt.source.Run(t.Context(), []byte(tt.state), func(store.PatientBatch) error { t.Errorf("%s: a batch", tt.name); return nil })
		if err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: Run = %v, want %q", tt.name, err, tt.want)
		}
	}
}

// TestAStopIsNoFaultOfAnImport checks that a stopped import returns the cause of the stop.
func TestAStopIsNoFaultOfAnImport(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	long := replay(rrSourceOf(rrFile(t, bulkBeats+1)))
	if err := long.Run(ctx, nil, func(store.PatientBatch) error { t.Error("a batch"); return nil }); err != context.Canceled {
		t.Errorf("stopped list: Run = %v, want %v", err, context.Canceled)
	}
	killed := errors.New("killed")
	for name, src := range map[string]source{"record": replay(wfdbSourceOf(t, "100")), "history": &synthSource{cfg: config.Source{RateHz: 100, History: config.Duration(time.Minute)}, clock: testClock{}}} {
		if err := src.Run(t.Context(), nil, func(store.PatientBatch) error { return killed }); !errors.Is(err, killed) {
			t.Errorf("%s: Run = %v, want %v", name, err, killed)
		}
	}
	if err := (&synthSource{cfg: config.Source{RateHz: 100, History: config.Duration(time.Minute)}, clock: testClock{}}).Run(ctx, nil, nil); !errors.Is(err, context.Canceled) {
		t.Errorf("stopped history: Run = %v, want %v", err, context.Canceled)
	}
}
