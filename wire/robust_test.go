package wire

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/status"

	"statnet/crypto/pki"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// goodCall calls as an honest peer, which must not have to wait until unresponsive peers are cut
// off.
func goodCall(t *testing.T, d *Dialer, path string) {
	t.Helper()
	if _, err := (&ServerClient{d.node(path)}).Status(testkit.Within(t, handshakeTimeout*4/5)); err != nil {
		t.Errorf("honest peer: %v, want an answer", err)
	}
}

// 1,000 connections that say nothing: little memory, and others are served.
func TestSilentConnections(t *testing.T) {
	const count = 1000
	s := startServer(t, "server/s1", &fakeNode{})
	before := memory()
	conns := make([]net.Conn, 0, count)
	for range count {
		conn, err := net.Dial("tcp", s.address)
		if err != nil {
			t.Fatalf("connection %d: %v", len(conns), err)
		}
		conns = append(conns, conn)
	}
	goodCall(t, dialAs(t, "querier/dr-a", s), s.path)
	if grown := memory() - before; grown > 64<<20 {
		t.Errorf("memory grew by %d bytes, want less than 64 MiB", grown)
	}
	for _, conn := range conns {
		conn.Close()
	}
}

// memory returns the bytes in use by the heap and the goroutines' stacks.
func memory() int64 {
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapInuse + m.StackInuse)
}

// A network that swallows everything is noticed at both ends, by keepalive.
// gRPC pings a server's client after 1 s at the least and a client's server
// after 10 s, so the gateway's end takes longer.
func TestBlackHole(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	short := keepaliveParams{Time: time.Second, Timeout: 500 * time.Millisecond}
	s := startServer(t, "server/s1", &fakeNode{}, func(s *Server) { s.ping = short })
	var swallowed atomic.Bool
	g := startLink(t, "gw-1", s.address, staysAway, func(c *LinkConfig) {
		c.ping = short
		c.Dial = func(ctx context.Context, address string) (net.Conn, error) {
			conn, err := DialTCP(ctx, address)
			return &hole{Conn: conn, on: &swallowed, over: make(chan struct{})}, err
		}
	})
	g.attached(t)
	swallowed.Store(true)
	begin := time.Now()
	testkit.Eventually(t, "the server notices", func() bool { return len(s.hub.Attached()) == 0 })
	if testing.Short() {
		return
	}
	testkit.Eventually(t, "the gateway notices", func() bool { return !g.Attached() })
	t.Logf("the gateway noticed after %v", time.Since(begin).Round(time.Millisecond))
}

func TestDefaultKeepalive(t *testing.T) {
	if got, want := (keepaliveParams{}).withDefaults(), (keepaliveParams{20 * time.Second, 5 * time.Second}); got != want {
		t.Errorf("default keepalive %v, want %v: a black hole must show within 26 s", got, want)
	}
}

// A server with 50 gateways that hold streams, one of them in an upload, and a
// verifier that watches, stops at once.
func TestStopWithFiftyGateways(t *testing.T) {
	level.SkipIfQuick(t)
	watching := make(chan struct{})
	s := startServer(t, "server/s1", &fakeNode{wait: waitsForEver(watching)})
	for i := range 50 {
		startLink(t, fmt.Sprintf("gw-%d", i), s.address, staysAway)
	}
	testkit.Eventually(t, "all gateways attach", func() bool { return len(s.hub.Attached()) == 50 })
	watched := make(chan error, 1)
	client := &VerifierClient{dialAs(t, "server/s2", s).node(s.path)}
	go func() { watched <- client.Feed(context.Background(), 1, nil) }()
	<-watching
	begin := time.Now()
	s.stop()
	t.Logf("stopped after %v", time.Since(begin).Round(time.Millisecond))
	if took := time.Since(begin); took >= gracePeriod {
		t.Errorf("stop took %v: calls were cut, want them ended", took)
	}
	if n := len(s.hub.Attached()); n != 0 {
		t.Errorf("%d gateways are attached after the stop", n)
	}
	wantCode(t, "Watch over the stop", next(t, "the watch", watched), CodeUnavailable)
}

// A handler that ignores its context delays a stop by the grace and no more.
func TestStopCutsWhatDoesNotEnd(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	release, entered := make(chan struct{}), make(chan struct{})
	var once sync.Once
	node := &fakeNode{submit: func(context.Context, []byte) (uint64, error) {
		once.Do(func() { close(entered) })
		<-release
		return 0, nil
	}}
	grace := func(s *Server) { s.grace = 200 * time.Millisecond }
	s := startServer(t, "verifier/v1", node, grace)
	d := dialAs(t, "querier/dr-a", s)
	result := make(chan error, 1)
	go func() { _, err := d.Verifier("v1").Submit(context.Background(), []byte("leaf")); result <- err }()
	<-entered
	begin := time.Now()
	s.stop()
	if took := time.Since(begin); took < 200*time.Millisecond || took >= gracePeriod {
		t.Errorf("stop took %v, want the grace of 200 ms and little more", took)
	}
	wantCode(t, "the call", next(t, "the call", result), CodeUnavailable)
	close(release)
}

