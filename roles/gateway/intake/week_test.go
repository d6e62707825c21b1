//go:build linux

package intake

import (
	"context"
	"encoding/binary"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
	"time"

	"statnet/config"
	"statnet/ecg"
	"statnet/ecg/ble"
	"statnet/ecg/event"
	"statnet/ecg/synth"
	"statnet/roles/gateway/intake/bluetooth"
	"statnet/store"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// radioFault interrupts all patches. Its length includes the time that a child takes to reconnect.
type radioFault struct {
	seconds  int
	buffered int                 // for how many of them the patches keep their data
	linkDown bool                // the links end
	end      *bluetooth.EndError // how each child ends
}

var radioFaults = []radioFault{
	{seconds: 3, linkDown: true},   // a dropped link
	{seconds: 5},                   // a gap
	{seconds: 8, buffered: 8},      // a delay
	{seconds: 9, buffered: 4},      // a delay that overflows the patches' buffers
	{seconds: 120, linkDown: true}, // out of range
	{seconds: 2, end: &bluetooth.EndError{State: "exit status 2"}},       // a crashed child
	{seconds: 5, end: &bluetooth.EndError{Err: bluetooth.ErrSilent}},     // a hung child
	{seconds: 60, end: &bluetooth.EndError{Cause: ble.CauseAdapterGone}}, // a lost adapter
}

// faultyRadio stands in for the radio child. It has three patches on one heart: an ECG with
// timestamps, an ECG without, and a heart rate patch.
type faultyRadio struct {
	scripted
	every    int // seconds from one fault to the next
	heart    *heart
	second   int         // of the signal so far
	untimed  []byte      // the incomplete frame of the second patch
	lastBeat int64       // in 1/1024 s
	waiting  []ble.Frame // in the patches' buffers
}

func stampAt(d time.Duration) ble.Stamp {
	return ble.Stamp{Boot: uint64(time.Hour + d), Unix: radioStart.Add(d).UnixNano()}
}

// nextSecond returns the notifications of another second.
func (r *faultyRadio) nextSecond() []ble.Frame {
	r.second++
	frames := r.heart.until(r.second * 1000 / 64)
	for _, f := range frames {
		for i := 6; i < len(f.Value); i += 4 { // every other sample
			r.untimed = binary.LittleEndian.AppendUint16(r.untimed, uint16(int16(binary.LittleEndian.Uint16(f.Value[i:]))/6))
			if len(r.untimed) == 18 {
				at := time.Duration(f.At.Boot) - time.Hour - time.Duration(len(f.Value)-i)*2*time.Millisecond
				frames, r.untimed = append(frames, ble.Frame{Kind: ble.KindData, Patch: 1, At: stampAt(at), Value: r.untimed}), nil
			}
		}
	}
	value := []byte{0x10, 70}
	for _, b := range r.heart.gen.Truth(nil) {
		at := b.AtNs * 1024 / 1e9
		value, r.lastBeat = binary.LittleEndian.AppendUint16(value, uint16(at-r.lastBeat)), at
	}
	return append(frames, ble.Frame{Kind: ble.KindData, Patch: 2, Stream: ble.StreamHeartRate, At: stampAt(r.elapsed()), Value: value})
}

func (r *faultyRadio) elapsed() time.Duration { return time.Duration(r.second) * time.Second }

// fault returns the fault of the current second, if any, and for how long it has lasted. Faults
// fall on varying seconds of an epoch.
func (r *faultyRadio) fault() (f radioFault, lasted int) {
	n := r.second / r.every
	f, lasted = radioFaults[n%len(radioFaults)], r.second%r.every-r.every/2-n*37%300
	if lasted < 0 || lasted >= f.seconds {
		return radioFault{}, 0
	}
	return f, lasted
}

func (r *faultyRadio) Run(ctx context.Context, out chan<- ble.Frame) error {
	for r.elapsed() < time.Since(radioStart) {
		r.nextSecond() // no child was listening
	}
	out <- ble.Frame{Kind: ble.KindHello}
	for up := false; ; {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(r.elapsed() + time.Second - time.Since(radioStart)):
		}
		frames := r.nextSecond()
		f, lasted := r.fault()
		if f.end != nil && (f.end.Cause != 0 || lasted == f.seconds-1) {
			return f.end
		}
		if up == f.linkDown {
			up = !up
			for patch := range uint16(3) {
				out <- ble.Frame{Kind: map[bool]ble.FrameKind{true: ble.KindUp, false: ble.KindDown}[up], Patch: patch, Cause: ble.CauseDisconnected}
			}
		}
		out <- ble.Frame{Kind: ble.KindHeartbeat}
		if lasted < f.buffered {
			r.waiting = append(r.waiting, frames...)
		} else if f.seconds == 0 {
			r.send(frames, out)
		}
	}
}

// send delivers the buffered frames at once, and then the current ones.
func (r *faultyRadio) send(frames []ble.Frame, out chan<- ble.Frame) {
	for _, f := range r.waiting {
		f.At = stampAt(r.elapsed() - time.Second - framePeriod)
		out <- f
	}
	r.waiting = nil
	for _, f := range frames {
		out <- f
	}
}

type resources struct{ heapKiB, goroutines, files int }

func measureResources(t *testing.T) resources {
	t.Helper()
	runtime.GC()
	runtime.GC() // the second empties the pools
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	files, err := os.ReadDir("/proc/self/fd")
	must.OK(t, err)
	return resources{int(m.HeapAlloc >> 10), runtime.NumGoroutine(), len(files)}
}

