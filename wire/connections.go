package wire

import (
	"context"
	"crypto/tls"
	"io"
	"log/slog"
	"maps"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"statnet/crypto/pki"
)

// sweepEvery is how often open connections are checked against the roster. A
// removed node is disconnected within 5 s of its ROSTER record, including the
// ledger's own delay.
const sweepEvery = time.Second

// connections tracks a listener's open connections by the path in the peer's
// certificate, in order to cut those of nodes that leave the roster.
// admitMember refuses their new calls at once; this covers open streams, idle
// peers, and Raft, which has no calls. It also knows for how long a peer has
// been absent. The zero value is ready to use.
type connections struct {
	mu   sync.Mutex
	open map[*trackedConn]string // guarded by mu

	began time.Time                // when listening began; written under mu, before the first connection
	heard map[string]time.Duration // by path, the latest lastRead of the closed connections; guarded by mu
}

// AbsentFor returns 0 while the peer at path is connected. Otherwise it returns the time since the
// peer's last bytes, or since [Server.Serve] began if there were none. Keepalive closes the connection
// of a peer that has lost its power or network. Setting the clock has no effect on the result.
func (s *Server) AbsentFor(path string) time.Duration {
	c := &s.conns
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.began.IsZero() {
		return 0
	}
	for _, connected := range c.open {
		if connected == path {
			return 0
		}
	}
	return time.Since(c.began) - c.heard[path]
}

// trackListener wraps lis so that its connections can be tracked. Their
// handshakes must use a configuration from trackingTLSConfig.
func (c *connections) trackListener(lis net.Listener) net.Listener {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.began = time.Now()
	return trackedListener{lis, c}
}

type trackedListener struct {
	net.Listener
	owner *connections
}

// Accept implements net.Listener.
func (l trackedListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &trackedConn{Conn: conn, owner: l.owner}, nil
}

// trackingTLSConfig returns a copy of config that registers each connection
// under its peer's path, after config has verified the peer.
func (c *connections) trackingTLSConfig(config *tls.Config) *tls.Config {
	out := config.Clone()
	out.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		one := config.Clone()
		one.VerifyConnection = func(state tls.ConnectionState) error {
			if err := config.VerifyConnection(state); err != nil {
				return err
			}
			id, err := pki.IdentityOf(state.PeerCertificates[0])
			if err == nil {
				c.register(hello.Conn.(*trackedConn), id.Path())
			}
			return err
		}
		return one, nil
	}
	return out
}

type trackedConn struct {
	net.Conn
	owner  *connections
	closed bool // guarded by the owner's mu

	lastRead atomic.Int64 // when bytes last arrived, in nanoseconds since the owner began
}

// Read implements [net.Conn].
func (k *trackedConn) Read(p []byte) (int, error) {
	n, err := k.Conn.Read(p)
	if n > 0 {
		k.lastRead.Store(int64(time.Since(k.owner.began)))
	}
	return n, err
}

func (c *connections) register(k *trackedConn, path string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if k.closed {
		return
	}
	if c.open == nil {
		c.open = map[*trackedConn]string{}
		c.heard = map[string]time.Duration{}
	}
	c.open[k] = path
}

// Close implements [net.Conn]. It gives a refused peer time to read the TLS
// alert.
func (k *trackedConn) Close() error {
	k.owner.mu.Lock()
	path, admitted := k.owner.open[k]
	if admitted {
		k.owner.heard[path] = max(k.owner.heard[path], time.Duration(k.lastRead.Load()))
	}
	first := !k.closed
	k.closed = true
	delete(k.owner.open, k)
	k.owner.mu.Unlock()
	if first && !admitted {
		k.linger()
	}
	return k.Conn.Close()
}

// lingerTimeout bounds how long a refused peer may go on sending.
const lingerTimeout = time.Second

// linger closes the sending side and discards input until the peer hangs up.
// Otherwise the peer's next bytes would reset the connection, and it would see
// the reset instead of the TLS alert.
func (k *trackedConn) linger() {
	half, ok := k.Conn.(*net.TCPConn)
	if !ok || half.CloseWrite() != nil || half.SetReadDeadline(time.Now().Add(lingerTimeout)) != nil {
		return
	}
	_, _ = io.Copy(io.Discard, half)
}

// startSweep starts cutting the connections of nodes that have left the roster.
// known is not called after stop has returned.
func (c *connections) startSweep(known func(path string) bool, log *slog.Logger) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var work sync.WaitGroup
	work.Go(func() { c.sweep(ctx, known, log) })
	return func() { cancel(); work.Wait() }
}

func (c *connections) sweep(ctx context.Context, known func(path string) bool, log *slog.Logger) {
	tick := time.NewTicker(sweepEvery)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		c.mu.Lock()
		open := maps.Clone(c.open)
		c.mu.Unlock()
		for conn, path := range open {
			if !known(path) {
				log.Warn("cut connection", "peer", path, "reason", "not in the roster any more")
				_ = conn.Close()
			}
		}
	}
}
