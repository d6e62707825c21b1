package server

import (
	"context"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/roles/node/clock"
	"statnet/wire"
)

// A guest is a gateway that attaches to this server while its home server is away. If the home server still has a
// stream of that gateway, one of the two machines may be a copy, and the home server's lease counts.
const (
	homeTimeout    = 2 * time.Second // for the status of a home server
	homeCheckEvery = 10 * time.Second
)

// homeOfGuest returns the id of a gateway's home server, unless that is this server.
func (s *Server) homeOfGuest(gateway string) (home string, isGuest bool) {
	s.Ledger.View(func(st *fsm.State) {
		g, isKnown := st.Cluster().Gateway(gateway)
		home, isGuest = g.Server, isKnown && g.Server != s.ID
	})
	return home, isGuest
}

// attachedTo returns the gateways that are attached to another server, or none if that does not answer.
func (s *Server) attachedTo(ctx context.Context, server string) []string {
	ctx, cancel := context.WithTimeout(ctx, homeTimeout)
	defer cancel()
	status, err := s.Servers.Status(ctx, server)
	if err != nil {
		return nil
	}
	return status.Attached
}

// admitGateway refuses a guest that is attached to its home server. The guest may try again soon, because
// that stream may be a dead one of its own.
func (s *Server) admitGateway(ctx context.Context, gateway string) error {
	if home, isGuest := s.homeOfGuest(gateway); isGuest && slices.Contains(s.attachedTo(ctx, home), gateway) {
		return wire.NewError(wire.CodeUnavailable, "gateway/%s is attached to its home server %s", gateway, home)
	}
	return nil
}

// watchGuests evicts each guest that is also attached to its home server, until ctx is done.
func (s *Server) watchGuests(ctx context.Context) error {
	for clock.Sleep(ctx, homeCheckEvery) {
		for home, guests := range s.guestsByHome() {
			for _, gateway := range s.attachedTo(ctx, home) {
				if slices.Contains(guests, gateway) {
					s.Links.Evict(gateway, home)
				}
			}
		}
	}
	return nil
}

func (s *Server) guestsByHome() map[string][]string {
	guests := map[string][]string{}
	for _, gateway := range s.Links.Attached() {
		if home, isGuest := s.homeOfGuest(gateway); isGuest {
			guests[home] = append(guests[home], gateway)
		}
	}
	return guests
}
