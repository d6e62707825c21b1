package intake

import (
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/config"
	"statnet/ecg"
	"statnet/ecg/ble"
	"statnet/ecg/synth"
	"statnet/store"
	"statnet/test/must"
)

var radioStart = time.Date(2026, 11, 20, 0, 0, 0, 0, time.UTC)

func radioPatch(id, address, profile string) config.Patch {
	return config.Patch{ID: id, Patient: "p-" + id, Address: address, AddressType: "random", Profile: profile}
}

// statnetPatches returns patches named a, b and so on.
func statnetPatches(n int) (patches []config.Patch) {
	for i := range n {
		patches = append(patches, radioPatch(string(rune('a'+i)), fmt.Sprintf("c0:00:00:00:00:%02x", i+1), "statnet-patch"))
	}
	return patches
}

// hubOf is the hub of some patches, with a clock that stands still.
func hubOf(t testing.TB, patches ...config.Patch) *hub {
	t.Helper()
	c, err := New(Config{Patches: patches, Clock: testClock{}, Log: slog.New(slog.DiscardHandler)})
	must.OK(t, err)
	return c.hub
}

func radioOf(t testing.TB, profile string) *radioSource {
	t.Helper()
	return hubOf(t, radioPatch("a", "c0:00:00:00:00:01", profile)).patches[0]
}

// heart makes the notifications of a statnet-patch: 16 samples of 250 Hz.
type heart struct {
	gen *synth.Generator
	n   int // frames so far
}

func newHeart(t testing.TB) *heart {
	t.Helper()
	gen, err := synth.New(synth.Config{RateMilliHz: 250_000, Seed: 7})
	must.OK(t, err)
	return &heart{gen: gen}
}

const framePeriod = 64 * time.Millisecond

func (h *heart) next() ble.Frame {
	b := binary.LittleEndian.AppendUint16(nil, uint16(h.n))
	b = binary.LittleEndian.AppendUint32(b, uint32(h.n*64))
	for range 16 {
		b = binary.LittleEndian.AppendUint16(b, uint16(h.gen.Next()))
	}
	h.n++
	at := time.Duration(h.n) * framePeriod
	return ble.Frame{Kind: ble.KindData, At: ble.Stamp{Boot: uint64(time.Hour + at), Unix: radioStart.Add(at).UnixNano()}, Value: b}
}

// until returns the next frames, up to the n-th.
func (h *heart) until(n int) (frames []ble.Frame) {
	for h.n < n {
		frames = append(frames, h.next())
	}
	return frames
}

// receive feeds frames to a fresh reception.
func receive(t *testing.T, s *radioSource, state sourceState, frames ...ble.Frame) *reception {
	t.Helper()
	r, err := s.newReception(state)
	must.OK(t, err)
	for _, f := range frames {
		must.OK(t, r.handleFrame(f))
	}
	return r
}

// listen is receive until the link ends, with the batch of all that was found.
func listen(t *testing.T, s *radioSource, state sourceState, frames []ble.Frame) (store.PatientBatch, *reception) {
	t.Helper()
	r := receive(t, s, state, frames...)
	r.line.Break("end of test")
	return r.pending.takeBatch(0, sourceState{}, false), r
}

// flushed is listen with the flush that brings the patch's status up to date.
func flushed(t *testing.T, s *radioSource, frames []ble.Frame) (got store.PatientBatch) {
	t.Helper()
	r := receive(t, s, sourceState{}, frames...)
	r.line.Break("end of test")
	must.OK(t, r.flush(func(b store.PatientBatch) error { got = b; return nil }))
	return got
}

// dropsOf gives a patch a radio, and counts how often that is asked to drop its link.
func dropsOf(s *radioSource) func() int {
	src := &scripted{}
	s.hub.running.Store(new(Radio(src)))
	return func() int { return len(src.drops) }
}

func secondsOf(b store.PatientBatch) (observed, gaps float64) {
	for _, s := range b.Segments {
		observed += float64(s.To-s.From) / 1e6
	}
	for _, g := range b.Gaps {
		gaps += float64(g.To-g.From) / 1e6
	}
	return observed, gaps
}

