package wire

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc/test/bufconn"

	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestLinkFollowsItsHome checks that the link leaves a server that still runs, and expects the next
// server's name in the certificate.
func TestLinkFollowsItsHome(t *testing.T) {
	first := startServer(t, "server/s1", &fakeNode{hub: hasTasks(Task{QueryID: queryID(1), Ticket: []byte("s1")})})
	second := startServer(t, "server/s2", &fakeNode{hub: hasTasks(Task{QueryID: queryID(2), Ticket: []byte("s2")})})
	moves := make(chan Home, 1)
	g := startLink(t, "gw-1", first.address, staysAway, func(c *LinkConfig) {
		c.AwaitMove = func(ctx context.Context, current Home) (Home, error) {
			select {
			case home := <-moves:
				return home, nil
			case <-ctx.Done():
				return current, ctx.Err()
			}
		}
	})
	for _, home := range []Home{{"s1", first.address}, {"s2", second.address}} {
		if home.ID != "s1" {
			moves <- home
		}
		if got := string(next(t, "a task", g.tasks).Ticket); got != home.ID {
			t.Errorf("got a task from %s, want one from %s", got, home.ID)
		}
	}
}

// twoServers is the home server s1 and the standby s2 on a network in memory. A server's address is its id.
type twoServers struct {
	t             *testing.T
	home, standby *testServer
	listeners     sync.Map
}

// withTwoServers runs a test in virtual time, with the link's real time limits.
func withTwoServers(t *testing.T, test func(*testing.T, *twoServers)) {
	issued := credentialsOf(t, "server/s1").Certificate.Leaf.NotAfter.Add(-time.Hour) // the test authority has the real date
	testkit.At(t, issued, func(t *testing.T) {
		n := &twoServers{t: t}
		n.home, n.standby = n.start("s1", HubConfig{}), n.start("s2", HubConfig{})
		test(t, n)
	})
}

func (n *twoServers) start(id string, hub HubConfig) *testServer {
	listener := bufconn.Listen(1 << 16)
	n.listeners.Store(id, listener)
	return serve(n.t, "server/"+id, newTestServer(n.t, "server/"+id, &fakeNode{hub: hub}), listener)
}

// gateway starts gw-1 on a machine that has no route to some servers.
func (n *twoServers) gateway(machine string, cutOff ...string) *gatewayEnd {
	return startLink(n.t, "gw-1", "s1", on(machine), func(c *LinkConfig) {
		c.MinBackoff, c.MaxBackoff = 0, 0
		c.Standby = func(string) (Home, bool) { return Home{"s2", "s2"}, true }
		c.Dial = func(ctx context.Context, address string) (net.Conn, error) {
			if slices.Contains(cutOff, address) {
				return nil, errors.New("no route to host")
			}
			listener, _ := n.listeners.Load(address)
			return listener.(*bufconn.Listener).DialContext(ctx)
		}
	})
}

// serverAfter lets time pass, and returns the id of the server to which the link is attached then, or "".
func (g *gatewayEnd) serverAfter(d time.Duration) string {
	time.Sleep(d)
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.session == nil {
		return ""
	}
	return g.session.server
}

func (g *gatewayEnd) maySign(t *testing.T) bool {
	return g.Claim(testkit.Within(t, time.Millisecond)) == nil
}

func TestAGatewayUsesItsStandbyAndReturns(t *testing.T) {
	withTwoServers(t, func(t *testing.T, n *twoServers) {
		g := n.gateway("pi")
		must.Equal(t, g.serverAfter(time.Minute), "s1")
		for _, away := range []time.Duration{time.Second, 40 * time.Minute, time.Minute} { // gRPC stops dialling after 30 idle minutes
			n.home.stop()
			must.Equal(t, g.serverAfter(15*time.Second), "s2")
			must.Equal(t, g.serverAfter(away), "s2")
			must.Equal(t, g.maySign(t), true)

			n.home = n.start("s1", HubConfig{})
			must.Equal(t, g.serverAfter(7*time.Second), "s1")
			must.Equal(t, len(n.standby.hub.Attached()), 0)
		}
	})
}

func TestAGatewayFindsWhicheverServerReturns(t *testing.T) {
	for _, id := range []string{"s1", "s2"} {
		withTwoServers(t, func(t *testing.T, n *twoServers) {
			g := n.gateway("pi")
			n.home.stop()
			must.Equal(t, g.serverAfter(time.Minute), "s2")
			n.standby.stop()
			must.Equal(t, g.serverAfter(10*time.Minute), "")
			must.Equal(t, g.maySign(t), false)
			n.start(id, HubConfig{})
			must.Equal(t, g.serverAfter(80*time.Second), id)
		})
	}
}

