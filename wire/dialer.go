package wire

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/url"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"

	"statnet/crypto/pki"
)

// keepaliveParams set how a broken connection is detected: a ping follows Time
// without traffic, and must be answered within Timeout. Zero values select 20 s
// and 5 s. gRPC raises a client's Time to at least 10 s, and a server's to at
// least 1 s.
type keepaliveParams struct{ Time, Timeout time.Duration }

func (p keepaliveParams) withDefaults() keepaliveParams {
	return keepaliveParams{cmp.Or(p.Time, 20*time.Second), cmp.Or(p.Timeout, 5*time.Second)}
}

// DialerConfig configures a [Dialer]. It must not be modified after
// [NewDialer].
type DialerConfig struct {
	Credentials    pki.Credentials
	Addresses      map[string]string // path ("verifier/v1") -> host:port
	Log            *slog.Logger      // nil discards
	LedgerProtocol uint64            // newest ledger protocol version of this build: see PeerProtocol
	Dial           DialFunc          // nil means DialTCP

	timeoutScale float64 // multiplies the timeouts of calls, for tests; 0 means 1
	ping         keepaliveParams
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

// NewDialer returns a Dialer that has no connections yet.
func NewDialer(cfg DialerConfig) *Dialer {
	cfg.timeoutScale = cmp.Or(cfg.timeoutScale, 1)
	cfg.Log = cmp.Or(cfg.Log, discard)
	if cfg.Dial == nil {
		cfg.Dial = DialTCP
	}
	addresses := map[string]string{}
	maps.Copy(addresses, cfg.Addresses)
	return &Dialer{cfg: cfg, conns: map[string]*grpc.ClientConn{}, addresses: addresses}
}

// Verifier returns a client for the verifier with an id such as "v1". If the
// Dialer has no address for it, every call fails with [CodeNotFound].
func (d *Dialer) Verifier(id string) *VerifierClient {
	return &VerifierClient{d.node(pki.RoleVerifier + "/" + id)}
}

// Server returns a client for the server with an id such as "s1". See
// [Dialer.Verifier].
func (d *Dialer) Server(id string) *ServerClient {
	return &ServerClient{d.node(pki.RoleServer + "/" + id)}
}

// SetAddress updates a node's address after a roster change. It closes any
// connection to the old address.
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

// Address returns the address at which the Dialer calls a node, or "" if it has none.
func (d *Dialer) Address(path string) string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.addresses[path]
}

// Close closes every connection. Calls in progress fail as unavailable.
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
	conn, err := newClientConn(d.cfg, path, address, d.cfg.Dial)
	if err != nil {
		return nil, err
	}
	d.conns[path] = conn
	return conn, nil
}

// targetOf returns the gRPC target of a host:port. It is a URL, so the zone of an IPv6 address must be
// escaped. With the passthrough scheme the dialler resolves names, so no DNS record can supply a
// service configuration.
func targetOf(address string) string {
	return (&url.URL{Scheme: "passthrough", Path: "/" + address}).String()
}

// newClientConn makes a lazy connection to the node at path.
func newClientConn(cfg DialerConfig, path, address string, dial DialFunc) (*grpc.ClientConn, error) {
	want, err := pki.ParsePath(cfg.Credentials.Identity.Cluster, path)
	if err != nil {
		return nil, NewError(CodeNotFound, "%v", err)
	}
	config := pki.ClientConfig(cfg.Credentials, pki.ProtocolGRPC, want)
	config.DynamicRecordSizingDisabled = true // small first records cost system calls, and nobody uses half an answer
	creds := credentials.NewTLS(config)
	ping := cfg.ping.withDefaults()
	conn, err := grpc.NewClient(targetOf(address),
		grpc.WithTransportCredentials(loggedCredentials{creds, cfg.Log.With("peer", path)}),
		grpc.WithContextDialer(dial),
		grpc.WithUserAgent(fmt.Sprintf("%s%d", protocolAgent, cfg.LedgerProtocol)),
		grpc.WithDefaultServiceConfig(serviceConfig()),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: 200 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: 5 * time.Second},
			MinConnectTimeout: 5 * time.Second,
		}),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: ping.Time, Timeout: ping.Timeout, PermitWithoutStream: true}),
		grpc.WithMaxHeaderListSize(maxHeaders),
		grpc.WithInitialWindowSize(window),
		grpc.WithInitialConnWindowSize(connWindow),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(MaxMessage), grpc.MaxCallSendMsgSize(MaxMessage), grpc.ForceCodecV2(newCodec())),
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

// Path returns the path of the node that this client calls.
func (n node) Path() string { return n.path }
