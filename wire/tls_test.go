package wire

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"io"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/http2"
	"google.golang.org/grpc/credentials"

	"statnet/crypto/pki"
	"statnet/test/must"
	"statnet/test/testkit"
)

// lines is a log whose lines are read one by one.
type lines chan string

// Write implements io.Writer.
func (l lines) Write(p []byte) (int, error) { l <- string(p); return len(p), nil }

// listeners returns the three listeners that a node may open, each with its log
// of refusals.
func listeners(t *testing.T, known func(string) bool) map[string]listener {
	t.Helper()
	grpcLog, issuerLog := make(lines, 100), make(lines, 100)
	s := NewServer(credentialsOf(t, "verifier/v1"), slog.New(slog.NewTextHandler(grpcLog, nil)), known)
	return map[string]listener{
		"gRPC":   {serve(t, "verifier/v1", s, testkit.Listen(t)).address, pki.ProtocolGRPC, grpcLog},
		"raft":   raftEcho(t, known),
		"issuer": {startIssuer(t, slog.New(slog.NewTextHandler(issuerLog, nil))).token.Issuer, pki.ProtocolGRPC, issuerLog},
	}
}

// raftEcho is the raft port of verifier/v1, which gives each peer its first byte back.
func raftEcho(t *testing.T, known func(string) bool) listener {
	log, raft := make(lines, 100), ListenRaft(testkit.Listen(t), credentialsOf(t, "verifier/v1"), known)
	testkit.Accept(t, raft, func(conn net.Conn) {
		if _, err := io.CopyN(conn, conn, 1); err != nil {
			log <- err.Error()
		}
	})
	return listener{raft.Addr().String(), pki.ProtocolRaft, log}
}

type listener struct {
	address, protocol string
	log               lines
}

// greet connects and waits for the first byte of an answer: in TLS 1.3 a client
// learns only then whether it is welcome.
func (l listener) greet(config *tls.Config) error {
	conn, err := tls.Dial("tcp", l.address, config)
	if err != nil {
		return err
	}
	defer conn.Close()
	if _, err := io.WriteString(conn, http2.ClientPreface); err != nil {
		return err
	}
	_, err = io.ReadFull(conn, make([]byte, 1))
	return err
}

// TestTLSOnEveryListener checks that each listener applies the peer
// verification of crypto/pki.
func TestTLSOnEveryListener(t *testing.T) {
	all := listeners(t, func(path string) bool { return path != "verifier/v9" })
	other, err := pki.NewCA(testCluster, time.Now())
	must.OK(t, err)
	for _, tt := range []struct {
		name   string
		peer   pki.Credentials
		change func(*tls.Config)
		want   string // "" if the peer is admitted
		issuer bool   // the issuer refuses it, too: it asks for no certificate
	}{
		{name: "a good peer"},
		{name: "no certificate", change: func(c *tls.Config) { c.GetClientCertificate = nil }, want: "didn't provide a certificate"},
		{name: "another authority of the same name", peer: credentialsBy(t, other, "verifier/v2"), want: pki.ErrUntrusted.Error()},
		{name: "not in the roster, or removed", peer: credentialsOf(t, "verifier/v9"), want: pki.ErrUnknown.Error()},
		{name: "TLS 1.2", change: func(c *tls.Config) { c.MinVersion, c.MaxVersion = tls.VersionTLS12, tls.VersionTLS12 }, want: "unsupported versions", issuer: true},
		{name: "no protocol", change: func(c *tls.Config) { c.NextProtos = nil }, want: pki.ErrProtocol.Error(), issuer: true},
	} {
		if tt.peer.Roots == nil {
			tt.peer = credentialsOf(t, "verifier/v2")
		}
		for where, l := range all {
			config := pki.ClientConfig(tt.peer, l.protocol, pki.Identity{})
			config.VerifyConnection = nil // a bad peer does not verify the server
			if tt.change != nil {
				tt.change(config)
			}
			err := l.greet(config)
			if welcome := tt.want == "" || where == "issuer" && !tt.issuer; welcome {
				if err != nil {
					t.Errorf("%s, %s: %v, want a welcome", where, tt.name, err)
				}
				continue
			}
			if err == nil {
				t.Errorf("%s, %s: let in", where, tt.name)
				continue
			}
			if reason := next(t, "a reason in the log of "+where, l.log); !strings.Contains(reason, tt.want) {
				t.Errorf("%s, %s: refused by %q, want %q", where, tt.name, reason, tt.want)
			}
		}
	}
}

