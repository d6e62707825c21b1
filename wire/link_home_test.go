package wire

import (
	"context"
	"testing"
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
