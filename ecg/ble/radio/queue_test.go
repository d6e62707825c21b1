//go:build linux

package radio

import (
	"bytes"
	"strings"
	"testing"
	"unicode/utf8"

	"statnet/ecg/ble"
)

func data(patch uint16, v byte) ble.Frame {
	return ble.Frame{Kind: ble.KindData, Patch: patch, Value: []byte{v}}
}

// TestOverflowIsReported checks that frames that do not fit are counted, and that the count is
// reported before that patch's next frame.
func TestOverflowIsReported(t *testing.T) {
	q := newQueue()
	for range maxData + 10 {
		q.pushData(data(1, 0))
	}
	q.pushData(data(2, 0))
	q.pushEvent(ble.Frame{Kind: ble.KindDown, Patch: 1, Cause: ble.CauseStalled})
	if n, dropped := q.state(); dropped != 12 || n > maxData+2 {
		t.Errorf("queued %d, dropped %d, want 12 dropped", n, dropped)
	}
	got := q.take(nil)
	kinds := map[ble.FrameKind]int{}
	for _, f := range got {
		kinds[f.Kind]++
	}
	if kinds[ble.KindData] != maxData-1 || kinds[ble.KindOverflow] != 2 || kinds[ble.KindDown] != 1 {
		t.Errorf("frames %v, want %d data, 2 overflow, 1 down", kinds, maxData-1)
	}
	over, down := got[maxData-1], got[maxData]
	if over.Kind != ble.KindOverflow || over.Patch != 1 || over.Lost != 11 || down.Kind != ble.KindDown {
		t.Errorf("behind the data: %+v, %+v, want 11 lost of patch 1, then down", over, down)
	}
	if again := q.take(nil); len(again) != 0 {
		t.Errorf("%d frames in an empty queue", len(again))
	}
}

func TestNothingFollowsTheExit(t *testing.T) {
	q := newQueue()
	q.pushEvent(ble.Frame{Kind: ble.KindExit, Cause: ble.CauseWedged})
	q.pushData(data(1, 0))
	q.pushEvent(ble.Frame{Kind: ble.KindDown, Patch: 1, Cause: ble.CauseStalled})
	if got := q.take(nil); len(got) != 1 || got[0].Kind != ble.KindExit {
		t.Errorf("frames %v, want the exit alone", got)
	}
}

// TestWriterWritesFrames checks that every pushed frame is read back, including the last.
func TestWriterWritesFrames(t *testing.T) {
	var out bytes.Buffer
	q := newQueue()
	w := startWriter(q, &out)
	for i := range 100 {
		q.pushData(data(7, byte(i)))
	}
	q.pushEvent(ble.Frame{Kind: ble.KindExit, Cause: ble.CauseAdapterGone, Text: "gone"})
	w.finish()
	r := ble.NewReader(&out)
	for i := range 100 {
		f, err := r.Next()
		if err != nil || f.Patch != 7 || f.Value[0] != byte(i) {
			t.Fatalf("frame %d: %+v, %v", i, f, err)
		}
	}
	if f, err := r.Next(); err != nil || f.Kind != ble.KindExit || f.Text != "gone" {
		t.Errorf("last frame %+v, %v", f, err)
	}
}

func testLink() (*link, *queue) {
	q := newQueue()
	return &link{connector: &connector{child: &child{out: q}, patch: ble.OrderPatch{Index: 3}}, replies: make(chan []byte, 8), closed: make(chan struct{})}, q
}

