package config

import (
	"net"
	"slices"
)

// WardMove maps the addresses of a ward's computer to its present host. cluster.yaml and the roster keep the
// original addresses as names, which is safe because TLS checks identities and not hosts. The zero value maps nothing.
type WardMove struct{ From, To string }

// WardMove returns the move that ward_host describes for a node of cluster c.
func (n *Node) WardMove(c *Cluster) WardMove {
	if n.WardHost == "" {
		return WardMove{}
	}
	return WardMove{From: c.SharedHost(), To: n.WardHost}
}

// SharedHost returns the host of the shared computer in cluster.yaml, or "" without one.
func (c *Cluster) SharedHost() string {
	for _, m := range c.Members() {
		if slices.Contains(c.SharedComputer, m.Path()) {
			return HostOf(m.Address)
		}
	}
	return ""
}

// HostOf returns the host of a host:port, or "" for anything else.
func HostOf(address string) string {
	host, _, _ := net.SplitHostPort(address)
	return host
}

// Dial returns the address at which a node reaches the one that the roster lists at address.
func (m WardMove) Dial(address string) string {
	host, port, err := net.SplitHostPort(address)
	if err != nil || m.From == "" || host != m.From {
		return address
	}
	return net.JoinHostPort(m.To, port)
}

// Listen returns the address on which a node listens whose node.yaml names address.
func (m WardMove) Listen(address string) string {
	if moved := m.Dial(address); moved != address {
		return ListenAt(moved)
	}
	return address
}

// ListenAt returns the listen address of a node that others dial at address. An IP address or
// localhost is used as it is. For a host name the node listens on all interfaces, because the
// name may resolve differently on the node itself.
func ListenAt(address string) string {
	host, port, err := net.SplitHostPort(address)
	if err != nil || host == "localhost" || net.ParseIP(host) != nil {
		return address
	}
	return net.JoinHostPort("0.0.0.0", port)
}

func (n *Node) checkWardHost(ps *Problems) {
	if n.WardHost != "" && !isReachableHost(n.WardHost) {
		ps.add("ward_host", "ward_host: 192.168.1.57", "%q is not a name or address of the ward's computer, without a port", n.WardHost)
	}
}

func isReachableHost(host string) bool { return isHost(host) && !net.ParseIP(host).IsUnspecified() }
