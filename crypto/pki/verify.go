package pki

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"
)

// ServerConfig returns the TLS configuration of a listener that speaks alpn. It
// admits peers whose role is in allowed and whose path known accepts. known is
// called at every handshake, so a removed node cannot reconnect; a nil known
// admits no peer.
//
// It neither closes connections that are already open nor authorises calls.
// Package wire does both.
func ServerConfig(c Credentials, alpn string, allowed []string, known func(path string) bool) *tls.Config {
	accept := func(id Identity) error {
		if !slices.Contains(allowed, id.Role) {
			return &RefusedError{id.URI(), ErrRole, fmt.Sprintf("%q, allowed %q", id.Role, allowed)}
		}
		if known == nil || !known(id.Path()) {
			return &RefusedError{id.URI(), ErrUnknown, fmt.Sprintf("%q", id.Path())}
		}
		return nil
	}
	return &tls.Config{
		MinVersion:     tls.VersionTLS13,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return c.current(), nil },
		NextProtos:     []string{alpn},
		ClientAuth:     tls.RequireAnyClientCert,
		Time:           c.Clock,
		// A resumed session would skip the check of a removed node's certificate.
		SessionTicketsDisabled: true,
		VerifyConnection: func(cs tls.ConnectionState) error {
			return c.verifyPeer(cs, alpn, x509.ExtKeyUsageClientAuth, accept)
		},
	}
}

// ClientConfig returns the TLS configuration for dialling exactly the node
// want.
func ClientConfig(c Credentials, alpn string, want Identity) *tls.Config {
	accept := func(id Identity) error {
		if id != want {
			return &RefusedError{id.URI(), ErrOther, fmt.Sprintf("want %s", want.URI())}
		}
		return nil
	}
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return c.current(), nil
		},
		NextProtos: []string{alpn},
		Time:       c.Clock,
		// Node names are not DNS names. VerifyConnection replaces every check
		// that this disables.
		InsecureSkipVerify:     true,
		SessionTicketsDisabled: true,
		VerifyConnection: func(cs tls.ConnectionState) error {
			return c.verifyPeer(cs, alpn, x509.ExtKeyUsageServerAuth, accept)
		},
	}
}

// EnrolServerConfig returns the TLS configuration of the enrolment listener.
// Its clients have no certificate yet, so the handler must check their token
// instead. The server also sends the root certificate, which clients compare
// with the digest in their token.
func EnrolServerConfig(c Credentials, root []byte) (*tls.Config, error) {
	certs, err := parseCertificates(root)
	if err != nil {
		return nil, fmt.Errorf("read root: %w", err)
	}
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			with := *c.current()
			with.Certificate = append(slices.Clone(with.Certificate), certs[0].Raw)
			return &with, nil
		},
		NextProtos:             []string{ProtocolGRPC},
		ClientAuth:             tls.NoClientCert,
		Time:                   c.Clock,
		SessionTicketsDisabled: true,
		VerifyConnection:       func(cs tls.ConnectionState) error { return checkProtocol(cs, "", ProtocolGRPC) },
	}, nil
}

// EnrolClientConfig returns the TLS configuration of a node that has only a
// token. The peer must present the token's root and an operator's certificate
// under it.
//
// That does not prove that the peer knows the token's secret. [Token.CheckSeal]
// on its response does.
func EnrolClientConfig(t *Token, now func() time.Time) *tls.Config {
	accept := func(id Identity) error {
		if id.Role != RoleOperator {
			return &RefusedError{id.URI(), ErrRole, fmt.Sprintf("%q, want %q", id.Role, RoleOperator)}
		}
		return nil
	}
	return &tls.Config{
		MinVersion:             tls.VersionTLS13,
		NextProtos:             []string{ProtocolGRPC},
		Time:                   now,
		InsecureSkipVerify:     true, // VerifyConnection replaces every check that this disables
		SessionTicketsDisabled: true,
		VerifyConnection: func(cs tls.ConnectionState) error {
			root, err := RootOf(cs, t.Root)
			if err != nil {
				return &RefusedError{"", ErrUntrusted, err.Error()}
			}
			c := Credentials{Identity: Identity{Cluster: t.Identity.Cluster}, Roots: x509.NewCertPool(), Now: now}
			c.Roots.AppendCertsFromPEM(root)
			return c.verifyPeer(cs, ProtocolGRPC, x509.ExtKeyUsageServerAuth, accept)
		},
	}
}

// verifyPeer performs all checks of a peer, for both clients and servers.
func (c Credentials) verifyPeer(cs tls.ConnectionState, alpn string, usage x509.ExtKeyUsage, accept func(Identity) error) error {
	if len(cs.PeerCertificates) == 0 {
		return &RefusedError{"", ErrNoCertificate, "peer sent none"}
	}
	if err := checkProtocol(cs, claimedName(cs.PeerCertificates[0]), alpn); err != nil {
		return err
	}
	id, err := c.verifyChain(cs.PeerCertificates, c.Identity.Cluster, usage)
	if err != nil {
		return err
	}
	return accept(id)
}