// TestValuesStayBetweenUpAndDown: early ones come behind up, late ones never.
func TestValuesStayBetweenUpAndDown(t *testing.T) {
	l, q := testLink()
	sub := ble.Subscription{Stream: ble.StreamECG}
	l.handleNotification(sub, true, []byte{1})
	l.handleNotification(sub, true, nil)
	l.handleNotification(sub, true, make([]byte, ble.MaxValue+1))
	if got := q.take(nil); len(got) != 0 {
		t.Fatalf("%d frames before up", len(got))
	}
	l.reportUp(ble.Frame{Kind: ble.KindUp, Patch: 3})
	l.handleNotification(sub, true, []byte{2})
	l.mu.Lock()
	l.state = ended
	l.mu.Unlock()
	l.handleNotification(sub, true, []byte{3})
	l.reportUp(ble.Frame{Kind: ble.KindUp, Patch: 3}) // a set-up that took too long
	got := q.take(nil)
	if len(got) != 3 || got[0].Kind != ble.KindUp || got[1].Value[0] != 1 || got[2].Value[0] != 2 {
		t.Errorf("frames %+v, want up, 1, 2", got)
	}
}

func TestEarlyValuesAreBounded(t *testing.T) {
	l, _ := testLink()
	for range maxEarly + 100 {
		l.handleNotification(ble.Subscription{}, true, []byte{1})
	}
	if len(l.early) != maxEarly {
		t.Errorf("kept %d early values, want %d", len(l.early), maxEarly)
	}
}

func TestReplies(t *testing.T) {
	want := []byte{0xf0, 2, 0, 0}
	for _, tt := range []struct {
		name    string
		replies [][]byte
		cause   ble.Cause
	}{
		{"expected", [][]byte{{0xf0, 2, 0, 0, 0}}, 0},
		{"of another command, then expected", [][]byte{{0xf0, 3, 0, 0}, {0xf0, 2, 0, 0}}, 0},
		{"refused", [][]byte{{0xf0, 2, 0, 5}}, ble.CauseStart},
		{"cut short", [][]byte{{0xf0, 2}}, ble.CauseStart},
		{"empty, then expected", [][]byte{{}, {0xf0, 2, 0, 0}}, 0},
	} {
		l, _ := testLink()
		for _, r := range tt.replies {
			l.replies <- r
		}
		cause, _ := l.setupCause(l.awaitReply(want))
		if cause != tt.cause {
			t.Errorf("%s: cause %v, want %v", tt.name, cause, tt.cause)
		}
	}
}

func FuzzClean(f *testing.F) {
	f.Add("Polar H10 51A7\x00\xff")
	f.Add(strings.Repeat("é", 200))
	f.Fuzz(func(t *testing.T, s string) {
		got := sanitise(s)
		if len(got) > ble.MaxText || !utf8.ValidString(got) || strings.ContainsAny(got, "\x00\n\r\x1b") {
			t.Errorf("sanitise(%q) = %q", s, got)
		}
	})
}

// TestDevicesAreReported: new, changed, or not reported for a second; and a bounded
// number of them.
func TestDevicesAreReported(t *testing.T) {
	q := newQueue()
	s := &seen{out: q, old: map[ble.Address]ble.Frame{}}
	report := func(id, sec int, name string, u ...ble.UUID) int {
		s.report(ble.Frame{Kind: ble.KindSeen, Address: ble.Address{byte(id >> 8), byte(id)}, At: ble.Stamp{Boot: uint64(sec) * 1e9}, Text: name, Services: u})
		return len(q.take(nil))
	}
	for i, tt := range []struct{ got, want int }{
		{report(1, 10, ""), 1},
		{report(1, 10, "", ble.Short(0x180d)), 1}, // says more
		{report(1, 10, "Strap"), 1},               // the scan response, which keeps the service
		{report(1, 10, ""), 0},
		{report(1, 10, "Strap"), 0},
		{report(1, 11, "Strap"), 1},
	} {
		if tt.got != tt.want {
			t.Errorf("advertisement %d: reported %d times, want %d", i, tt.got, tt.want)
		}
	}
	if f := s.old[ble.Address{0, 1}]; f.Text != "Strap" || len(f.Services) != 1 {
		t.Errorf("remembered %+v, want name and service", f)
	}
	for id := range maxSeen + 10 {
		report(id, 20, "")
	}
	if len(s.old) != maxSeen {
		t.Errorf("devices remembered = %d, want %d", len(s.old), maxSeen)
	}
}
