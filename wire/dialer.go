package wire

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"

	"statnet/crypto/pki"
)

// pings say how a broken connection is found: a ping after Time without traffic, and
// Timeout for its answer. Zero takes 20 s and 5 s. gRPC raises a client's Time to at least
// 10 s, a server's to at least 1 s.
type pings struct{ Time, Timeout time.Duration }

func (p pings) orUsual() pings {
	return pings{cmp.Or(p.Time, 20*time.Second), cmp.Or(p.Timeout, 5*time.Second)}
}

// DialerConfig says who dials whom. Set before NewDialer, read only afterwards.
type DialerConfig struct {
	Credentials pki.Credentials
	Addresses   map[string]string // path ("verifier/v1") -> host:port
	Log         *slog.Logger      // nil discards
	Rules       uint64            // newest ledger rules that this build knows: see PeerRules

	patience float64 // multiplies the limits of calls, for tests; 0 is 1
	ping     pings
}

// Dialer holds one connection per node, opened when it is first used and
// opened again when it breaks. Safe for concurrent use.
type Dialer struct {
	cfg DialerConfig

	mu        sync.Mutex
	conns     map[string]*grpc.ClientConn // by path; guarded by mu
	addresses map[string]string           // by path; guarded by mu
	closed    bool                        // guarded by mu
}

// NewDialer connects to nothing yet.
func NewDialer(cfg DialerConfig) *Dialer {
	cfg.patience = cmp.Or(cfg.patience, 1)
	cfg.Log = cmp.Or(cfg.Log, discard)
	addresses := map[string]string{}
	maps.Copy(addresses, cfg.Addresses)
	return &Dialer{cfg: cfg, conns: map[string]*grpc.ClientConn{}, addresses: addresses}
}

// Verifier returns the client of a verifier by id, "v1". One that is not in
// Addresses gives a client whose every call says so.
func (d *Dialer) Verifier(id string) *VerifierClient {
	return &VerifierClient{d.node(pki.RoleVerifier + "/" + id)}
}

// Server returns the client of a server by id, "s1", as Verifier does.
func (d *Dialer) Server(id string) *ServerClient {
	return &ServerClient{d.node(pki.RoleServer + "/" + id)}
}

// SetAddress says where a node is now: rosters change while a process runs. A
// connection to another address is broken.
func (d *Dialer) SetAddress(path, address string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.addresses[path] == address {
		return
	}
	d.addresses[path] = address
	if conn := d.conns[path]; conn != nil {
		_ = conn.Close()
		delete(d.conns, path)
	}
}

// Close breaks every connection; calls in progress end as unavailable.
func (d *Dialer) Close() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.closed = true
	var errs []error
	for path, conn := range d.conns {
		errs = append(errs, conn.Close())
		delete(d.conns, path)
	}
	return errors.Join(errs...)
}

// conn returns the connection to path, made on first use.
func (d *Dialer) conn(path string) (*grpc.ClientConn, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if conn := d.conns[path]; conn != nil {
		return conn, nil
	}
	if d.closed {
		return nil, NewError(CodeUnavailable, "dialer is closed")
	}
	address, ok := d.addresses[path]
	if !ok {
		return nil, NewError(CodeNotFound, "no address of %s in the roster", path)
	}
	conn, err := newClientConn(d.cfg, path, address, dialTCP)
	if err != nil {
		return nil, err
	}
	d.conns[path] = conn
	return conn, nil
}

func dialTCP(ctx context.Context, address string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	return conn, explainLookup(err)
}

// newClientConn makes a lazy connection to the node at path.
func newClientConn(cfg DialerConfig, path, address string, dial func(context.Context, string) (net.Conn, error)) (*grpc.ClientConn, error) {
	want, err := pki.ParsePath(cfg.Credentials.Identity.Cluster, path)
	if err != nil {
		return nil, NewError(CodeNotFound, "%v", err)
	}
	creds := credentials.NewTLS(pki.ClientConfig(cfg.Credentials, pki.ProtocolGRPC, want))
	ping := cfg.ping.orUsual()
	// passthrough: the dialler resolves names, and no DNS record can hand us a
	// service configuration.
	conn, err := grpc.NewClient("passthrough:///"+address,
		grpc.WithTransportCredentials(loggedCredentials{creds, cfg.Log.With("peer", path)}),
		grpc.WithContextDialer(dial),
		grpc.WithUserAgent(fmt.Sprint(rulesAgent, cfg.Rules)),
		grpc.WithDefaultServiceConfig(serviceConfig()),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: 200 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: 5 * time.Second},
			MinConnectTimeout: 5 * time.Second,
		}),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: ping.Time, Timeout: ping.Timeout, PermitWithoutStream: true}),
		grpc.WithMaxHeaderListSize(maxHeaders),
		grpc.WithInitialWindowSize(window),
		grpc.WithInitialConnWindowSize(connWindow),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(MaxMessage), grpc.MaxCallSendMsgSize(MaxMessage)),
	)
	if err != nil {
		return nil, fmt.Errorf("dial %s at %s: %w", path, address, err)
	}
	return conn, nil
}

// node is the part that the clients of all roles share.
type node struct {
	d    *Dialer
	path string
}

func (d *Dialer) node(path string) node { return node{d, path} }

// Path is the node this client talks to.
func (n node) Path() string { return n.path }