// TestRadioPatchGivesTheSameHeart checks that a minute over the radio gives the intervals that the
// detector finds in the same samples directly.
func TestRadioPatchGivesTheSameHeart(t *testing.T) {
	const frames = 940
	var want []int32
	line, err := ecg.NewLine(ecg.Config{RateMilliHz: 250_000, NanovoltPerCount: 1000, Tuning: ecg.DefaultTuning()}, radioStart.UnixMicro())
	must.OK(t, err)
	sink := ecg.Sink{Beat: func(_ ecg.Peak, b ecg.Beat) error { want = append(want, b.RR); return nil }}
	h := newHeart(t)
	for range 16 * frames {
		must.OK(t, line.Put(h.gen.Next(), sink))
	}
	must.OK(t, line.End(sink))
	got, r := listen(t, radioOf(t, "statnet-patch"), sourceState{}, newHeart(t).until(frames))
	var rr []int32
	for _, b := range got.Beats {
		rr = append(rr, b.RR)
	}
	if len(rr) != len(want) || len(rr) < 50 {
		t.Fatalf("%d beats over the radio, %d without", len(rr), len(want))
	}
	for i := range rr {
		if d := rr[i] - want[i]; d < -1 || d > 1 {
			t.Errorf("interval %d = %d ms over the radio, %d without", i, rr[i], want[i])
		}
	}
	if observed, gaps := secondsOf(got); observed < 60.0 || observed > 60.2 || gaps != 0 {
		t.Errorf("observed %.3f s, gaps %.3f s, want 60.16 and none", observed, gaps)
	}
	if c := r.line.Counts(); c.Frames != frames || c.Lost+c.Duplicates+c.Late != 0 {
		t.Errorf("counts = %+v", c)
	}
}

// TestLossIsAGapRecord covers lost, repeated, overflowed and malformed frames, and a link that goes
// down.
func TestLossIsAGapRecord(t *testing.T) {
	type edit func(i int, f ble.Frame) []ble.Frame
	keep := func(_ int, f ble.Frame) []ble.Frame { return []ble.Frame{f} }
	at := func(n int, do edit) edit {
		return func(i int, f ble.Frame) []ble.Frame {
			if i == n {
				return do(i, f)
			}
			return keep(i, f)
		}
	}
	for _, tt := range []struct {
		name string
		edit edit
		gaps float64 // seconds
		n    int
	}{
		{"nothing", keep, 0, 0},
		{"one frame lost", at(300, func(int, ble.Frame) []ble.Frame { return nil }), 0.064, 1},
		{"one frame twice", at(300, func(_ int, f ble.Frame) []ble.Frame { return []ble.Frame{f, f} }), 0, 0},
		{"link down and up, nothing lost", at(300, func(_ int, f ble.Frame) []ble.Frame {
			return []ble.Frame{{Kind: ble.KindDown, At: f.At, Cause: ble.CauseDisconnected}, {Kind: ble.KindUp, At: f.At, Battery: 90}, f}
		}), 0, 0},
		{"a second lost with the child", func(i int, f ble.Frame) []ble.Frame {
			if i == 300 {
				return []ble.Frame{{Kind: ble.KindExit, Cause: ble.CauseAdapterGone}}
			}
			if i > 300 && i < 316 {
				return nil
			}
			return []ble.Frame{f}
		}, 16 * 0.064, 1},
		{"overflow", at(300, func(_ int, f ble.Frame) []ble.Frame {
			return []ble.Frame{{Kind: ble.KindOverflow, At: f.At, Lost: 1}}
		}), 0.064, 1},
		{"a short frame", at(300, func(_ int, f ble.Frame) []ble.Frame {
			f.Value = f.Value[:len(f.Value)-1]
			return []ble.Frame{f}
		}), 0.064, 1},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var sent []ble.Frame
			for i, f := range newHeart(t).until(625) {
				sent = append(sent, tt.edit(i, f)...)
			}
			got, _ := listen(t, radioOf(t, "statnet-patch"), sourceState{}, sent)
			observed, gaps := secondsOf(got)
			if len(got.Gaps) != tt.n || gaps < tt.gaps-0.003 || gaps > tt.gaps+0.003 {
				t.Errorf("gaps = %v, want %d of %.3f s in all", got.Gaps, tt.n, tt.gaps)
			}
			if all := observed + gaps; all < 40-0.064 || all > 40+0.064 {
				t.Errorf("observed %.3f s and gaps %.3f s are %.3f, want 40", observed, gaps, all)
			}
			for i, b := range got.Beats {
				if i > 0 && b.At <= got.Beats[i-1].At {
					t.Errorf("beat %d at %d, not behind %d", i, b.At, got.Beats[i-1].At)
				}
			}
		})
	}
}

