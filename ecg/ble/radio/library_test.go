//go:build linux

package radio

import (
	"context"
	"io"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	goble "github.com/go-ble/ble"
	"github.com/go-ble/ble/linux/att"
	"github.com/go-ble/ble/linux/gatt"

	"statnet/test/must"
)

// These tests exercise go-ble itself, in one process over an in-memory connection. They pin the
// behaviour that this package's rules rely on. If one fails, go-ble has changed and a rule needs
// review.

// memConn is one end of a connection; a PDU is a message.
type memConn struct {
	in, out chan []byte
	done    chan struct{}
	once    *sync.Once
	rx, tx  atomic.Int64

	mu  sync.Mutex
	ctx context.Context
}

func memPair() (client, server *memConn) {
	a, b, done, once := make(chan []byte), make(chan []byte), make(chan struct{}), new(sync.Once)
	client = &memConn{in: a, out: b, done: done, once: once}
	server = &memConn{in: b, out: a, done: done, once: once}
	for _, c := range []*memConn{client, server} {
		c.rx.Store(247)
		c.tx.Store(goble.DefaultMTU)
		c.ctx = context.WithValue(context.Background(), goble.ContextKeyCCC, map[uint16]uint16{})
	}
	return client, server
}

func (c *memConn) Read(b []byte) (int, error) {
	select {
	case p := <-c.in:
		if p[0] == att.HandleValueConfirmationCode {
			// The server misses a confirmation that is there before it waits,
			// and hangs for 30 s: a real link takes its time.
			<-time.After(2 * time.Millisecond)
		}
		return copy(b, p), nil
	case <-c.done:
		return 0, io.EOF
	}
}

func (c *memConn) Write(b []byte) (int, error) {
	select {
	case c.out <- append([]byte(nil), b...):
		return len(b), nil
	case <-c.done:
		return 0, net.ErrClosed
	}
}

func (c *memConn) Close() error                  { c.once.Do(func() { close(c.done) }); return nil }
func (c *memConn) Context() context.Context      { c.mu.Lock(); defer c.mu.Unlock(); return c.ctx }
func (c *memConn) SetContext(x context.Context)  { c.mu.Lock(); defer c.mu.Unlock(); c.ctx = x }
func (c *memConn) LocalAddr() goble.Addr         { return net.HardwareAddr{1, 2, 3, 4, 5, 6} }
func (c *memConn) RemoteAddr() goble.Addr        { return net.HardwareAddr{6, 5, 4, 3, 2, 1} }
func (c *memConn) RxMTU() int                    { return int(c.rx.Load()) }
func (c *memConn) SetRxMTU(n int)                { c.rx.Store(int64(n)) }
func (c *memConn) TxMTU() int                    { return int(c.tx.Load()) }
func (c *memConn) SetTxMTU(n int)                { c.tx.Store(int64(n)) }
func (c *memConn) ReadRSSI() int                 { return 0 }
func (c *memConn) Disconnected() <-chan struct{} { return c.done }

// connectedClient is a client connected to a server with one characteristic that
// notifies, one that indicates and one whose value is read slowly.
type connectedClient struct {
	client  *gatt.Client
	notify  *goble.Characteristic
	slow    *goble.Characteristic
	send    chan []byte   // to the subscriber
	sent    chan int      // result of each send
	release chan struct{} // lets a read end
}

func newConnectedClient(t *testing.T, indicate bool, handler func([]byte)) *connectedClient {
	t.Helper()
	b := &connectedClient{send: make(chan []byte), sent: make(chan int), release: make(chan struct{})}
	clientConn, serverConn := memPair()
	t.Cleanup(func() { _ = clientConn.Close() })
	b.serve(t, serverConn, indicate)
	client, err := gatt.NewClient(clientConn)
	must.OK(t, err)
	b.client = client
	_, err = client.ExchangeMTU(247)
	must.OK(t, err)
	p, err := client.DiscoverProfile(true)
	must.OK(t, err)
	b.notify = p.FindCharacteristic(goble.NewCharacteristic(goble.UUID16(0x2a37)))
	b.slow = p.FindCharacteristic(goble.NewCharacteristic(goble.UUID16(0x2a19)))
	must.OK(t, client.Subscribe(b.notify, indicate, handler))
	return b
}

