package intake

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"statnet/ecg/ble"
	"statnet/roles/gateway/intake/bluetooth"
	"statnet/test/testkit"
)

// TestWhatDoctorIsTold checks that causes which need an operator persist across reconnections
// until the patch delivers data, and that a stopped gateway leaves no report.
func TestWhatDoctorIsTold(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := collectorOf(t, newMemory(), statnetPatches(2)...)
		dir := t.TempDir()
		c.hub.reporter.dir = dir
		said := make(chan ble.Frame)
		c.hub.start = playing(func(ctx context.Context, _ ble.Order, out chan<- ble.Frame) error {
			tick := time.NewTicker(time.Second)
			defer tick.Stop()
			for {
				select {
				case <-ctx.Done():
					return nil
				case f := <-said:
					out <- f
				case <-tick.C:
					out <- ble.Frame{Kind: ble.KindHeartbeat}
				}
			}
		})
		stop := testkit.Go(t, c.Run)

		up := ble.Frame{Kind: ble.KindUp, Battery: 90}
		down := func(c ble.Cause) ble.Frame { return ble.Frame{Kind: ble.KindDown, Cause: c, Text: "said so"} }
		heart := newHeart(t)
		for _, step := range []struct {
			frame ble.Frame
			want  bluetooth.PatchReport
		}{
			{down(ble.CauseDisconnected), bluetooth.PatchReport{State: "down: disconnected: said so"}},
			{down(ble.CauseStart), bluetooth.PatchReport{Unusable: true, State: "down: start refused: said so"}},
			{up, bluetooth.PatchReport{Up: true, Unusable: true, State: "connected, start refused: said so"}},
			{down(ble.CauseMTU), bluetooth.PatchReport{Unusable: true, State: "down: MTU too small: said so"}},
			{down(ble.CauseCharacteristic), bluetooth.PatchReport{Unusable: true, State: "down: characteristic missing: said so"}},
			{up, bluetooth.PatchReport{Up: true, Unusable: true, State: "connected, characteristic missing: said so"}},
			{heart.next(), bluetooth.PatchReport{Up: true, State: "connected"}},
		} {
			said <- step.frame
			pass(2 * reportCheck)
			r, ok, err := bluetooth.ReadReport(dir)
			if step.want.ID = "a"; err != nil || !ok || len(r.Patches) != 2 || r.Patches[0] != step.want {
				t.Errorf("after %v %v: report %+v, %t, %v, want %+v", step.frame.Kind, step.frame.Cause, r, ok, err, step.want)
			}
			if len(r.Patches) == 2 && r.Patches[1].State != "down: not connected yet" {
				t.Errorf("the other patch: %+v", r.Patches[1])
			}
		}
		if err := stop(); !errors.Is(err, context.Canceled) {
			t.Errorf("Run = %v", err)
		}
		if _, ok, err := bluetooth.ReadReport(dir); ok || err != nil {
			t.Errorf("a stopped gateway's report: %t, %v, want none", ok, err)
		}
	})
}

// TestReportsAreWritten checks that a report is written after a change and every five minutes,
// and that a failing disk is logged once.
func TestReportsAreWritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, logs := collectorOf(t, newMemory(), statnetPatches(1)...)
		h, dir := c.hub, t.TempDir()
		h.reporter.dir = dir
		h.writeReport()
		for i, tt := range []struct {
			after   time.Duration
			up      bool
			written bool
		}{
			{reportCheck, false, false},
			{reportCheck, true, true},
			{reportCheck - 1, false, false}, // not looked at yet
			{1, false, true},
			{bluetooth.ReportEvery - 1, false, false},
			{reportCheck, false, true},
		} {
			time.Sleep(tt.after) // fake clock
			h.patches[0].updateStatus(func(st *LinkStatus) { st.Up = tt.up })
			h.writeReport()
			r, ok, err := bluetooth.ReadReport(dir)
			if err != nil || !ok || r.At.Equal(time.Now()) != tt.written {
				t.Errorf("step %d: report of %v, %t, %v at %v, want a new one: %t", i, r.At, ok, err, time.Now(), tt.written)
			}
		}
		for i, tt := range []struct {
			dir   string
			lines int // in the log so far
		}{{dir + "/none", 1}, {dir + "/none", 1}, {dir, 1}, {dir + "/none", 2}} {
			time.Sleep(bluetooth.ReportEvery)
			h.reporter.dir = tt.dir
			h.writeReport()
			if n := strings.Count(logs.String(), "statnet doctor cannot show the patches"); n != tt.lines {
				t.Errorf("write %d: said %d times, want %d", i, n, tt.lines)
			}
		}
	})
}
