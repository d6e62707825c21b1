package gateway

import (
	"context"
	"fmt"
	"time"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/roles/node"
	"statnet/roles/node/queries"
	"statnet/wire"
)

// homeIn returns a gateway's home server in a cluster.
func homeIn(c *config.Cluster, gateway string) (wire.Home, error) {
	own, ok := c.Gateway(gateway)
	if !ok {
		return wire.Home{}, fmt.Errorf("gateway %s is not in the roster", gateway)
	}
	home, ok := c.Server(own.Server)
	if !ok {
		return wire.Home{}, fmt.Errorf("server %s of gateway %s is not in the roster", own.Server, gateway)
	}
	return wire.Home{ID: home.ID, Address: home.Address}, nil
}

// awaitMove blocks until the ledger gives the gateway a home other than current, and returns it.
// That happens when its server moves or is replaced, or a policy names another server.
func awaitMove(ctx context.Context, n *node.Node, ledger queries.Ledger, current wire.Home) (wire.Home, error) {
	for {
		var size uint64
		ledger.View(func(s *fsm.State) { size = s.Size() })
		if home, err := homeIn(n.Live(), n.Config.ID); err == nil && home != current {
			return home, nil
		}
		if err := queries.WaitForAppend(ctx, ledger, size, time.Hour); err != nil {
			return current, err
		}
	}
}
