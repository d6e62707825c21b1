package pki

import (
	"bytes"
	"crypto"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"net/url"
	"strings"
	"testing"
	"time"

	"statnet/test/must"
)

var op1 = Identity{cluster, RoleOperator, "op-1"}

func TestRequests(t *testing.T) {
	key := tlsKey(t)
	der := requestOf(t, gw1, key)
	if pub, err := CheckRequest(der, gw1); err != nil || !sameKey(pub, key.Public()) {
		t.Fatalf("CheckRequest = %v, %v", pub, err)
	}
	make := func(r x509.CertificateRequest, signer any) []byte {
		b, err := x509.CreateCertificateRequest(rand.Reader, &r, signer)
		must.OK(t, err)
		return b
	}
	uri := func(s string) *url.URL { u, _ := url.Parse(s); return u }
	broken := bytes.Clone(der)
	broken[len(broken)-5] ^= 1
	for _, tt := range []struct {
		name, want string
		der        []byte
	}{
		{"for another id", "want spiffe://ward.example/gateway/gw-1", requestOf(t, Identity{cluster, RoleGateway, "gw-2"}, key)},
		{"for another role", "want spiffe://ward.example/gateway/gw-1", requestOf(t, s1, key)},
		{"for another cluster", "want spiffe://ward.example/gateway/gw-1", requestOf(t, Identity{"other.example", RoleGateway, "gw-1"}, key)},
		{"for two names", ErrName.Error(), make(x509.CertificateRequest{URIs: []*url.URL{uri(gw1.URI()), uri(s1.URI())}}, key)},
		{"for a DNS name too", ErrName.Error(), make(x509.CertificateRequest{URIs: []*url.URL{uri(gw1.URI())}, DNSNames: []string{"s1"}}, key)},
		{"for no name", ErrName.Error(), make(x509.CertificateRequest{}, key)},
		{"over an Ed25519 key", "want ECDSA P-256", make(x509.CertificateRequest{URIs: []*url.URL{uri(gw1.URI())}}, recordKey(t).PrivateKey())},
		{"with a false signature", "not signed by the key", broken},
		{"of rubbish", "not PKCS#10", []byte("rubbish")},
		{"of 3,000 bytes", "at most 2048", bytes.Repeat([]byte{0x30}, 3000)},
	} {
		if _, err := CheckRequest(tt.der, gw1); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("a request %s: %v, want %q", tt.name, err, tt.want)
		}
	}
}

func requestOf(t testing.TB, id Identity, key crypto.Signer) []byte {
	t.Helper()
	der, err := Request(id, key)
	must.OK(t, err)
	return der
}

// The enrolling node accepts only the right kind of listener.
func TestNewcomerChecksTheIssuer(t *testing.T) {
	ca, evil := newTestCA(t, cluster), newTestCA(t, cluster)
	tok, clock := testToken(t, ca, gw1), func() time.Time { return now }
	other := newTestCA(t, "other.example")
	for _, tt := range []struct {
		name   string
		server *tls.Config
		change func(*tls.Config)
		want   error
	}{
		{"the issuer", enrolConfig(t, good(t, ca, op1), ca), nil, nil},
		{"another authority", enrolConfig(t, good(t, evil, op1), evil), nil, ErrUntrusted},
		{"another authority that shows our root", enrolConfig(t, good(t, evil, op1), ca), nil, ErrUntrusted},
		{"a node that does not show the root", ServerConfigOpen(good(t, ca, op1)), nil, ErrUntrusted},
		{"a gateway of the cluster", enrolConfig(t, good(t, ca, gw1), ca), nil, ErrRole},
		{"an operator of another cluster", enrolConfig(t, good(t, other, Identity{"other.example", RoleOperator, "op-1"}), other), nil, ErrUntrusted},
		{"an expired operator", enrolConfig(t, mint{ca: ca, at: now.Add(-48 * time.Hour)}.credentials(t, op1, ca), ca), nil, ErrExpired},
		{"one that agrees on no protocol", enrolConfig(t, good(t, ca, op1), ca), func(c *tls.Config) { c.NextProtos = nil; c.VerifyConnection = nil }, ErrProtocol},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if tt.change != nil {
				tt.change(tt.server)
			}
			_, got := shake(t, tt.server, EnrolClientConfig(tok, clock))
			wantRefusal(t, got, tt.want, "")
		})
	}
	// Conversely, the listener accepts any client that speaks the protocol.
	client := EnrolClientConfig(tok, clock)
	client.NextProtos = nil
	got, _ := shake(t, enrolConfig(t, good(t, ca, op1), ca), client)
	wantRefusal(t, got, ErrProtocol, "")
	client = EnrolClientConfig(tok, clock)
	client.MinVersion, client.MaxVersion = tls.VersionTLS12, tls.VersionTLS12
	got, _ = shake(t, enrolConfig(t, good(t, ca, op1), ca), client)
	wantRefusal(t, got, nil, "unsupported versions")
}

// enrolConfig returns the configuration of an enrolment listener that presents
// a root.
func enrolConfig(t *testing.T, c Credentials, root *CA) *tls.Config {
	t.Helper()
	cfg, err := EnrolServerConfig(c, root.RootPEM())
	must.OK(t, err)
	return cfg
}

// ServerConfigOpen is a listener of a node that asks for no certificate and
// shows no root.
func ServerConfigOpen(c Credentials) *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{c.Certificate}, NextProtos: []string{ProtocolGRPC}, Time: c.Clock}
}

func FuzzRequest(f *testing.F) {
	f.Add(requestOf(f, gw1, tlsKey(f)))
	f.Fuzz(func(t *testing.T, der []byte) {
		if pub, err := CheckRequest(der, gw1); err == nil && !isP256(pub) {
			t.Errorf("accepted a key of type %T", pub)
		}
	})
}

func FuzzCertificates(f *testing.F) {
	f.Add([]byte("-----BEGIN CERTIFICATE-----\nMA==\n-----END CERTIFICATE-----\n"))
	f.Fuzz(func(t *testing.T, data []byte) {
		certs, err := parseCertificates(data)
		if err != nil {
			return
		}
		var ders [][]byte
		for _, c := range certs {
			ders = append(ders, c.Raw)
		}
		again, err := parseCertificates(encodeCertificates(ders...))
		if err != nil || len(again) != len(certs) {
			t.Errorf("%d certificates read back as %d, %v", len(certs), len(again), err)
		}
	})
}
