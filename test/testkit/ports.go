package testkit

import (
	"context"
	"net"
	"sync"
	"testing"

	"statnet/test/must"
)

// Listen takes a port of this machine until the test ends. It stays the test's when the listener is
// closed: connections are refused, and a node may listen there again, in any process, but the kernel
// gives it to no other listener and to no outgoing connection. Test ledgers share one GENESIS and have
// no TLS: if another cluster got the port of a stopped node, its old peers would vote and write there.
func Listen(t testing.TB) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must.OK(t, err)

	// An open connection holds the port. Its accepted end is closed first, so that TIME_WAIT holds
	// it further, while earlier cleanups stop those who still dial it.
	dialed, err := new(net.Dialer).DialContext(context.Background(), "tcp", l.Addr().String()) // t.Context ends before cleanups
	must.OK(t, err)
	accepted, err := l.Accept()
	must.OK(t, err)
	t.Cleanup(func() { // registered last, because it runs at once if a node restarts while its test ends
		_ = accepted.Close()
		_ = dialed.Close()
		_ = l.Close()
	})
	return l
}

// Address reserves a port as [Listen] does and returns its address, for a node
// that listens by itself.
func Address(t testing.TB) string {
	t.Helper()
	l := Listen(t)
	must.OK(t, l.Close())
	return l.Addr().String()
}

// Accept gives every connection of l to a call of handle, and closes it after that. The end of the
// test closes l and waits for the calls.
func Accept(t testing.TB, l net.Listener, handle func(net.Conn)) {
	var work sync.WaitGroup
	t.Cleanup(func() { _ = l.Close(); work.Wait() })
	work.Go(func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			work.Go(func() { handle(conn); _ = conn.Close() })
		}
	})
}