// TestRestartOfARadioPatchRepeatsNothing checks that a process that resumes from the committed
// state takes no frame twice, and that its gap begins where the state ended.
func TestRestartOfARadioPatchRepeatsNothing(t *testing.T) {
	s := radioOf(t, "statnet-patch")
	sent := newHeart(t).until(630)
	first, r := listen(t, s, sourceState{}, sent[:300])
	state, err := readState(sourceRadio, sourceState{Kind: sourceRadio, Radio: &radioState{Device: s.device(), Line: r.line.State()}}.bytes())
	must.OK(t, err)
	second, r2 := listen(t, s, state, slices.Concat(sent[290:300], sent[330:])) // 30 are lost while the process is away
	if len(second.Gaps) != 1 || second.Gaps[0].Cause != ble.GapRestart {
		t.Fatalf("gaps = %v, want one for the restart", second.Gaps)
	}
	end := first.Segments[len(first.Segments)-1].To
	if g := second.Gaps[0]; g.From < end-2000 || g.From > end+2000 || g.To-g.From < 1_900_000 || g.To-g.From > 1_940_000 {
		t.Errorf("gap %d to %d (%d us), want 1.92 s from %d", g.From, g.To, g.To-g.From, end)
	}
	if len(second.Beats) == 0 || second.Beats[0].At <= first.Beats[len(first.Beats)-1].At {
		t.Errorf("beats of the second run do not lie behind the first")
	}
	if c := r2.line.Counts(); c.Frames < 300 {
		t.Errorf("counts = %+v", c)
	}
}

// TestALeadThatIsOff is a gap without a signal, to the end of the segment, and one
// gap in the status.
func TestALeadThatIsOff(t *testing.T) {
	const on, off = 157, 313 // frames: 10.048 s with a signal, 9.984 s without, and so on
	for name, frames := range map[string]int{"on again": 470, "off to the end": off} {
		s, sent := radioOf(t, "statnet-patch"), newHeart(t).until(frames)
		for _, f := range sent[on:off] {
			clear(f.Value[6:])
		}
		got := flushed(t, s, sent)
		observed, gaps := secondsOf(got)
		if gaps < 8.9 || gaps > 11.1 || len(got.Gaps) == 0 || got.Gaps[0].Cause != "no signal" {
			t.Errorf("%s: gaps %v of %.3f s, want the 10 s without a signal", name, got.Gaps, gaps)
		}
		if want := 0.064 * float64(frames); observed+gaps < want-0.01 || observed+gaps > want+0.01 {
			t.Errorf("%s: observed %.3f s and gaps of %.3f s, want %.3f in all", name, observed, gaps, want)
		}
		if n := s.linkStatus().Gaps; n != 1 {
			t.Errorf("%s: the status has %d gaps, want 1", name, n)
		}
	}
}

