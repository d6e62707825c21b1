//go:build linux

package radio

import (
	"io"
	"log"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"golang.org/x/sys/unix"

	"statnet/ecg/ble"
)

// Bounds of the queue, in frames. Data frames beyond maxData are counted and
// dropped. Other frames are kept up to maxEvents, which is more than can
// accumulate before the parent kills a child whose queue is stuck.
const (
	maxData   = 4096
	maxEvents = 2 * maxData
)

// queue holds the frames that wait for the writer. Pushing never blocks.
type queue struct {
	wake chan struct{} // holds a token if frames wait

	mu      sync.Mutex
	closed  bool // the last frame is in it
	frames  []ble.Frame
	lost    map[uint16]uint32 // by patch, not yet reported
	dropped uint64            // in all
}

func newQueue() *queue {
	return &queue{wake: make(chan struct{}, 1), lost: map[uint16]uint32{}}
}

// pushData queues a data frame, or counts it as lost.
func (q *queue) pushData(f ble.Frame) { q.push(f, maxData-1) }

// pushEvent queues a frame of any other kind.
func (q *queue) pushEvent(f ble.Frame) { q.push(f, maxEvents) }

func (q *queue) push(f ble.Frame, limit int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed {
		return
	}
	q.closed = f.Kind == ble.KindExit
	if len(q.frames) >= limit && !q.closed {
		q.lost[f.Patch]++
		q.dropped++
		return
	}
	q.reportOverflow(f.Patch)
	q.frames = append(q.frames, f)
	select {
	case q.wake <- struct{}{}:
	default:
	}
}

// reportOverflow queues a frame with the number of a patch's lost frames, if
// there are any. The caller must hold q.mu.
func (q *queue) reportOverflow(patch uint16) {
	if n := q.lost[patch]; n > 0 {
		delete(q.lost, patch)
		q.frames = append(q.frames, ble.Frame{Kind: ble.KindOverflow, Patch: patch, At: now(), Lost: n})
	}
}

// take returns the queued frames and reuses empty as the queue's storage.
func (q *queue) take(empty []ble.Frame) (full []ble.Frame) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for patch := range q.lost {
		q.reportOverflow(patch)
	}
	full, q.frames = q.frames, empty[:0]
	return full
}

// state returns the counters that heartbeat frames report.
func (q *queue) state() (queued uint32, dropped uint64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	return uint32(len(q.frames)), q.dropped
}

// writer writes frames and heartbeats in one loop, so that a heartbeat proves
// that frames can be written.
type writer struct {
	q    *queue
	out  io.Writer
	stop chan struct{}
	done chan struct{}
}

func startWriter(q *queue, out io.Writer) *writer {
	w := &writer{q, out, make(chan struct{}), make(chan struct{})}
	go w.run()
	return w
}

func (w *writer) run() {
	defer close(w.done)
	tick := time.NewTicker(heartbeat)
	defer tick.Stop()
	var frames []ble.Frame
	var buf []byte
	greeted := false // hello is the first frame of all
	for last := false; !last; {
		buf = buf[:0]
		select {
		case <-w.q.wake:
		case <-tick.C:
			if !greeted {
				continue
			}
			f := ble.Frame{Kind: ble.KindHeartbeat, At: now()}
			f.Queued, f.Dropped = w.q.state()
			buf, _ = f.Append(buf)
		case <-w.stop:
			last = true
		}
		frames = w.q.take(frames)
		for _, f := range frames {
			greeted = greeted || f.Kind == ble.KindHello
			var err error
			if buf, err = f.Append(buf); err != nil {
				log.Printf("frame not sent: %v", err)
			}
		}
		clear(frames) // values are not kept alive by the backing store
		if _, err := w.out.Write(buf); err != nil {
			return // the parent is gone: readParent sees it, too
		}
	}
}

// finish writes what is queued, for at most stopTimeout.
func (w *writer) finish() {
	close(w.stop)
	select {
	case <-w.done:
	case <-time.After(stopTimeout):
	}
}

// now reads both clocks.
func now() ble.Stamp {
	var ts unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &ts) // fails for no kernel that Go runs on
	return ble.Stamp{Boot: uint64(ts.Nano()), Unix: time.Now().UnixNano()}
}

// sanitise returns s as valid, printable UTF-8 of at most [ble.MaxText] bytes.
func sanitise(s string) string {
	s = strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f || r == utf8.RuneError {
			return -1
		}
		return r
	}, s)
	for len(s) > ble.MaxText {
		_, n := utf8.DecodeLastRuneInString(s)
		s = s[:len(s)-n]
	}
	return s
}
