package wire

import (
	"context"
	"crypto/tls"
	"io"
	"log/slog"
	"maps"
	"net"
	"sync"
	"time"

	"statnet/crypto/pki"
)

// sweepEvery is how often the roster is asked about open connections. A removed
// node is gone within 5 s of its ROSTER record, the ledger's own delay included.
const sweepEvery = time.Second

// connections are the open connections of a listener, by the path in the peer's
// certificate. Calls are refused at once when their peer leaves the roster (see
// admit); this is for streams that are open already, for silent peers, and for raft,
// which has no calls. Its zero value is ready.
type connections struct {
	mu   sync.Mutex
	open map[*keptConn]string // guarded by mu
}

// listener makes the connections of lis known here, whose handshakes are by a config of secure.
func (c *connections) listener(lis net.Listener) net.Listener { return keptListener{lis, c} }

type keptListener struct {
	net.Listener
	owner *connections
}

// Accept implements net.Listener.
func (l keptListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &keptConn{Conn: conn, owner: l.owner}, nil
}

// secure is config with a note of whose each connection is, once config has checked it.
func (c *connections) secure(config *tls.Config) *tls.Config {
	out := config.Clone()
	out.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		one := config.Clone()
		one.VerifyConnection = func(state tls.ConnectionState) error {
			if err := config.VerifyConnection(state); err != nil {
				return err
			}
			id, err := pki.IdentityOf(state.PeerCertificates[0])
			if err == nil {
				c.keep(hello.Conn.(*keptConn), id.Path())
			}
			return err
		}
		return one, nil
	}
	return out
}

type keptConn struct {
	net.Conn
	owner  *connections
	closed bool // guarded by the owner's mu
}

func (c *connections) keep(k *keptConn, path string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if k.closed {
		return
	}
	if c.open == nil {
		c.open = map[*keptConn]string{}
	}
	c.open[k] = path
}

// Close implements net.Conn. Whoever was refused can read why.
func (k *keptConn) Close() error {
	k.owner.mu.Lock()
	_, welcome := k.owner.open[k]
	first := !k.closed
	k.closed = true
	delete(k.owner.open, k)
	k.owner.mu.Unlock()
	if first && !welcome {
		k.linger()
	}
	return k.Conn.Close()
}

// lingerLimit bounds how long a refused peer may go on sending.
const lingerLimit = time.Second

// linger ends what is sent here and reads on until the peer hangs up: its next bytes would
// otherwise reset the connection, and it would see that instead of the alert with the reason.
func (k *keptConn) linger() {
	half, ok := k.Conn.(*net.TCPConn)
	if !ok || half.CloseWrite() != nil || half.SetReadDeadline(time.Now().Add(lingerLimit)) != nil {
		return
	}
	_, _ = io.Copy(io.Discard, half)
}

// watch cuts the connections of nodes that have left the roster. Once stop has returned, known
// is asked no more.
func (c *connections) watch(known func(path string) bool, log *slog.Logger) (stop func()) {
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
