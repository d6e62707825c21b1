package wire

import (
	"context"
	"errors"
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

// A gateway whose home server sends no Welcome attaches to its standby server. It keeps calling home, and
// leaves the standby only when the home server has welcomed or refused it:
//
//	home      ── no Welcome for 10 s ── further attempts … ── Welcome ────────
//	standby                          └─ Welcome ──────────────┘

// attach runs one stream to the home server, and one to the standby while the home server is silent. It
// reports whether either has sent Welcome, and returns the id of the server whose stream ended last.
func (l *Link) attach(ctx context.Context) (server string, welcomed bool, err error) {
	s, err := l.greetHome(ctx, ctx)
	if standby, ok := l.standbyAfter(err); ok {
		l.cfg.Log.Warn("link is down", "server", l.home.ID, "standby", standby.ID, "err", err)
		visit := l.visit(ctx, standby)
		s, err = l.awaitHome(ctx, visit.running)
		if visit.end(); errors.Is(err, errVisitEnded) {
			return standby.ID, visit.welcomed, visit.err
		}
	}
	if err != nil {
		return l.home.ID, false, err
	}
	return l.home.ID, true, l.runSession(s)
}

// greetHome is [Link.greet] for the home server, and remembers its verdict on this machine.
func (l *Link) greetHome(ctx, wait context.Context) (*session, error) {
	s, err := l.greet(ctx, wait, l.home)
	if isRefused := Code(err) == CodeInUse; isRefused || err == nil {
		l.isRival = isRefused
	}
	return s, err
}

// standbyAfter returns the server to try after the home server has failed with err, if any. A machine that
// the home server has refused gets none, because it could reach the standby before the holder of the lease.
func (l *Link) standbyAfter(err error) (Home, bool) {
	if Code(err) != CodeDeadline || l.isRival || l.cfg.Standby == nil {
		return Home{}, false
	}
	return l.cfg.Standby(l.home.ID)
}

// visit is one stream to the standby server.
type visit struct {
	running context.Context // done when the stream has ended
	cancel  context.CancelFunc

	// Valid once running is done.
	welcomed bool
	err      error
}

func (l *Link) visit(ctx context.Context, standby Home) *visit {
	running, ended := context.WithCancel(context.Background())
	v := &visit{running: running}
	ctx, v.cancel = context.WithCancel(ctx)
	go func() {
		defer ended()
		v.welcomed, v.err = l.attachToStandby(ctx, standby)
	}()
	return v
}

// end ends the stream, and waits for that.
func (v *visit) end() {
	v.cancel()
	<-v.running.Done()
}

func (l *Link) attachToStandby(ctx context.Context, standby Home) (welcomed bool, err error) {
	to, err := l.connect(standby)
	if err != nil {
		return false, err
	}
	defer to.conn.Close()
	s, err := l.greet(ctx, ctx, to)
	if err != nil {
		return false, err
	}
	return true, l.runSession(s)
}

var errVisitEnded = errors.New("the stream to the standby server has ended")

// awaitHome greets the home server until that welcomes or refuses this machine, or until the visit is done.
func (l *Link) awaitHome(ctx, visit context.Context) (*session, error) {
	for {
		pause := time.After(l.backoff(1))
		if s, err := l.greetHome(ctx, visit); err == nil || l.isRival {
			return s, err
		}
		select {
		case <-pause:
		case <-visit.Done():
		}
		if visit.Err() != nil {
			return nil, errVisitEnded
		}
	}
}
