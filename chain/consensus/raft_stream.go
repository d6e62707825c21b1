package consensus

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// Limits of the Raft port. Without them, each idle connection or partial frame
// would hold a goroutine for ever.
const (
	firstTimeout = 5 * time.Second // until the first byte, the handshake included
	maxSilent    = 64
	idleTimeout  = 30 * time.Second
)

// streamLayer implements [raft.StreamLayer] over the caller's listener and
// dialler. Raft reads each connection on its own goroutine, and any TLS
// handshake runs during the first read. The layer closes idle connections, and
// tracks all of them for closeAll.
type streamLayer struct {
	net.Listener
	dial func(ctx context.Context, addr string) (net.Conn, error)

	ctx    context.Context // ends with Close, which cancels dials
	cancel context.CancelFunc

	mu     sync.Mutex
	conns  map[*trackedConn]struct{}
	silent []*trackedConn // accepted connections that have sent nothing yet, oldest first
}

func newStreamLayer(l net.Listener, dial func(context.Context, string) (net.Conn, error)) *streamLayer {
	ctx, cancel := context.WithCancel(context.Background())
	return &streamLayer{Listener: l, dial: dial, ctx: ctx, cancel: cancel, conns: map[*trackedConn]struct{}{}}
}

// Accept implements [net.Listener]. If too many connections have sent nothing,
// it closes the oldest rather than the newest, so that they cannot lock honest
// peers out.
func (s *streamLayer) Accept() (net.Conn, error) {
	conn, err := s.Listener.Accept()
	if err != nil {
		return nil, err
	}
	t := s.track(conn, firstTimeout)
	s.mu.Lock()
	s.silent = append(s.silent, t)
	var oldest *trackedConn
	if len(s.silent) > maxSilent {
		oldest = s.silent[0]
	}
	s.mu.Unlock()
	if oldest != nil {
		_ = oldest.Close()
	}
	return t, nil
}

// markActive removes t from the connections that have sent nothing.
func (s *streamLayer) markActive(t *trackedConn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.silent = slices.DeleteFunc(s.silent, func(o *trackedConn) bool { return o == t })
}

// Dial implements raft.StreamLayer.
func (s *streamLayer) Dial(addr raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(s.ctx, timeout)
	defer cancel()
	conn, err := s.dial(ctx, string(addr))
	if err != nil {
		return nil, err
	}
	return s.track(conn, 0), nil // Raft sets its own deadlines on outgoing connections
}

// Close stops accepting and dialling. Raft calls it first, and closeAll then
// closes the open connections.
func (s *streamLayer) Close() error {
	s.cancel()
	err := s.Listener.Close()
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}

// closeAll closes every connection.
func (s *streamLayer) closeAll() {
	s.mu.Lock()
	conns := slices.Collect(maps.Keys(s.conns))
	s.mu.Unlock()
	for _, c := range conns {
		_ = c.Close()
	}
}

func (s *streamLayer) track(conn net.Conn, silence time.Duration) *trackedConn {
	t := &trackedConn{Conn: conn, layer: s}
	if silence > 0 {
		t.timer = time.AfterFunc(silence, func() { _ = conn.Close() })
	}
	s.mu.Lock()
	s.conns[t] = struct{}{}
	s.mu.Unlock()
	if s.ctx.Err() != nil { // closeAll may have passed already
		_ = t.Close()
	}
	return t
}

// trackedConn is a connection that closes itself when it has been idle for too
// long. It uses a timer rather than a deadline, because this package does not
// read the system clock.
type trackedConn struct {
	net.Conn
	layer *streamLayer
	timer *time.Timer // nil for an outgoing connection
	once  sync.Once   // runs at the first byte
}

// Read implements net.Conn.
func (t *trackedConn) Read(p []byte) (int, error) {
	n, err := t.Conn.Read(p)
	if t.timer == nil {
		return n, err
	}
	if n > 0 {
		t.timer.Reset(idleTimeout)
		t.once.Do(func() { t.layer.markActive(t) })
	}
	if err != nil && !errors.Is(err, io.EOF) { // Raft logs the error without naming the peer
		err = fmt.Errorf("read from %s: %w", t.RemoteAddr(), err)
	}
	return n, err
}

// Close implements net.Conn.
func (t *trackedConn) Close() error {
	if t.timer != nil {
		t.timer.Stop()
		t.layer.markActive(t)
	}
	t.layer.mu.Lock()
	delete(t.layer.conns, t)
	t.layer.mu.Unlock()
	return t.Conn.Close()
}
