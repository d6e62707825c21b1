//go:build linux

package radio

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	goble "github.com/go-ble/ble"

	"statnet/ecg/ble"
)

// Floods and stalls are looked for this often within their limits.
const (
	floodWindow = 10 * time.Second
	floodFactor = 4
	maxEarly    = 256 // values kept that come before `up`
)

// link is one connection to a patch.
type link struct {
	*connector
	client  goble.Client
	closed  <-chan struct{} // the library says so
	reason  chan uint8      // why, right after closed
	replies chan []byte     // of the control characteristic
	chars   []*goble.Characteristic
	subs    []subscribed
	sleep   bool // it was ended so that the patch can sleep

	began   time.Time
	main    atomic.Int64 // values of the main stream
	firstAt atomic.Int64 // of them, ns after began, at least 1
	lastAt  atomic.Int64

	mu    sync.Mutex
	state linkState   // guarded by mu
	early []ble.Frame // guarded by mu
}

type linkState int

const (
	settingUp linkState = iota
	up
	ended
)

// subscribed is a characteristic to unsubscribe from.
type subscribed struct {
	char     *goble.Characteristic
	indicate bool
}

func newLink(k *connector, c goble.Client) *link {
	return &link{connector: k, client: c, began: time.Now(), closed: c.Disconnected(), reason: make(chan uint8, 1), replies: make(chan []byte, 8)}
}

// value handles a notification: it copies the bytes and pushes them. Anything
// slower would lose notifications, see the package comment.
func (l *link) value(s ble.Subscription, main bool, b []byte) {
	if len(b) == 0 || len(b) > ble.MaxValue {
		return // no frame carries such a value
	}
	f := ble.Frame{Kind: ble.KindData, Patch: l.patch.Index, Stream: s.Stream, At: now(), Value: append([]byte(nil), b...)}
	if main {
		at := max(int64(time.Since(l.began)), 1)
		l.firstAt.CompareAndSwap(0, at)
		l.lastAt.Store(at)
		l.main.Add(1)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.state == up:
		l.child.out.data(f)
	case l.state == settingUp && len(l.early) < maxEarly:
		l.early = append(l.early, f)
	}
}

// up reports that the patch streams, then the values that came before.
func (l *link) up(f ble.Frame) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.state != settingUp {
		return // the set-up took too long: the link has ended
	}
	l.state = up
	l.child.out.event(f)
	for _, e := range l.early {
		l.child.out.data(e)
	}
	l.early = nil
}

// streamed is the time from the first value of the main stream to the last.
func (l *link) streamed() time.Duration {
	return time.Duration(l.lastAt.Load() - l.firstAt.Load())
}

// stream waits for the end of a link that is up. There is no request in it.
func (l *link) stream(ctx context.Context) (ble.Cause, string) {
	stall := time.Duration(l.patch.StallMS) * time.Millisecond
	most := floodFactor * int64(l.patch.FramesPerMin) * int64(floodWindow) / int64(time.Minute)
	start := time.Since(l.began)
	silence := time.NewTimer(stall)
	defer silence.Stop()
	flood := time.NewTicker(floodWindow)
	defer flood.Stop()
	before := l.main.Load()
	for {
		select {
		case <-ctx.Done():
			return ble.CauseStop, "the gateway stops"
		case <-l.closed:
			return ble.CauseDisconnected, l.why()
		case d := <-l.drop:
			if l.sleep = d.Sleep; d.Sleep {
				return ble.CauseDisconnected, "by the gateway, so that it can sleep"
			}
			return ble.CauseDisconnected, "dropped by the gateway"
		case <-flood.C:
			n := l.main.Load()
			if n-before > most {
				return ble.CauseFlood, fmt.Sprintf("%d frames in %v, at most %d", n-before, floodWindow, most)
			}
			before = n
		case <-silence.C:
			since, limit := time.Since(l.began)-max(start, time.Duration(l.lastAt.Load())), stall
			if l.main.Load() == 0 {
				limit = ble.FirstData
			}
			if since < limit {
				silence.Reset(min(limit-since, stall))
				continue
			}
			return l.stalled(since)
		}
	}
}

// stalled asks the adapter whether only this patch is silent. If the adapter does
// not answer either, the child ends.
func (l *link) stalled(since time.Duration) (ble.Cause, string) {
	if err := l.child.adapter.probe(); err != nil {
		l.child.fail(ble.CauseWedged, "patch %d is silent and so is the adapter: %v", l.patch.Index, err)
	}
	return ble.CauseStalled, fmt.Sprintf("no data for %d ms", since.Milliseconds())
}

// why returns the controller's reason, which follows the end of the link.
func (l *link) why() string {
	if c, ok := l.client.(bearerClient); ok {
		return c.bearer.why()
	}
	select {
	case r := <-l.reason:
		return fmt.Sprintf("HCI reason %02x", r)
	case <-time.After(50 * time.Millisecond):
		return "no reason given"
	}
}

// end reports why the link is over and closes it. A connection that does not end
// within cancelTimeout means that the library hangs.
func (l *link) end(cause ble.Cause, text string) {
	l.mu.Lock()
	l.state, l.early = ended, nil
	l.mu.Unlock()
	l.down(cause, text)
	if l.lost() {
		return
	}
	// Not client.CancelConnection: its lock may be held by a request that hangs.
	// Its error adds nothing: the link ends, or the child does.
	guard(func() error { return l.client.Conn().Close() })
	select {
	case <-l.closed:
	case <-l.child.adapter.gone():
	case <-time.After(cancelTimeout):
		l.child.fail(ble.CauseWedged, "patch %d: the connection does not end", l.patch.Index)
	}
}

// lost reports that the link or its adapter is gone; without the adapter any call would panic.
func (l *link) lost() bool {
	select {
	case <-l.closed:
	case <-l.child.adapter.gone():
	default:
		return false
	}
	return true
}

// stop asks the patch to stop streaming: otherwise some record offline, and some
// refuse the next start. A link whose set-up still runs, or that is gone, is left
// without it.
func (l *link) stop() {
	l.mu.Lock()
	streams := l.state == up
	l.mu.Unlock()
	if !streams || l.lost() {
		return
	}
	done := guard(func() error {
		if control, _ := l.find(l.patch.Control); control != nil {
			for _, w := range l.patch.Stop {
				if err := l.write(control, w.Value); err != nil {
					return err
				}
			}
		}
		for _, s := range l.subs {
			if err := l.client.Unsubscribe(s.char, s.indicate); err != nil {
				return err
			}
		}
		return nil
	})
	_ = within(stopTimeout/2, done) // best effort: the link is cancelled next
}
