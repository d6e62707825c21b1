package intake

import (
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"statnet/config"
	"statnet/ecg/ble"
	"statnet/store"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestAPatchRecordsAfterItsProfilesWereUnreadable admits a patient while somebody edits the file of
// profiles. Her patch has a built-in profile.
func TestAPatchRecordsAfterItsProfilesWereUnreadable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const valid = `- {id: own, kind: heart-rate, data: {char: "2a37"}}` + "\n"
		file, patches := filepath.Join(t.TempDir(), "profiles.yaml"), []config.Patch{patchOf("p-a", 1)}
		testkit.Write(t, file, valid)
		w := &liveWard{mem: newMemory()}
		var isAdmitted atomic.Bool
		var err error
		w.Collector, err = New(Config{Patches: patches, Radio: config.Radio{Profiles: []string{file}}, Store: w.mem, Buffer: w.mem,
			Clock: testClock{now: time.Now}, Log: new(testkit.Log).Logger(), Assigned: func(string) bool { return isAdmitted.Load() }})
		must.OK(t, err)
		w.hub.start = func(o ble.Order) Radio { w.radio.Update(o); return &w.radio }
		testkit.Go(t, w.Run)

		testkit.Write(t, file, valid+"- {id: half")
		isAdmitted.Store(true)
		must.OK(t, w.SetPatches(t.Context(), patches)) // as after a new policy
		pass(time.Minute)
		testkit.Write(t, file, valid)
		must.Equal(t, w.State("p-a"), Failed)
		pass(restartAfter + 10*time.Second)
		must.Equal(t, w.State("p-a"), Running)
		must.Equal(t, len(w.beats("p-a")) > 0, true)
	})
}

// onceDamaged is a store that finds the rows of p-a damaged in its first flush only.
type onceDamaged struct {
	flushes, beats atomic.Int64
}

func (s *onceDamaged) Append(b store.Batch) (store.Report, error) {
	if s.flushes.Add(1) == 1 {
		return store.Report{Unreadable: []string{"p-a"}}, nil
	}
	s.beats.Add(int64(len(b["p-a"].Beats)))
	return store.Report{}, nil
}

// TestDamagedRowsNeedARestart documents a limit: once a flush has found a patient's rows damaged,
// the attempt of every minute fails even if the rows are readable again, as they are after an erasure.
func TestDamagedRowsNeedARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, disk := &liveWard{mem: newMemory()}, new(onceDamaged)
		var err error
		w.Collector, err = New(Config{Patches: []config.Patch{patchOf("p-a", 1)}, Store: w.mem, Buffer: store.NewBuffer(disk, time.Minute),
			Clock: testClock{now: time.Now}, Log: new(testkit.Log).Logger()})
		must.OK(t, err)
		w.hub.start = func(o ble.Order) Radio { w.radio.Update(o); return &w.radio }
		testkit.Go(t, w.Run)
		pass(time.Hour)
		must.Equal(t, disk.beats.Load(), 0)
		must.Equal(t, slices.Contains(w.cfg.Buffer.Total().Unreadable, "p-a"), true)
	})
}
