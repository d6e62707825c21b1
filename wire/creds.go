package wire

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"strings"

	"google.golang.org/grpc/credentials"

	"statnet/crypto/pki"
)

// loggedCredentials logs why a handshake failed: gRPC itself logs nothing on
// the server, and a client sees only that the node is unavailable.
type loggedCredentials struct {
	credentials.TransportCredentials
	log *slog.Logger
}

func (c loggedCredentials) ServerHandshake(conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	out, info, err := c.TransportCredentials.ServerHandshake(conn)
	// Port scans and health probes connect and hang up: not worth a line.
	if err != nil && !errors.Is(err, io.EOF) {
		c.log.Warn("refuse connection", "remote", conn.RemoteAddr().String(), "err", cleanText(err.Error()))
	}
	if err != nil {
		return nil, nil, err
	}
	return out, newPeerInfo(info), nil
}

// peerInfo is the result of a server's handshake, with the peer's identity, which every call needs.
type peerInfo struct {
	credentials.TLSInfo
	id  pki.Identity
	err error // why there is no identity
}

var errNoCertificate = errors.New("call without a certificate")

func newPeerInfo(info credentials.AuthInfo) peerInfo {
	p := peerInfo{err: errNoCertificate}
	if p.TLSInfo, _ = info.(credentials.TLSInfo); len(p.State.PeerCertificates) > 0 {
		p.id, p.err = pki.IdentityOf(p.State.PeerCertificates[0])
	}
	return p
}

func (c loggedCredentials) ClientHandshake(ctx context.Context, authority string, conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	out, info, err := c.TransportCredentials.ClientHandshake(ctx, authority, conn)
	if err != nil && ctx.Err() == nil {
		c.log.Log(ctx, handshakeLogLevel(err), "handshake", "remote", conn.RemoteAddr().String(), "err", cleanText(err.Error()))
	}
	return out, info, err
}

// handshakeLogLevel returns the level at which a failed client handshake is
// logged. A node that starts from cluster.yaml after a replacement finds the
// successor of a verifier or server at the old address. That handshake fails,
// but is expected and logged only at debug level.
func handshakeLogLevel(err error) slog.Level {
	if refused, ok := errors.AsType[*pki.RefusedError](err); ok && errors.Is(err, pki.ErrOther) {
		id, err := pki.ParseURI(refused.Peer)
		sameRole := strings.Contains(refused.Detail, "/"+id.Role+"/") // Detail contains the expected URI
		if err == nil && sameRole && (id.Role == pki.RoleVerifier || id.Role == pki.RoleServer) {
			return slog.LevelDebug
		}
	}
	return slog.LevelWarn
}

func (c loggedCredentials) Clone() credentials.TransportCredentials {
	return loggedCredentials{c.TransportCredentials.Clone(), c.log}
}