// TestOtherNotifications checks that notifications other than the signal do not break the link, and
// that unreadable ones are counted.
func TestOtherNotifications(t *testing.T) {
	for _, tt := range []struct {
		profile string
		frame   ble.Frame
		want    LinkStatus // its counters
	}{
		{"polar-pmd", ble.Frame{Value: make([]byte, 13)}, LinkStatus{Battery: -1}},
		{"polar-pmd", ble.Frame{Value: append([]byte{2}, make([]byte, 12)...)}, LinkStatus{Battery: -1}},
		{"polar-pmd", ble.Frame{Value: []byte{0}}, LinkStatus{Battery: -1, Unreadable: 25}},
		{"polar-pmd", ble.Frame{Value: []byte{0}, Stream: ble.StreamHeartRate}, LinkStatus{Battery: -1}},
		{"polar-pmd", ble.Frame{Value: []byte{80}, Stream: ble.StreamBattery}, LinkStatus{Battery: 80}},
		{"polar-pmd", ble.Frame{Value: []byte{101}, Stream: ble.StreamBattery}, LinkStatus{Battery: -1}},
		{"heart-rate-service", ble.Frame{Value: []byte{0}, Stream: ble.StreamHeartRate}, LinkStatus{Battery: -1, Unreadable: 25}},
	} {
		s := radioOf(t, tt.profile)
		drops := dropsOf(s)
		tt.frame.Kind = ble.KindData
		receive(t, s, sourceState{}, slices.Repeat([]ble.Frame{tt.frame}, 25)...)
		got := s.linkStatus()
		if got.Battery != tt.want.Battery || got.Unreadable != tt.want.Unreadable {
			t.Errorf("%s, %v % x: status %+v, want %+v", tt.profile, tt.frame.Stream, tt.frame.Value, got, tt.want)
		}
		if (drops() == 1) != (tt.want.Unreadable > 0) {
			t.Errorf("%s, %v % x: dropped %d times", tt.profile, tt.frame.Stream, tt.frame.Value, drops())
		}
	}
}

// TestAnotherDeviceOfThePatient checks that only the time of the previous device's last beat
// carries over.
func TestAnotherDeviceOfThePatient(t *testing.T) {
	for _, profile := range []string{"statnet-patch", "heart-rate-service"} {
		s := radioOf(t, profile)
		line := ble.Resume{Set: true, Dev: 5e9, Seq: 7, Shift: radioStart.UnixNano(), End: radioStart.UnixMicro()}
		for device, want := range map[string]bool{s.device(): true, "c0:00:00:00:00:02 " + profile: false} {
			r := receive(t, s, sourceState{Until: 3, Radio: &radioState{Device: device, Line: line}})
			if got := r.line.State(); got.Dev != 0 != want || got.End != line.End || r.lastBeat != line.End || r.watermark != 3 {
				t.Errorf("%s, state of %s: goes on from %+v, last beat %d, watermark %d", profile, device, got, r.lastBeat, r.watermark)
			}
		}
	}
}

func TestHeartRatePatch(t *testing.T) {
	s := radioOf(t, "heart-rate-service")
	var sent []ble.Frame
	for i := range 60 {
		at := time.Duration(i+1) * 800 * time.Millisecond
		value := []byte{0x10, 75, 0x33, 3} // 819/1024 s = 799.8 ms
		if i >= 30 && i < 35 {
			value[0] |= 0x04 // not worn
		}
		sent = append(sent, ble.Frame{Kind: ble.KindData, Stream: ble.StreamHeartRate, Value: value,
			At: ble.Stamp{Boot: uint64(time.Hour + at), Unix: radioStart.Add(at).UnixNano()}})
	}
	got, _ := listen(t, s, sourceState{}, sent)
	if len(got.Beats) != 55 || len(got.Gaps) != 1 || got.Gaps[0].Cause != ble.GapContact {
		t.Fatalf("%d beats, gaps %v, want 55 and one", len(got.Beats), got.Gaps)
	}
	first := 0
	for _, b := range got.Beats {
		if b.Flags&ecg.First != 0 {
			first++
		} else if b.RR < 799 || b.RR > 800 {
			t.Errorf("interval %d ms, want 800", b.RR)
		}
	}
	if first != 2 {
		t.Errorf("%d beats without an interval, want the first of each segment", first)
	}
}

