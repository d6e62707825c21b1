package wire

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"

	"statnet/crypto/pki"
)

// ListenRaft wraps lis into a listener of connections on which only verifiers
// of the same cluster finish the handshake, each a *tls.Conn. Known is asked at
// every handshake, and again while the connection is open: raft itself would go on
// reading what a removed verifier sends.
//
// The handshake has not happened when Accept returns: it comes with the first read,
// for which package chain sets a limit, as for idle connections. Nor is
// raft's own server id bound to the certificate: any verifier of the roster
// may speak for any, which the ledger's signatures make harmless.
func ListenRaft(lis net.Listener, creds pki.Credentials, known func(path string) bool) net.Listener {
	open := &connections{}
	config := pki.ServerConfig(creds, pki.ProtocolRaft, []string{pki.RoleVerifier}, known)
	return raftListener{tls.NewListener(open.listener(lis), open.secure(config)), open.watch(known, discard)}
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

// DialRaft returns what package chain dials with. idOf names the verifier
// behind a raft address ("127.0.0.1:7201" -> "v1"): who answers there must be
// that verifier.
func DialRaft(creds pki.Credentials, idOf func(address string) (string, bool)) func(ctx context.Context, address string) (net.Conn, error) {
	return func(ctx context.Context, address string) (net.Conn, error) {
		id, ok := idOf(address)
		if !ok {
			return nil, fmt.Errorf("dial raft %s: no verifier of the roster has this address", address)
		}
		want := pki.Identity{Cluster: creds.Identity.Cluster, Role: pki.RoleVerifier, ID: id}
		d := tls.Dialer{Config: pki.ClientConfig(creds, pki.ProtocolRaft, want)}
		conn, err := d.DialContext(ctx, "tcp", address)
		if err != nil {
			return nil, fmt.Errorf("dial raft %s (%s): %w", address, want.Path(), explainLookup(err))
		}
		return conn, nil
	}
}
