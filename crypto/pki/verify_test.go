package pki

import (
	"cmp"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/url"
	"strings"
	"testing"
	"time"

	"statnet/test/must"
	"statnet/test/testkit"
)

var now = time.Date(2026, 11, 20, 12, 0, 0, 0, time.UTC)

const cluster = "ward.example"

// mint is how the tests make certificates, also those that Issue refuses.
type mint struct {
	ca     *CA
	issuer string // role whose issuer signs; "" is the peer's own
	at     time.Time
	key    crypto.Signer
	byRoot bool
	change func(*x509.Certificate)
}

func newTestCA(t *testing.T, cluster string) *CA {
	t.Helper()
	ca, err := NewCA(cluster, now)
	must.OK(t, err)
	return ca
}

func tlsKey(t testing.TB) crypto.Signer {
	t.Helper()
	key, err := NewTLSKey()
	must.OK(t, err)
	return key
}

func recordKey(t testing.TB) *RecordKey {
	t.Helper()
	key, err := GenerateKey("server/s1")
	must.OK(t, err)
	return key
}

// chain is the certificate of id that m describes, for a day, and its issuer's.
func (m mint) chain(t *testing.T, id Identity) []byte {
	t.Helper()
	iss, err := m.ca.issuer(cmp.Or(m.issuer, id.Role))
	must.OK(t, err)
	if m.byRoot {
		iss = &issuer{m.ca.root, m.ca.key}
	}
	template := leafTemplate(id, cmp.Or(m.at, now), 24*time.Hour)
	if m.change != nil {
		m.change(template)
	}
	chain, err := iss.issue(template, m.key.Public())
	must.OK(t, err)
	return chain
}

// credentials gives id that certificate, over a new key unless m has one; it trusts trust.
func (m mint) credentials(t *testing.T, id Identity, trust *CA) Credentials {
	t.Helper()
	if m.key == nil {
		m.key = tlsKey(t)
	}
	roots := x509.NewCertPool()
	roots.AddCert(trust.root)
	return Credentials{Identity: id, Certificate: certificateOf(parsed(t, m.chain(t, id)), m.key), Roots: roots, Now: func() time.Time { return now }}
}

func parsed(t *testing.T, chain []byte) []*x509.Certificate {
	t.Helper()
	certs, err := parseCertificates(chain)
	must.OK(t, err)
	return certs
}

// shake runs one handshake over loopback and returns each side's error.
func shake(t *testing.T, server, client *tls.Config) (serverErr, clientErr error) {
	t.Helper()
	lis := testkit.Listen(t)
	defer lis.Close()
	errs := make(chan error, 1)
	go func() {
		conn, err := lis.Accept()
		if err != nil {
			errs <- err
			return
		}
		defer conn.Close()
		errs <- tls.Server(conn, server).Handshake()
	}()
	conn, err := net.Dial("tcp", lis.Addr().String())
	must.OK(t, err)
	defer conn.Close()
	clientErr = tls.Client(conn, client).Handshake()
	if clientErr != nil {
		conn.Close()
	}
	return <-errs, clientErr
}

var (
	gw1 = Identity{cluster, RoleGateway, "gw-1"}
	s1  = Identity{cluster, RoleServer, "s1"}
)