// checkProtocol refuses a peer that has not agreed on TLS 1.3 and alpn.
func checkProtocol(cs tls.ConnectionState, peer, alpn string) error {
	if cs.Version < tls.VersionTLS13 {
		return &RefusedError{peer, ErrVersion, tls.VersionName(cs.Version)}
	}
	if cs.NegotiatedProtocol != alpn {
		return &RefusedError{peer, ErrProtocol, fmt.Sprintf("%q, want %q", cs.NegotiatedProtocol, alpn)}
	}
	return nil
}

// verifyChain checks signatures, validity and names of leaf, issuer and root,
// and returns the leaf's name. An empty cluster accepts any.
func (c Credentials) verifyChain(certs []*x509.Certificate, cluster string, usage x509.ExtKeyUsage) (Identity, error) {
	leaf := certs[0]
	refuse := func(reason error, format string, args ...any) (Identity, error) {
		return Identity{}, &RefusedError{claimedName(leaf), reason, fmt.Sprintf(format, args...)}
	}
	// Check the time first, because x509 reports a certificate that is not yet
	// valid as expired.
	now := c.Clock()
	if now.Before(leaf.NotBefore) {
		return refuse(ErrNotYetValid, "valid from %s, now %s", leaf.NotBefore.UTC().Format(time.RFC3339), now.UTC().Format(time.RFC3339))
	}
	if now.After(leaf.NotAfter) {
		return refuse(ErrExpired, "valid until %s, now %s", leaf.NotAfter.UTC().Format(time.RFC3339), now.UTC().Format(time.RFC3339))
	}
	issuer, err := c.findIssuer(certs, usage)
	if err != nil {
		return refuse(ErrUntrusted, "%v", err)
	}
	id, err := IdentityOf(leaf)
	if err != nil {
		return refuse(ErrName, "%v", err)
	}
	if cluster != "" && id.Cluster != cluster {
		return refuse(ErrCluster, "%q, want %q", id.Cluster, cluster)
	}
	u, err := soleURI(issuer)
	if err != nil {
		return refuse(ErrIssuer, "issuer's %v", err)
	}
	if want := (Identity{id.Cluster, roleIssuer, id.Role}).URI(); u.String() != want {
		return refuse(ErrIssuer, "%s, want %s", u, want)
	}
	return id, nil
}

// findIssuer checks the signatures from leaf to root and returns the issuer
// between them. The root signs issuers only, so a chain has exactly 3 links.
func (c Credentials) findIssuer(certs []*x509.Certificate, usage x509.ExtKeyUsage) (*x509.Certificate, error) {
	leaf := certs[0]
	if leaf.IsCA || !isP256(leaf.PublicKey) {
		return nil, errors.New("leaf must be an end entity with an ECDSA P-256 key")
	}
	between := x509.NewCertPool()
	for _, cert := range certs[1:] {
		between.AddCert(cert)
	}
	chains, err := leaf.Verify(x509.VerifyOptions{
		Roots:         c.Roots,
		Intermediates: between,
		CurrentTime:   c.Clock(),
		KeyUsages:     []x509.ExtKeyUsage{usage},
	})
	if err != nil {
		return nil, err
	}
	for _, chain := range chains {
		if len(chain) == 3 {
			return chain[1], nil
		}
	}
	return nil, fmt.Errorf("chain of %d certificates, want node, issuer, root", len(chains[0]))
}

// RootOf returns, in PEM, the certificate with the SHA-256 root among those
// that the peer sent.
func RootOf(cs tls.ConnectionState, root [32]byte) ([]byte, error) {
	for _, cert := range cs.PeerCertificates {
		if sha256.Sum256(cert.Raw) == root {
			return encodeCertificates(cert.Raw), nil
		}
	}
	return nil, fmt.Errorf("peer did not show the root %s", hex.EncodeToString(root[:]))
}

// UnverifiedIdentity returns the identity that a listener claims to have. It verifies
// nothing, so no data may be sent over the connection.
func UnverifiedIdentity(ctx context.Context, conn net.Conn) (Identity, error) {
	// A listener aborts the handshake unless it is offered its protocol (RFC 7301, 3.2).
	c := tls.Client(conn, &tls.Config{InsecureSkipVerify: true, MinVersion: tls.VersionTLS13, NextProtos: []string{ProtocolGRPC, ProtocolRaft}}) //nolint:gosec // see above
	if err := c.HandshakeContext(ctx); err != nil {
		return Identity{}, fmt.Errorf("read the listener's identity: %w", err)
	}
	return IdentityOf(c.ConnectionState().PeerCertificates[0])
}