func TestAHomeThatAcceptsConnectionsButHangsCountsAsAway(t *testing.T) {
	withTwoServers(t, func(t *testing.T, n *twoServers) {
		n.home.stop()
		n.start("s1", HubConfig{Admit: func(ctx context.Context, _ string) error { <-ctx.Done(); return ctx.Err() }})
		g := n.gateway("pi")
		must.Equal(t, g.serverAfter(11*time.Second), "s2")
		for range 60 {
			must.Equal(t, g.serverAfter(time.Second), "s2")
		}
	})
}

func TestARefusedCopyWaitsForAMinute(t *testing.T) {
	withTwoServers(t, func(t *testing.T, n *twoServers) {
		var hellos atomic.Int32
		n.home.stop()
		n.start("s1", HubConfig{Admit: func(context.Context, string) error { hellos.Add(1); return nil }})
		must.Equal(t, n.gateway("pi").serverAfter(time.Second), "s1")
		copied := n.gateway("copy")
		must.Equal(t, copied.serverAfter(59*time.Second), "")
		must.Equal(t, hellos.Load(), 2)
		must.Equal(t, copied.serverAfter(2*time.Second), "")
		must.Equal(t, hellos.Load(), 3)
	})
}

func TestACopyThatItsHomeHasRefusedNeverGetsTheStandbysLease(t *testing.T) {
	withTwoServers(t, func(t *testing.T, n *twoServers) {
		must.Equal(t, n.gateway("pi", "s2").serverAfter(time.Second), "s1") // it leaves the standby's lease free
		copied := n.gateway("copy")
		must.Equal(t, copied.serverAfter(time.Second), "")
		n.home.stop()
		must.Is(t, copied.Claim(testkit.Within(t, 30*time.Minute)), context.DeadlineExceeded)
	})
}

func TestACopyThatTheStandbyHasRefusedLetsTheOriginalReturnFirst(t *testing.T) {
	withTwoServers(t, func(t *testing.T, n *twoServers) {
		n.home.stop()
		original := n.gateway("pi")
		must.Equal(t, original.serverAfter(15*time.Second), "s2")
		copied := n.gateway("copy")
		must.Equal(t, copied.serverAfter(10*time.Second+time.Millisecond), "")
		n.start("s1", HubConfig{})
		must.Is(t, copied.Claim(testkit.Within(t, 10*time.Minute)), context.DeadlineExceeded)
		must.Equal(t, original.serverAfter(0), "s1")
	})
}

func TestAnEvictedCopyStopsSigningAndFreesTheLease(t *testing.T) {
	withTwoServers(t, func(t *testing.T, n *twoServers) {
		original, copied := n.gateway("pi"), n.gateway("copy", "s1")
		must.Equal(t, copied.serverAfter(15*time.Second), "s2")
		n.standby.hub.Evict("gw-1", "s1")
		must.Equal(t, copied.serverAfter(time.Millisecond), "")
		must.Equal(t, copied.maySign(t), false)
		copied.stop()
		n.home.stop()
		must.Equal(t, original.serverAfter(15*time.Second), "s2")
	})
}

func TestARefusedCopyLetsTheOriginalReturnFirst(t *testing.T) {
	level.SkipIfQuick(t)
	withTwoServers(t, func(t *testing.T, n *twoServers) {
		original := n.gateway("pi")
		must.Equal(t, original.serverAfter(time.Second), "s1")
		must.Equal(t, n.gateway("copy").serverAfter(time.Second), "")
		for away := time.Second; away < 100*time.Second; away += 5 * time.Second {
			n.home.stop()
			time.Sleep(away)
			var hellos atomic.Int32
			n.home = n.start("s1", HubConfig{Admit: func(context.Context, string) error { hellos.Add(1); return nil }})
			must.Equal(t, original.serverAfter(50*time.Second), "s1")
			must.Equal(t, hellos.Load(), 1)
		}
	})
}

// TestAnEvictionOnTheWayHomeCostsNoMinute evicts the only machine while its home server prepares the Welcome.
func TestAnEvictionOnTheWayHomeCostsNoMinute(t *testing.T) {
	withTwoServers(t, func(t *testing.T, n *twoServers) {
		n.home.stop()
		g := n.gateway("pi")
		must.Equal(t, g.serverAfter(15*time.Second), "s2")
		n.start("s1", HubConfig{OnAttach: func(gateway string, _ []byte) []Task {
			n.standby.hub.Evict(gateway, "s1")
			time.Sleep(time.Second)
			return nil
		}})
		must.Equal(t, g.serverAfter(10*time.Second), "s1")
	})
}