func (b *connectedClient) serve(t *testing.T, conn *memConn, indicate bool) {
	t.Helper()
	srv, err := gatt.NewServerWithName("bench")
	must.OK(t, err)
	svc := goble.NewService(goble.UUID16(0x180d))
	c := svc.NewCharacteristic(goble.UUID16(0x2a37))
	pump := goble.NotifyHandlerFunc(func(_ goble.Request, n goble.Notifier) {
		for v := range b.send {
			k, _ := n.Write(v)
			b.sent <- k
		}
	})
	if indicate {
		c.HandleIndicate(pump)
	} else {
		c.HandleNotify(pump)
	}
	svc.NewCharacteristic(goble.UUID16(0x2a19)).HandleRead(goble.ReadHandlerFunc(func(_ goble.Request, w goble.ResponseWriter) {
		<-b.release
		_, _ = w.Write([]byte{97})
	}))
	must.OK(t, srv.SetServices([]*goble.Service{svc}))
	as, err := att.NewServer(srv.DB(), conn)
	must.OK(t, err)
	go as.Loop()
}

// put sends one value and waits until the library has taken it.
func (b *connectedClient) put(v []byte) int {
	b.send <- v
	return <-b.sent
}

// TestNotificationsAreDelivered: 2,000 of 200 bytes, while the handler keeps up.
func TestNotificationsAreDelivered(t *testing.T) {
	for indicate, n := range map[bool]int{false: 2000, true: 100} {
		got := make(chan []byte, 1)
		b := newConnectedClient(t, indicate, func(v []byte) { got <- append([]byte(nil), v...) })
		for i := range n {
			v := make([]byte, 200)
			v[0], v[199] = byte(i), byte(i>>8)
			b.put(v)
			if r := <-got; len(r) != 200 || r[0] != byte(i) || r[199] != byte(i>>8) {
				t.Fatalf("indicate %t, value %d: %d bytes", indicate, i, len(r))
			}
		}
	}
}

// TestSlowHandlerLosesNotifications pins why a handler only copies and pushes:
// one is handled, 16 wait, and the others are gone without an error.
func TestSlowHandlerLosesNotifications(t *testing.T) {
	hold, handled := make(chan struct{}), make(chan struct{}, 100)
	b := newConnectedClient(t, false, func([]byte) { <-hold; handled <- struct{}{} })
	for range 60 {
		if n := b.put(make([]byte, 20)); n != 23 {
			t.Fatalf("notification of %d bytes sent", n)
		}
	}
	close(hold)
	if n := settled(handled); n < 16 || n > 18 {
		t.Errorf("handled = %d of 60, want 17: the library's queue has changed", n)
	}
}

// TestRequestHoldsUpNotifications pins the reason that no request is sent while a patch streams. No
// notification is delivered until the response arrives, and then only the 16 that the queue holds.
func TestRequestHoldsUpNotifications(t *testing.T) {
	handled := make(chan struct{}, 100)
	b := newConnectedClient(t, false, func([]byte) { handled <- struct{}{} })
	read := make(chan error, 1)
	go func() { _, err := b.client.ReadCharacteristic(b.slow); read <- err }()
	b.release <- struct{}{} // the server is in the first read: the request is pending
	<-read
	go func() { _, err := b.client.ReadCharacteristic(b.slow); read <- err }()
	b.waitLocked()
	for range 60 {
		b.put(make([]byte, 20))
	}
	if n := len(handled); n != 0 {
		t.Errorf("handled = %d while a request was pending, want 0", n)
	}
	b.release <- struct{}{}
	must.OK(t, <-read)
	if n := settled(handled); n < 16 || n > 18 {
		t.Errorf("handled = %d of 60 after the answer, want 17", n)
	}
}

// waitLocked waits until the pending request holds the client's lock.
func (b *connectedClient) waitLocked() {
	for b.client.TryLock() {
		b.client.Unlock()
		runtime.Gosched()
	}
}

// settled counts until nothing has come for a while.
func settled(ch <-chan struct{}) (n int) {
	for {
		select {
		case <-ch:
			n++
		case <-time.After(200 * time.Millisecond):
			return n
		}
	}
}