// TestWeekOfFaults runs the collector and its store in virtual time: for a week with a fault every
// hour in the long form, and otherwise for three hours with one every 20 minutes.
func TestWeekOfFaults(t *testing.T) {
	if testing.Short() {
		t.Skip("analyses hours of ECG")
	}
	faults, every := 9, 20*time.Minute
	if level.Long {
		faults, every = 7*24, time.Hour
	}
	testkit.At(t, radioStart, func(t *testing.T) {
		dir := t.TempDir()
		st, err := store.Open(filepath.Join(dir, "gateway.db"), store.Options{})
		must.OK(t, err)
		defer st.Close()
		patches := []config.Patch{radioPatch("a", "c0:00:00:00:00:01", "statnet-patch"),
			radioPatch("b", "c0:00:00:00:00:02", "healthypi-v4"), radioPatch("c", "c0:00:00:00:00:03", "heart-rate-service")}
		c, err := New(Config{Patches: patches, Dir: dir, Store: st, Buffer: store.NewBuffer(st, time.Minute),
			Clock: testClock{now: time.Now}, Log: slog.New(slog.DiscardHandler), KeepsECG: func(string) bool { return true }})
		must.OK(t, err)
		air := &faultyRadio{every: int(every.Seconds()), heart: newHeart(t)}
		c.hub.start = func(ble.Order) Radio { return air }
		stop := testkit.Go(t, c.Run)
		pass(time.Hour)
		first := measureResources(t)
		pass(time.Duration(faults)*every - time.Hour)
		last := measureResources(t)
		must.Is(t, stop(), context.Canceled)
		t.Logf("%d faults, %d children; after an hour %+v, at the end %+v", faults, c.hub.status().Starts, first, last)
		if last.heapKiB > first.heapKiB+1024 || last.goroutines > first.goroutines || last.files > first.files {
			t.Error("the collector leaks")
		}
		must.Equal(t, c.cfg.Buffer.Total().Late, 0)
		truth := trueBeats(t, air.second)
		for _, p := range patches {
			checkRecording(t, st, p, truth, faults)
			checkNoFindings(t, st, p)
		}
	})
}

// checkNoFindings checks that no fault was taken for a pause or another rhythm event.
func checkNoFindings(t *testing.T, st *store.Store, p config.Patch) {
	t.Helper()
	epochs := 0
	must.OK(t, st.EachNote(p.Patient, func(n store.EpochNotes) error {
		epochs++
		if found := n.Notes.Events; len(n.Notes.Pauses) > 0 || found != nil && slices.ContainsFunc(found.Events, func(e event.Event) bool { return !e.Kind.Unread() }) {
			t.Errorf("%s: epoch %d has pauses %v and events %+v", p.Profile, n.Epoch, n.Notes.Pauses, found)
		}
		return nil
	}))
	must.Equal(t, epochs > 0, true)
}

// trueBeats returns the R times of [newHeart] in Unix microseconds.
func trueBeats(t *testing.T, seconds int) (times []int64) {
	t.Helper()
	gen, err := synth.New(synth.Config{RateMilliHz: 1000, Seed: 7})
	must.OK(t, err)
	for range seconds + 1 {
		gen.Next()
		for _, b := range gen.Truth(nil) {
			times = append(times, radioStart.UnixMicro()+b.AtNs/1000)
		}
	}
	return times
}

// checkRecording checks that each stored interval is a true one at its time, that the faults are
// gaps, and that they cost few beats beyond their own length.
func checkRecording(t *testing.T, st *store.Store, p config.Patch, truth []int64, faults int) {
	t.Helper()
	beats, wrong, skew := 0, 0, int64(100_000)
	if p.Profile == "heart-rate-service" {
		skew = microsPerSecond // it notifies once a second
	}
	must.OK(t, st.EachBeat(p.Patient, func(b ecg.Beat) error {
		found := b.Flags&ecg.First != 0
		for i, _ := slices.BinarySearch(truth, max(b.At-skew, truth[1])); i < len(truth) && truth[i] < b.At+skew; i++ {
			off := (truth[i]-truth[i-1])/1000 - int64(b.RR)
			found = found || max(off, -off) <= 10
		}
		if beats++; !found {
			wrong++
			t.Errorf("%s: %+v after %v is no true interval", p.Profile, b, time.UnixMicro(b.At).Sub(radioStart))
		}
		return nil
	}))
	lossy, unsent := 0, 0
	for n := range faults {
		f := radioFaults[n%len(radioFaults)]
		lossy, unsent = lossy+min(f.seconds-f.buffered, 1), unsent+f.seconds-f.buffered
	}
	gaps, err := st.Gaps(p.Patient)
	must.OK(t, err)
	_, missing := secondsOf(store.PatientBatch{Gaps: gaps})
	t.Logf("%s: %d of %d beats (%.2f %%), %d false intervals; %d gaps of %.0f s for %d losses of %d s",
		p.Profile, beats, len(truth), 100*float64(beats)/float64(len(truth)), wrong, len(gaps), missing, lossy, unsent)
	const meanRR = 0.85 // seconds
	if lost := float64(len(truth)-beats) * meanRR; len(gaps) != lossy || missing < float64(unsent) || lost > float64(unsent+5*faults) {
		t.Errorf("%s: the beats of %.0f s are lost, want a gap for each loss and at most 5 s more for each fault", p.Profile, lost)
	}
}