// refusals lists the reasons for which a peer is refused. Each row is tried with the bad peer
// dialling, and again with the bad peer listening.
var refusals = []struct {
	name   string
	peer   func(t *testing.T, ca *CA, id Identity) Credentials
	change func(*tls.Config) // of the bad peer's side
	want   error             // nil: welcome
	server string            // text when Go's TLS refuses by itself, peer dialling
	client string            // the same, peer listening
}{
	{name: "a good peer is welcome", peer: good},
	{name: "another authority of the same name", want: ErrUntrusted,
		peer: func(t *testing.T, ca *CA, id Identity) Credentials {
			return mint{ca: newTestCA(t, cluster)}.credentials(t, id, ca)
		}},
	{name: "signed by itself", want: ErrUntrusted,
		peer: func(t *testing.T, ca *CA, id Identity) Credentials {
			c := good(t, ca, id)
			c.Certificate.Certificate = c.Certificate.Certificate[:1] // without its issuer
			return c
		}},
	{name: "expired a second ago", want: ErrExpired, peer: mint{at: now.Add(-24*time.Hour - time.Second)}.under},
	{name: "valid for one more second", peer: mint{at: now.Add(-24*time.Hour + time.Second)}.under},
	{name: "valid from a second on", want: ErrNotYetValid, peer: mint{at: now.Add(clockSlack + time.Second)}.under},
	{name: "wrong cluster", want: ErrCluster, peer: altered(func(c *x509.Certificate) { c.URIs[0].Host = "other.example" })},
	{name: "no URI name", want: ErrName, peer: altered(func(c *x509.Certificate) { c.URIs = nil })},
	{name: "two URI names", want: ErrName, peer: altered(func(c *x509.Certificate) { c.URIs = append(c.URIs, Identity{cluster, RoleVerifier, "v1"}.uris()...) })},
	{name: "a URI name of another form", want: ErrName, peer: altered(func(c *x509.Certificate) { c.URIs[0].Scheme, c.URIs[0].Path = "https", "/x" })},
	{name: "issued by the issuer of another role", want: ErrIssuer, peer: mint{issuer: RoleQuerier}.under},
	{name: "issued by the root itself", want: ErrUntrusted, peer: mint{byRoot: true}.under},
	{name: "a DNS name beside the URI", want: ErrName, peer: altered(func(c *x509.Certificate) { c.DNSNames = []string{"s1.ward.example"} })},
	{name: "an authority as a node", want: ErrUntrusted, peer: altered(func(c *x509.Certificate) { c.IsCA = true })},
	{name: "a certificate for mail", want: ErrUntrusted, peer: altered(func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageEmailProtection} })},
	{name: "an Ed25519 key", want: ErrUntrusted,
		peer: func(t *testing.T, ca *CA, id Identity) Credentials {
			return mint{key: recordKey(t).PrivateKey()}.under(t, ca, id)
		}},
	{name: "TLS 1.2", peer: good, change: func(c *tls.Config) { c.MinVersion, c.MaxVersion = tls.VersionTLS12, tls.VersionTLS12 },
		server: "unsupported versions", client: "protocol version"},
	{name: "no protocol", peer: good, change: func(c *tls.Config) { c.NextProtos = nil }, want: ErrProtocol},
	{name: "wrong protocol", peer: good, change: func(c *tls.Config) { c.NextProtos = []string{ProtocolRaft} },
		server: "unsupported application protocols", client: "no application protocol"},
}

// under gives id the certificate that m describes by ca, which it trusts.
func (m mint) under(t *testing.T, ca *CA, id Identity) Credentials {
	m.ca = ca
	return m.credentials(t, id, ca)
}

func altered(change func(*x509.Certificate)) func(*testing.T, *CA, Identity) Credentials {
	return mint{change: change}.under
}

func good(t *testing.T, ca *CA, id Identity) Credentials { return mint{}.under(t, ca, id) }

func TestPeersThatAreRefused(t *testing.T) {
	ca := newTestCA(t, cluster)
	everyone := func(string) bool { return true }
	for _, tt := range refusals {
		t.Run(tt.name+", dialling", func(t *testing.T) {
			t.Parallel()
			client := ClientConfig(tt.peer(t, ca, gw1), ProtocolGRPC, s1)
			client.VerifyConnection = nil // a bad peer does not verify the other side
			if tt.change != nil {
				tt.change(client)
			}
			got, _ := shake(t, ServerConfig(good(t, ca, s1), ProtocolGRPC, []string{RoleGateway}, everyone), client)
			wantRefusal(t, got, tt.want, tt.server)
		})
		t.Run(tt.name+", listening", func(t *testing.T) {
			t.Parallel()
			server := ServerConfig(tt.peer(t, ca, s1), ProtocolGRPC, []string{RoleGateway}, everyone)
			server.VerifyConnection = nil
			if tt.change != nil {
				tt.change(server)
			}
			_, got := shake(t, server, ClientConfig(good(t, ca, gw1), ProtocolGRPC, s1))
			wantRefusal(t, got, tt.want, tt.client)
		})
	}
}

func wantRefusal(t *testing.T, got, want error, text string) {
	t.Helper()
	switch {
	case text != "":
		if got == nil || !strings.Contains(got.Error(), text) {
			t.Errorf("handshake: %v, want an error with %q", got, text)
		}
	case want == nil && got != nil, want != nil && !errors.Is(got, want):
		t.Errorf("handshake: %v, want %v", got, want)
	}
}

func TestListenerRefuses(t *testing.T) {
	ca := newTestCA(t, cluster)
	only := func(path string) func(string) bool { return func(p string) bool { return p == path } }
	tests := []struct {
		name  string
		roles []string
		known func(string) bool
		want  error
	}{
		{"nobody who is listed", []string{RoleGateway}, only("gateway/gw-1"), nil},
		{"a role not allowed here", []string{RoleServer, RoleVerifier}, only("gateway/gw-1"), ErrRole},
		{"an id not in the roster", []string{RoleGateway}, only("gateway/gw-2"), ErrUnknown},
		{"everyone when there is no roster", []string{RoleGateway}, nil, ErrUnknown},
		{"everyone when no role is allowed", nil, only("gateway/gw-1"), ErrRole},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			got, _ := shake(t, ServerConfig(good(t, ca, s1), ProtocolGRPC, tt.roles, tt.known), ClientConfig(good(t, ca, gw1), ProtocolGRPC, s1))
			wantRefusal(t, got, tt.want, "")
		})
	}
}