func TestRaftPort(t *testing.T) {
	address := raftEcho(t, func(path string) bool { return path != "verifier/v3" }).address
	echo := func(conn net.Conn, err error) error {
		if err != nil {
			return err
		}
		defer conn.Close()
		if _, err := conn.Write([]byte("x")); err != nil {
			return err
		}
		_, err = io.ReadFull(conn, make([]byte, 1))
		return err
	}
	ids := map[string]string{address: "v1"}
	ctx := context.Background()
	if err := echo(DialRaft(credentialsOf(t, "verifier/v2"), idsOf(ids), DialTCP)(ctx, address)); err != nil {
		t.Errorf("a verifier: %v, want none", err)
	}
	for _, path := range []string{"server/s1", "gateway/gw-1", "querier/dr-a", "operator/op-1", "verifier/v3"} {
		if err := echo(DialRaft(credentialsOf(t, path), idsOf(ids), DialTCP)(ctx, address)); err == nil {
			t.Errorf("%s may speak raft", path)
		}
	}
	if err := echo(DialRaft(credentialsOf(t, "verifier/v2"), idsOf(map[string]string{address: "v4"}), DialTCP)(ctx, address)); err == nil {
		t.Error("another verifier than the one dialled is taken for it")
	}
	if err := echo(DialRaft(credentialsOf(t, "verifier/v2"), idsOf(nil), DialTCP)(ctx, address)); err == nil {
		t.Error("an address outside the cluster file is dialled")
	}
	for _, protocol := range []string{pki.ProtocolGRPC, "statnet-raft/1"} { // the second is that of 0.1 and 0.2
		d := tls.Dialer{Config: pki.ClientConfig(credentialsOf(t, "verifier/v2"), protocol, pki.Identity{Cluster: testCluster, Role: "verifier", ID: "v1"})}
		if err := echo(d.DialContext(ctx, "tcp", address)); err == nil {
			t.Errorf("who speaks %s may connect to the raft port", protocol)
		}
	}
}

func idsOf(ids map[string]string) func(string) (string, bool) {
	return func(address string) (string, bool) { id, ok := ids[address]; return id, ok }
}

// TestNoLayersOfGRPCReachAReader checks that an error names the address or certificate at fault,
// not the library.
func TestNoLayersOfGRPCReachAReader(t *testing.T) {
	for _, tt := range []struct {
		name string
		err  error
		want string
	}{
		{"refused after retries", status.Error(codes.Unavailable, `max retries exhausted: failed after 4 attempts: rpc error: code = Unavailable desc = connection error: desc = "transport: Error while dialing: dial tcp 127.0.0.1:1: connect: connection refused"`),
			"ask n: unavailable: dial tcp 127.0.0.1:1: connect: connection refused"},
		{"quoted twice", status.Error(codes.Unavailable, `a: rpc error: code = Unavailable desc = "b: desc = \"transport: Error while dialing: c\""`),
			"ask n: unavailable: c"},
		{"handshake", status.Error(codes.Unavailable, `connection error: desc = "transport: authentication handshake failed: x509: certificate has expired"`),
			"ask n: unavailable: TLS handshake: x509: certificate has expired"},
		{"deadline", context.DeadlineExceeded, "ask n: deadline: no answer in time"},
		{"a peer's own words stay", NewError(CodePolicy, "the rule says: desc = 7").GRPCStatus().Err(), "ask n: policy: the rule says: desc = 7"},
	} {
		if got := fromStatus("ask n", tt.err).Error(); got != tt.want {
			t.Errorf("%s: %q, want %q", tt.name, got, tt.want)
		}
	}
}

// TestHealthFollowsTheNodesOwnStatus checks that the health reported to a supervisor matches the
// node's status, both in a single check and during a watch.
func TestHealthFollowsTheNodesOwnStatus(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for the next health report")
	}
	t.Parallel()
	var health atomic.Value
	health.Store("ok")
	var broken atomic.Bool
	s := NewServer(credentialsOf(t, "verifier/v1"), nil, everyone)
	s.RegisterStatus(func(context.Context) (NodeStatus, error) {
		if broken.Load() {
			return NodeStatus{}, errors.New("no status")
		}
		return NodeStatus{Path: "verifier/v1", Health: health.Load().(string), Serving: health.Load() == "being updated"}, nil
	})
	running := serve(t, "verifier/v1", s, testkit.Listen(t))
	client := healthpb.NewHealthClient(connTo(t, dialAs(t, "operator/op-1", running), running.path))
	check := func(want healthpb.HealthCheckResponse_ServingStatus) {
		t.Helper()
		got, err := client.Check(t.Context(), &healthpb.HealthCheckRequest{Service: "anything"})
		if err != nil || got.Status != want {
			t.Errorf("Check = %v, %v, want %v", got.GetStatus(), err, want)
		}
	}
	watch, err := client.Watch(t.Context(), &healthpb.HealthCheckRequest{})
	must.OK(t, err)
	next := func(want healthpb.HealthCheckResponse_ServingStatus) {
		t.Helper()
		got, err := watch.Recv()
		if err != nil || got.Status != want {
			t.Errorf("Watch = %v, %v, want %v", got.GetStatus(), err, want)
		}
	}
	check(healthpb.HealthCheckResponse_SERVING)
	next(healthpb.HealthCheckResponse_SERVING)
	health.Store("diverged: raft.db contradicts the ledger")
	check(healthpb.HealthCheckResponse_NOT_SERVING)
	next(healthpb.HealthCheckResponse_NOT_SERVING)
	health.Store("being updated")
	check(healthpb.HealthCheckResponse_SERVING)
	next(healthpb.HealthCheckResponse_SERVING)
	health.Store("ok")
	broken.Store(true)
	next(healthpb.HealthCheckResponse_NOT_SERVING)
	check(healthpb.HealthCheckResponse_NOT_SERVING)
	broken.Store(false)
	next(healthpb.HealthCheckResponse_SERVING)
}
