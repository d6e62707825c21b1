package intake

import (
	"context"
	"errors"
	"strings"
	"testing"

	"statnet/config"
	"statnet/ecg"
	"statnet/ecg/ble"
	"statnet/store"
	"statnet/test/must"
)

func TestLateBeatsAreReported(t *testing.T) {
	mem := newMemory()
	c, logs := collectorOf(t, mem)
	mem.late = 2
	for range 2 {
		must.OK(t, c.Flush())
	}
	if got := strings.Count(logs.String(), "their epoch was closed"); got != 1 || !strings.Contains(logs.String(), "count=2") {
		t.Errorf("log = %q, want one line about 2 beats", logs.String())
	}
}

// atShutdown delivers one heartbeat when it is stopped, as a Bluetooth patch does with the end of
// its signal.
type atShutdown struct{}

func (atShutdown) Run(ctx context.Context, _ []byte, put func(store.PatientBatch) error) error {
	<-ctx.Done()
	return errors.Join(ctx.Err(), put(store.PatientBatch{Beats: []ecg.Beat{{At: 5, RR: 800}}}))
}

// TestShutdownStoresTheLastHeartbeats checks that a stop either stores them or returns the
// store's error. A plain cancellation would never be reported.
func TestShutdownStoresTheLastHeartbeats(t *testing.T) {
	full := errors.New("no space left on device")
	for _, tt := range []struct {
		flush, want error
		stored      int
	}{
		{nil, context.Canceled, 1},
		{full, full, 0},
	} {
		mem := newMemory()
		mem.fail["Flush"] = tt.flush
		c, _ := collectorOf(t, mem)
		c.patches = []patch{{config.Patch{ID: "a", Patient: patient}, atShutdown{}}}
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if err := c.Run(ctx); !errors.Is(err, tt.want) || len(mem.beats[patient]) != tt.stored {
			t.Errorf("the last flush returns %v: Run = %v, %d heartbeats stored, want %v and %d", tt.flush, err, len(mem.beats[patient]), tt.want, tt.stored)
		}
	}
}

// TestStatusOfAPatch that lost three stretches of time, one of them with its link.
func TestStatusOfAPatch(t *testing.T) {
	c, _ := collectorOf(t, newMemory(), statnetPatches(2)...)
	var sent []ble.Frame
	for i, f := range newHeart(t).until(625) {
		switch {
		case i == 0:
			sent = append(sent, ble.Frame{Kind: ble.KindUp, At: f.At, Battery: 90}, f)
		case i == 200, i > 300 && i < 320: // lost
		case i == 320:
			sent = append(sent, ble.Frame{Kind: ble.KindDown, At: f.At, Cause: ble.CauseDisconnected}, ble.Frame{Kind: ble.KindUp, At: f.At, Battery: 80}, f)
		case i == 400:
			f.Value = f.Value[:5] // cannot be read, and is lost
			sent = append(sent, f)
		default:
			sent = append(sent, f)
		}
	}
	flushed(t, c.hub.patches[0], sent)
	s := c.Status()
	if *s.Radio != (RadioStatus{State: "starting"}) {
		t.Errorf("radio = %+v", *s.Radio)
	}
	got := *s.Patches[0].Link
	if !got.Up || got.Links != 2 || got.Counts.Frames != 604 || got.Counts.Lost != 21 || got.Unreadable != 1 || got.Gaps != 3 || got.Battery != 80 || got.Excluded {
		t.Errorf("patch a: %+v", got)
	}
	if got := *s.Patches[1].Link; got != (LinkStatus{HasECG: true, Battery: -1, Cause: "not connected yet"}) {
		t.Errorf("patch b: %+v", got)
	}
}