// TestUnreadableFramesDropTheLink checks that twenty unreadable frames in a row drop the link,
// once.
func TestUnreadableFramesDropTheLink(t *testing.T) {
	s := radioOf(t, "statnet-patch")
	drops, r := dropsOf(s), receive(t, s, sourceState{})
	send := func(n int, value []byte) int {
		for range n {
			_ = r.handleFrame(ble.Frame{Kind: ble.KindData, Value: value})
		}
		return drops()
	}
	good := newHeart(t).next().Value
	if n := send(19, []byte{1}); n != 0 {
		t.Errorf("dropped after 19 unreadable frames")
	}
	send(1, good)
	if n := send(19, []byte{1}); n != 0 {
		t.Errorf("dropped although a readable frame lay between")
	}
	if n := send(30, []byte{1}); n != 1 {
		t.Errorf("dropped %d times, want once", n)
	}
	if got := s.status; !strings.Contains(got.summary(), "could not be read") || got.Unreadable != 68 {
		t.Errorf("status = %+v", got)
	}
}

// TestNothingIsStoredBeforeTheClockIsTrusted.
func TestNothingIsStoredBeforeTheClockIsTrusted(t *testing.T) {
	s := radioOf(t, "statnet-patch")
	s.clock = testClock{unknown: true}
	got, r := listen(t, s, sourceState{}, newHeart(t).until(600))
	if len(got.Beats) != 0 || len(got.Segments) != 0 || r.advanceWatermark() != 0 {
		t.Errorf("%d beats, %d segments, watermark %d with a clock that is not set", len(got.Beats), len(got.Segments), r.advanceWatermark())
	}
}

// TestABrokenReceptionStoresNothing checks that no batch claims complete time while it lacks
// beats that the cleaner refused.
func TestABrokenReceptionStoresNothing(t *testing.T) {
	r := receive(t, radioOf(t, "statnet-patch"), sourceState{})
	if r.addBeat(ecg.Peak{}, 5e9, 5e6); r.broken != nil {
		t.Fatal(r.broken)
	}
	if r.addBeat(ecg.Peak{}, 4e9, 6e6); r.broken == nil || !strings.Contains(r.broken.Error(), "beat of patch a") {
		t.Fatalf("a beat before the last one: %v", r.broken)
	}
	err := r.flush(func(store.PatientBatch) error { t.Error("a batch was put"); return nil })
	if !errors.Is(err, r.broken) {
		t.Errorf("flush = %v, want %v", err, r.broken)
	}
}

// TestWatermark checks that the watermark trails the last frame while a patch sends, and follows
// the machine's clock once it is disconnected.
func TestWatermark(t *testing.T) {
	now := radioStart.Add(time.Hour)
	pulse := ble.Frame{Kind: ble.KindData, Stream: ble.StreamHeartRate, Value: []byte{0x10, 75, 0x33, 3}, At: newHeart(t).next().At}
	for profile, frame := range map[string]ble.Frame{"statnet-patch": newHeart(t).next(), "heart-rate-service": pulse} {
		s := radioOf(t, profile)
		s.clock = testClock{now: func() time.Time { return now }}
		r := receive(t, s, sourceState{}, frame)
		if got := time.UnixMicro(r.advanceWatermark()); got.After(radioStart) {
			t.Errorf("%s: watermark %v while the patch sends, want one before its frames of %v", profile, got, radioStart)
		}
		r.line.Break("link down")
		if got, want := time.UnixMicro(r.advanceWatermark()), now.Add(-18*time.Second); !got.Equal(want) {
			t.Errorf("%s: watermark %v once the patch is away, want %v", profile, got, want)
		}
	}
}

// TestGapThroughAComplexGivesNoFalseInterval uses segments that begin (53, 107) or end (65, 197) at a beat.
func TestGapThroughAComplexGivesNoFalseInterval(t *testing.T) {
	h := newHeart(t)
	frames, truth := h.until(400), h.gen.Truth(nil)
	for _, first := range []int{53, 107, 65, 197} {
		got, _ := listen(t, radioOf(t, "statnet-patch"), sourceState{}, frames[first:first+150])
		must.Equal(t, len(got.Beats) >= 10, true)
		for _, b := range got.Beats {
			at := time.UnixMicro(b.At).Sub(radioStart)
			if !slices.ContainsFunc(truth, func(r synth.Beat) bool { return (at - time.Duration(r.AtNs)).Abs() < 10*time.Millisecond }) {
				t.Errorf("from frame %d: the heart has no beat at %v", first, at)
			}
		}
	}
}
