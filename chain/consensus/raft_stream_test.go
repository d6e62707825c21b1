package consensus

import (
	"errors"
	"io"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"statnet/test/testkit"
)

// pipes is a listener whose connections are made by hand.
type pipes struct {
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

// Accept implements net.Listener.
func (p *pipes) Accept() (net.Conn, error) {
	select {
	case c := <-p.conns:
		return c, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (p *pipes) Close() error { p.once.Do(func() { close(p.closed) }); return nil }

// Addr implements net.Listener.
func (p *pipes) Addr() net.Addr { return &net.TCPAddr{} }

// reading returns a stream layer whose connections are each read on their own
// goroutine, as Raft does. connect opens one and returns its far end.
func reading(t *testing.T) (s *streamLayer, connect func() net.Conn, stop func()) {
	l := &pipes{conns: make(chan net.Conn), closed: make(chan struct{})}
	s = newStreamLayer(l, nil)
	connect = func() net.Conn {
		near, far := net.Pipe()
		l.conns <- near
		return far
	}
	testkit.Accept(t, s, func(c net.Conn) { _, _ = io.Copy(io.Discard, c) })
	return s, connect, func() {
		_ = s.Close()
		s.closeAll()
	}
}

// TestSilentPeer checks that a peer that sends nothing does not block the next
// one, and is disconnected after 5 s.
func TestSilentPeer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, connect, stop := reading(t)
		far, other := connect(), connect()
		if _, err := other.Write([]byte{1}); err != nil {
			t.Errorf("beside a silent peer: %v", err)
		}
		start := time.Now()
		if _, err := far.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
			t.Errorf("silent peer: %v, want EOF", err)
		}
		if got := time.Since(start); got != firstTimeout {
			t.Errorf("silent peer was dropped after %s, want %s", got, firstTimeout)
		}
		stop()
		if _, err := other.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
			t.Errorf("connection after closing: %v, want EOF", err)
		}
	})
}

// TestIdle checks that a connection with a partial frame times out, and an
// active one does not.
func TestIdle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, connect, stop := reading(t)
		far, start := connect(), time.Now()
		for range 3 {
			if _, err := far.Write([]byte{1}); err != nil {
				t.Errorf("write after %s: %v", time.Since(start), err)
			}
			time.Sleep(idleTimeout - time.Second)
		}
		if _, err := far.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
			t.Errorf("idle peer: %v, want EOF", err)
		}
		if got, want := time.Since(start), 2*(idleTimeout-time.Second)+idleTimeout; got != want {
			t.Errorf("closed after %s, want %s", got, want)
		}
		stop()
	})
}

// TestTooManySilent checks that the 65th connection that has sent nothing closes the first such
// connection, and none that has sent data.
func TestTooManySilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, connect, stop := reading(t)
		var far []net.Conn
		for i := range maxSilent + 2 {
			far = append(far, connect())
			if i == 0 {
				_, _ = far[0].Write([]byte{1})
				synctest.Wait()
			}
		}
		start := time.Now()
		for _, tt := range []struct {
			at   int
			want time.Duration
		}{{1, 0}, {maxSilent + 1, firstTimeout}, {0, idleTimeout}} {
			if _, err := far[tt.at].Read(make([]byte, 1)); !errors.Is(err, io.EOF) || time.Since(start) != tt.want {
				t.Errorf("connection %d: %v after %s, want EOF after %s", tt.at, err, time.Since(start), tt.want)
			}
		}
		stop()
		if _, err := s.Accept(); err == nil {
			t.Error("accept after close")
		}
	})
}
