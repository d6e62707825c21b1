package wire

import (
	"context"
	"net"
	"testing"

	"statnet/test/must"
)

func TestEveryFormOfAddressReachesTheDialFunctionUnchanged(t *testing.T) {
	server := startServer(t, "verifier/v1", &fakeNode{})
	for _, address := range []string{"[fe80::1%eth0]:7100", "[fe80::1%25]:7100", "[::1]:7100", "192.0.2.1:7100", "v1.example:7100"} {
		dialled := make(chan string, 1)
		d := NewDialer(DialerConfig{Credentials: credentialsOf(t, "querier/dr-a"), Addresses: map[string]string{server.path: address}, timeoutScale: 20,
			Dial: func(ctx context.Context, address string) (net.Conn, error) {
				dialled <- address
				return DialTCP(ctx, server.address)
			}})
		_, err := d.Verifier("v1").Checkpoint(t.Context())
		must.OK(t, d.Close())
		must.OK(t, err)
		must.Equal(t, <-dialled, address)
	}
}

// linkLocalConn is a connection to a link-local address.
type linkLocalConn struct{ net.Conn }

// RemoteAddr implements net.Conn.
func (linkLocalConn) RemoteAddr() net.Addr {
	return &net.TCPAddr{IP: net.ParseIP("fe80::1"), Zone: "eth0", Port: 7302}
}

func TestAnIssuerMayHaveALinkLocalAddress(t *testing.T) {
	conn, err := grpcOverConn(linkLocalConn{}, 8)
	must.OK(t, err)
	must.OK(t, conn.Close())
}