// TestRefusedPeerReadsWhy checks that a refused peer gets the reason even if it
// keeps sending. statnet status needs it to tell a removed node from an outage
// of all others.
func TestRefusedPeerReadsWhy(t *testing.T) {
	all := listeners(t, func(path string) bool { return path != "verifier/v9" })
	for _, where := range []string{"gRPC", "raft"} {
		l := all[where]
		raw, err := net.Dial("tcp", l.address)
		must.OK(t, err)
		defer raw.Close()
		seen := &peeked{raw, bufio.NewReader(raw)}
		config := pki.ClientConfig(credentialsOf(t, "verifier/v9"), l.protocol, pki.Identity{Cluster: testCluster, Role: pki.RoleVerifier, ID: "v1"})
		conn := tls.Client(seen, config)
		if err := conn.Handshake(); err != nil {
			t.Fatalf("%s: %v", where, err)
		}
		if _, err := seen.r.Peek(1); err != nil { // the alert: from here on, the other side has decided
			t.Fatalf("%s: %v", where, err)
		}
		for range 50 {
			if _, err := io.WriteString(conn, http2.ClientPreface); err != nil {
				t.Fatalf("%s: a refused peer cannot send: %v", where, err)
			}
		}
		if _, err := conn.Read(make([]byte, 1)); err == nil || !strings.Contains(err.Error(), "bad certificate") {
			t.Errorf("%s: a refused peer reads %v, want why", where, err)
		}
	}
}

// peeked is a connection whose next byte can be waited for.
type peeked struct {
	net.Conn
	r *bufio.Reader
}

func (p *peeked) Read(b []byte) (int, error) { return p.r.Read(b) }

// TestASuccessorIsNoWarning covers a node in cluster.yaml that has been
// replaced, which every command still dials first. The handshake with its
// successor is refused as usual.
func TestASuccessorIsNoWarning(t *testing.T) {
	me := credentialsOf(t, "querier/dr-a")
	for pair, warned := range map[[2]string]bool{{"verifier/v1", "verifier/v2"}: false, {"server/s2", "server/s1"}: false, {"verifier/v1", "server/s1"}: true} {
		there := pair[1]
		want, err := pki.ParsePath(me.Identity.Cluster, pair[0])
		must.OK(t, err)
		conn, err := net.Dial("tcp", startServer(t, there, &fakeNode{}).address)
		must.OK(t, err)
		var log bytes.Buffer
		c := loggedCredentials{credentials.NewTLS(pki.ClientConfig(me, pki.ProtocolGRPC, want)), slog.New(slog.NewTextHandler(&log, nil))}
		if _, _, err := c.ClientHandshake(t.Context(), "v1", conn); err == nil || strings.Contains(log.String(), "WARN") != warned {
			t.Errorf("%s answers: %v, logged %q; want it refused, with a warning: %t", there, err, &log, warned)
		}
	}
}

// TestClosedConnectionsAreForgotten checks that a listener does not leak closed
// connections.
func TestClosedConnectionsAreForgotten(t *testing.T) {
	c := &connections{}
	here, there := net.Pipe()
	defer there.Close()
	conn := &trackedConn{Conn: here, owner: c}
	c.register(conn, "gateway/gw-1")
	if len(c.open) != 1 {
		t.Fatalf("%d connections are known, want 1", len(c.open))
	}
	if err := conn.Close(); err != nil || len(c.open) != 0 {
		t.Errorf("%d connections are known after Close, %v; want none", len(c.open), err)
	}
	c.register(conn, "gateway/gw-1") // a handshake that ends late
	if len(c.open) != 0 {
		t.Error("a closed connection is known again")
	}
}
