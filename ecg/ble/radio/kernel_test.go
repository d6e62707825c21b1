//go:build linux

package radio

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"statnet/ecg/ble"
	"statnet/ecg/ble/bluez"
	"statnet/test/must"
)

// failingStack is a kernel whose every connection fails after a wait.
type failingStack struct {
	kernelStack // nil: it does not scan
	wait        time.Duration
	err, lost   error
	paired      atomic.Int32 // connections that demanded encryption
}

func (s *failingStack) State(context.Context) (bluez.State, error) {
	return bluez.State{Powered: true}, s.lost
}

func (s *failingStack) Connect(ctx context.Context, _ ble.Address, _, paired bool) (*bluez.Channel, error) {
	if paired {
		s.paired.Add(1)
	}
	pause(ctx, s.wait)
	return nil, s.err
}

func kernelConnector(s kernelStack) *connector {
	k := &connector{child: childOf(&library{}), patch: streaming()}
	k.child.kernel, k.patch.Paired = s, true
	return k
}

func TestFailedKernelConnections(t *testing.T) {
	const advice = "pair it again"
	for _, tt := range []struct {
		name       string
		stack      *failingStack
		otherLinks bool
		cause      ble.Cause // of the link, or of the child
		text       string
		pause      time.Duration
	}{
		{"no bond", &failingStack{err: bluez.ErrNoBond}, false, ble.CauseKey, advice, 0},
		{"key refused", &failingStack{err: bluez.ErrKeyRefused}, false, ble.CauseKey, advice, keyPause},
		{"never encrypted", &failingStack{err: bluez.ErrNotEncrypted}, false, ble.CauseKey, advice, keyPause},
		{"in use", &failingStack{err: bluez.ErrBusy}, false, ble.CauseSetup, "another program", 0},
		{"a connection fails at once", &failingStack{err: bluez.ErrNotReached}, false, ble.CauseSetup, "not reached", 0},
		{"bluetoothd is gone", &failingStack{err: bluez.ErrNoDaemon, lost: bluez.ErrNoDaemon}, false, ble.CauseAdapterGone, "", 0},
		{"bluetoothd is gone while another patch streams", &failingStack{err: bluez.ErrNoDaemon, lost: bluez.ErrNoDaemon}, true, ble.CauseSetup, "bluetoothd", 0},
	} {
		bubble(t, tt.name, func(t *testing.T) {
			k, began := kernelConnector(tt.stack), time.Now()
			k.child.adapter.track(&link{}, tt.otherLinks)
			k.connect(t.Context())
			got := ble.Frame{Cause: k.child.ends()}
			if frames := k.child.out.take(nil); got.Cause == 0 && len(frames) == 1 {
				got = frames[0]
			}
			if got.Cause != tt.cause || !strings.Contains(got.Text, tt.text) || time.Since(began) != tt.pause {
				t.Errorf("%v: %q after %v, want %v: %q after %v", got.Cause, got.Text, time.Since(began), tt.cause, tt.text, tt.pause)
			}
		})
	}
}

// TestKernelWaitsForAllPatchesAllDay checks that absent patches neither take turns nor back off.
func TestKernelWaitsForAllPatchesAllDay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &failingStack{wait: 40 * time.Second, err: bluez.ErrNotReached}
		k := kernelConnector(s)
		ctx, cancel := context.WithTimeout(t.Context(), 24*time.Hour-time.Second)
		defer cancel()
		patches := []ble.OrderPatch{k.patch, k.patch, k.patch}
		for i := range patches {
			patches[i].Index, patches[i].Address[5] = uint16(i), byte(i)
		}
		must.OK(t, k.child.stream(ctx, ble.Order{Patches: patches}, nil))
		if got, want := s.paired.Load(), int32(3*24*90); got != want {
			t.Errorf("%d encrypted connections were attempted, want %d", got, want)
		}
	})
}
