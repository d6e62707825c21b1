package wire

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"

	"statnet/crypto/pki"
)

// ListenRaft wraps lis in TLS, so that only verifiers of this cluster complete
// a handshake. known is consulted at every handshake and while a connection is
// open, because Raft would otherwise keep reading from a removed verifier.
//
// Accept returns a [*tls.Conn] whose handshake runs during the first read.
// Package consensus limits how long that may take, and how long a connection may be
// idle.
//
// Raft's server id is not bound to the certificate, so any verifier in the
// roster can impersonate another. The ledger's signatures make that harmless.
func ListenRaft(lis net.Listener, creds pki.Credentials, known func(path string) bool) net.Listener {
	open := &connections{}
	config := pki.ServerConfig(creds, pki.ProtocolRaft, []string{pki.RoleVerifier}, known)
	return raftListener{tls.NewListener(open.trackListener(lis), open.trackingTLSConfig(config)), open.startSweep(known, discard)}
}

type raftListener struct {
	net.Listener
	stop func()
}

// Close implements net.Listener.
func (l raftListener) Close() error {
	l.stop()
	return l.Listener.Close()
}

// DialRaft returns the dial function for package consensus. idOf maps a Raft
// address to its verifier ("127.0.0.1:7201" -> "v1"), and the peer must
// authenticate as that verifier.
func DialRaft(creds pki.Credentials, idOf func(address string) (string, bool), dial DialFunc) DialFunc {
	return func(ctx context.Context, address string) (net.Conn, error) {
		id, ok := idOf(address)
		if !ok {
			return nil, fmt.Errorf("dial raft %s: no verifier of the roster has this address", address)
		}
		want := pki.Identity{Cluster: creds.Identity.Cluster, Role: pki.RoleVerifier, ID: id}
		conn, err := dialTLS(ctx, dial, address, pki.ClientConfig(creds, pki.ProtocolRaft, want))
		if err != nil {
			return nil, fmt.Errorf("dial raft %s (%s): %w", address, want.Path(), err)
		}
		return conn, nil
	}
}
