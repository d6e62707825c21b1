package wire

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/connectivity"

	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

func TestAbsenceCountsFromAPeersLastBytes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const path = "gateway/gw-1"
		s := new(Server)
		connect := func() net.Conn {
			near, far := net.Pipe()
			conn := &trackedConn{Conn: near, owner: &s.conns}
			s.conns.register(conn, path)
			go func() { _, _ = far.Write([]byte{0}) }()
			_, err := conn.Read(make([]byte, 1))
			must.OK(t, err)
			return conn
		}
		must.Equal(t, s.AbsentFor(path), 0)
		s.conns.trackListener(nil)
		time.Sleep(time.Minute)
		must.Equal(t, s.AbsentFor(path), time.Minute)

		older := connect()
		time.Sleep(time.Minute)
		newer := connect()
		time.Sleep(25 * time.Second)
		must.OK(t, newer.Close())
		must.Equal(t, s.AbsentFor(path), 0)
		must.OK(t, older.Close())
		must.Equal(t, s.AbsentFor(path), 25*time.Second)
		must.Equal(t, s.AbsentFor("gateway/gw-2"), 145*time.Second)
	})
}

func TestAPeerWhosePowerIsCutBecomesAbsent(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	const path = "gateway/gw-1"
	s := startServer(t, "verifier/v1", &fakeNode{}, func(s *Server) { s.ping = keepaliveParams{time.Second, 500 * time.Millisecond} })
	var cut atomic.Bool
	d := dialAs(t, path, s)
	d.cfg.Dial = func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := DialTCP(ctx, address)
		if err != nil {
			return nil, err
		}
		return &hole{Conn: conn, on: &cut, over: make(chan struct{})}, nil
	}
	testkit.Eventually(t, "the verifier serves", func() bool { return s.AbsentFor(path) > 0 })
	connTo(t, d, s.path).Connect()
	testkit.Eventually(t, "the gateway is connected", func() bool { return connTo(t, d, s.path).GetState() == connectivity.Ready && s.AbsentFor(path) == 0 })
	cut.Store(true)
	testkit.Eventually(t, "the gateway is absent", func() bool { return s.AbsentFor(path) > 0 })
}
