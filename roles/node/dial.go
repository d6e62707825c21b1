package node

import (
	"context"
	"net"
	"slices"
	"sync"

	"statnet/chain"
	"statnet/config"
	"statnet/roles/node/nodeconfig"
	"statnet/wire"
)

// ownAddresses are those of the roster at which this machine listens. They are found at first use.
type ownAddresses struct {
	once sync.Once
	list []string
}

// Dial opens a TCP connection to the node that the roster lists at address.
//
// It tries a node of this machine over loopback first, because the machine's name may lead to a NAT
// router that forwards only connections from outside. That is safe, because TLS checks identities and
// not hosts. The name comes second, in case a successor on another machine has taken the address.
func (n *Node) Dial(ctx context.Context, address string) (net.Conn, error) {
	if n.isOwn(address) {
		_, port, _ := net.SplitHostPort(address) // the roster's addresses are valid
		if conn, err := wire.DialTCP(ctx, net.JoinHostPort("127.0.0.1", port)); err == nil {
			return conn, nil
		}
	}
	return wire.DialTCP(ctx, n.Move().Dial(address))
}

// isOwn reports whether address names this machine, and its node listens on all interfaces. A ward's
// computer is exempt: its name must decide between the former computer and a restored one.
func (n *Node) isOwn(address string) bool {
	if config.ListenAt(address) == address || len(n.Cluster.SharedComputer) > 0 {
		return false
	}
	if address == addresses(n.Cluster)[n.Config.Path()] && chain.IsReturning(n.Config.DataDir) { // it asks whether its former disk still runs
		return false
	}
	n.own.once.Do(func() {
		n.own.list = append(nodeconfig.FoundedAddresses(n.Config.Dir), addresses(n.Cluster)[n.Config.Path()])
	})
	return slices.Contains(n.own.list, address)
}

// Unresolved returns, by path, why this machine cannot resolve the host names at which it calls some nodes.
// It omits the nodes of this machine, which it reaches without a name.
func (n *Node) Unresolved(ctx context.Context, paths []string) map[string]error {
	dialled := make([]string, len(paths))
	for i, path := range paths {
		if address := n.Dialer.Address(path); !n.isOwn(address) {
			dialled[i] = n.Move().Dial(address)
		}
	}
	byHost, byPath := wire.UnresolvedHosts(ctx, dialled), map[string]error{}
	for i, path := range paths {
		if err := byHost[config.HostOf(dialled[i])]; err != nil {
			byPath[path] = err
		}
	}
	return byPath
}