func TestListenerRefusesClientWithoutCertificate(t *testing.T) {
	ca := newTestCA(t, cluster)
	client := ClientConfig(good(t, ca, gw1), ProtocolGRPC, s1)
	client.GetClientCertificate = nil
	got, _ := shake(t, ServerConfig(good(t, ca, s1), ProtocolGRPC, Roles, func(string) bool { return true }), client)
	wantRefusal(t, got, nil, "didn't provide a certificate")
}

func TestDialerRefusesAnotherNode(t *testing.T) {
	ca := newTestCA(t, cluster)
	for _, want := range []Identity{{cluster, RoleServer, "s2"}, {cluster, RoleVerifier, "s1"}} {
		_, got := shake(t, ServerConfig(good(t, ca, s1), ProtocolGRPC, Roles, func(string) bool { return true }), ClientConfig(good(t, ca, gw1), ProtocolGRPC, want))
		wantRefusal(t, got, ErrOther, "")
	}
}

// A removed node must not get in by resuming an earlier session.
func TestNoSessionIsResumed(t *testing.T) {
	ca := newTestCA(t, cluster)
	asked := 0
	server := ServerConfig(good(t, ca, s1), ProtocolGRPC, Roles, func(string) bool { asked++; return asked == 1 })
	client := ClientConfig(good(t, ca, gw1), ProtocolGRPC, s1)
	client.ClientSessionCache, client.SessionTicketsDisabled = tls.NewLRUClientSessionCache(4), false
	if got, _ := shake(t, server, client); got != nil {
		t.Fatalf("first handshake: %v, want none", got)
	}
	got, _ := shake(t, server, client)
	wantRefusal(t, got, ErrUnknown, "")
	if !server.SessionTicketsDisabled {
		t.Error("session tickets are on")
	}
}

func TestRefusalNamesThePeer(t *testing.T) {
	for _, tt := range []struct{ peer, want string }{
		{"spiffe://ward.example/server/s1", "refuse spiffe://ward.example/server/s1: id not in the roster: 7"},
		{"", "refuse unnamed peer: id not in the roster: 7"},
	} {
		if got := (&RefusedError{tt.peer, ErrUnknown, "7"}).Error(); got != tt.want {
			t.Errorf("refusal of %q = %q, want %q", tt.peer, got, tt.want)
		}
	}
}

func TestClaimedNameIsBounded(t *testing.T) {
	ca := newTestCA(t, cluster)
	c := altered(func(c *x509.Certificate) { c.URIs = []*url.URL{{Scheme: "x", Opaque: strings.Repeat("y", 5000)}} })(t, ca, gw1)
	got, _ := shake(t, ServerConfig(good(t, ca, s1), ProtocolGRPC, Roles, func(string) bool { return true }), ClientConfig(c, ProtocolGRPC, s1))
	var refused *RefusedError
	if !errors.As(got, &refused) || len(refused.Peer) > maxClaimed+8 {
		t.Errorf("refusal of a name of 5,000 letters: %.300v", got)
	}
}

// Go's TLS stops these before our check; it must not depend on that.
func TestCheckStandsAlone(t *testing.T) {
	ca := newTestCA(t, cluster)
	c, peer := good(t, ca, s1), parsed(t, mint{ca: ca, key: tlsKey(t)}.chain(t, gw1))
	state := tls.ConnectionState{Version: tls.VersionTLS13, NegotiatedProtocol: ProtocolGRPC, PeerCertificates: peer}
	check := func(cs tls.ConnectionState) error {
		return c.verifyPeer(cs, ProtocolGRPC, x509.ExtKeyUsageClientAuth, func(Identity) error { return nil })
	}
	if got := check(state); got != nil {
		t.Errorf("a good peer: %v, want none", got)
	}
	old, anonymous := state, state
	old.Version = tls.VersionTLS12
	anonymous.PeerCertificates = nil
	if got := check(old); !errors.Is(got, ErrVersion) {
		t.Errorf("TLS 1.2: %v, want %v", got, ErrVersion)
	}
	if got := check(anonymous); !errors.Is(got, ErrNoCertificate) {
		t.Errorf("no certificate: %v, want %v", got, ErrNoCertificate)
	}
}
