package wire

import (
	"context"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"

	"statnet/crypto/pki"
)

// Home is the server to which a gateway attaches.
type Home struct {
	ID      string // "s1"
	Address string // host:port
}

// Run keeps the stream up until ctx is cancelled, then returns nil. It follows the home server to
// another address and to its replacement. A server that is offline is not an error. Run may be
// called once.
func (l *Link) Run(ctx context.Context) error {
	defer l.finish()
	for {
		next := l.attachUntilMoved(ctx)
		if ctx.Err() != nil {
			return nil //nolint:nilerr // cancelling is not an error
		}
		l.cfg.Log.Info("home server changed", "server", next.ID, "address", next.Address)
		home, err := l.connect(next)
		if err != nil {
			return err
		}
		_ = l.home.conn.Close() // its stream has ended
		l.home = home
	}
}

// attachUntilMoved keeps the stream up until the gateway has another home, which it returns, or
// until ctx is cancelled.
func (l *Link) attachUntilMoved(ctx context.Context) (next Home) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var watcher sync.WaitGroup
	if l.cfg.AwaitMove != nil {
		watcher.Go(func() {
			var err error
			if next, err = l.cfg.AwaitMove(ctx, l.home.Home); err == nil {
				cancel()
			}
		})
	}
	l.stayAttached(ctx)
	watcher.Wait()
	return next
}

// endpoint is a server with the connection to it.
type endpoint struct {
	Home
	conn    *grpc.ClientConn
	dialErr atomic.Pointer[error] // of the last dial, because gRPC retries without reporting it
}

// connect prepares the connection to a server; nothing is dialled yet.
func (l *Link) connect(server Home) (e *endpoint, err error) {
	e, path := &endpoint{Home: server}, pki.RoleServer+"/"+server.ID
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := l.cfg.Dial(ctx, address)
		e.dialErr.Store(&err)
		return conn, err
	}
	if e.conn, err = newClientConn(DialerConfig{Credentials: l.cfg.Credentials, Log: l.cfg.Log, LedgerProtocol: uint64(l.cfg.LedgerProtocol), ping: l.cfg.ping}, path, server.Address, dial); err != nil {
		return nil, fmt.Errorf("prepare link to %s: %w", path, err)
	}
	return e, nil
}

// handshakeTimeoutError returns the error for a missing Welcome, with the last
// dial error as its cause.
func (e *endpoint) handshakeTimeoutError() error {
	if err := e.dialErr.Load(); err != nil && *err != nil {
		return NewError(CodeDeadline, "no welcome within %v: %v", handshakeTimeout, *err)
	}
	return NewError(CodeDeadline, "no welcome within %v", handshakeTimeout)
}

// awaitUptime blocks until the server has been reachable for d without a break, or ctx is done.
func (e *endpoint) awaitUptime(ctx context.Context, d time.Duration) {
	for ctx.Err() == nil {
		state := e.conn.GetState()
		e.conn.Connect()
		wait, cancel := context.WithTimeout(ctx, d)
		hasChanged := e.conn.WaitForStateChange(wait, state)
		cancel()
		if state == connectivity.Ready && !hasChanged {
			return
		}
	}
}
