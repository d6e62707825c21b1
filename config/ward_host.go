package config

import (
	"net"
	"slices"
	"strconv"
)

// BasePort is the port from which those on a shared computer are counted: servers from +1, verifiers
// from +101, Raft from +201, and the issuer +301 and +302.
const BasePort = ServerPort

// onSharedComputer fills in the defaults of a ward with the key host: four verifiers, three
// servers, the issuer and two officers. A node without a machine of its own gets a port there.
func (w Ward) onSharedComputer() Ward {
	w.Verifiers, w.Servers, w.Operators = slices.Clone(w.Verifiers), slices.Clone(w.Servers), slices.Clone(w.Operators)
	if len(w.Verifiers) == 0 {
		w.Verifiers = []WardVerifier{{ID: "v1"}, {ID: "v2"}, {ID: "v3"}, {ID: "v4"}}
	}
	if len(w.Servers) == 0 {
		w.Servers = []WardServer{{ID: "s1"}, {ID: "s2"}, {ID: "s3"}}
	}
	if len(w.Operators) == 0 {
		w.Operators = []WardOperator{{ID: "op-1"}}
	}
	if len(w.Officers) == 0 {
		w.Officers = []Person{{ID: "dpo-1"}, {ID: "dpo-2"}}
	}
	place := func(address *string, host string, port int) {
		if *address == "" && (host == "" || host == w.Host) {
			*address = net.JoinHostPort(w.Host, strconv.Itoa(port))
		}
	}
	for i := range w.Verifiers {
		v := &w.Verifiers[i]
		place(&v.Address, v.Host, VerifierPort+1+i)
		place(&v.Raft, v.Host, RaftPort+1+i)
	}
	for i := range w.Servers {
		place(&w.Servers[i].Address, w.Servers[i].Host, ServerPort+1+i)
	}
	issuer := &w.Operators[0]
	place(&issuer.Address, issuer.Host, IssuerPort)
	place(&issuer.EnrolAddress, issuer.Host, EnrolPort)
	return w
}

// IsOnHost reports whether a host:port is on the ward's shared computer.
func (w *Ward) IsOnHost(address string) bool {
	host, _, err := net.SplitHostPort(address)
	return err == nil && host != "" && host == w.Host
}

// MovePorts shifts every port on the shared computer by the distance from [BasePort] to base.
func (w *Ward) MovePorts(base int) {
	for _, address := range w.addressesOnHost() {
		_, text, _ := net.SplitHostPort(*address)
		port, _ := strconv.Atoi(text) // ParseWard has checked it
		*address = net.JoinHostPort(w.Host, strconv.Itoa(port+base-BasePort))
	}
}

// MoveHost gives the shared computer another name or address.
func (w *Ward) MoveHost(host string) {
	for _, address := range w.addressesOnHost() {
		*address = WardMove{From: w.Host, To: host}.Dial(*address)
	}
	w.Host = host
}

func (w *Ward) addressesOnHost() (all []*string) {
	for i := range w.Verifiers {
		all = append(all, &w.Verifiers[i].Address, &w.Verifiers[i].Raft)
	}
	for i := range w.Servers {
		all = append(all, &w.Servers[i].Address)
	}
	for i := range w.Operators {
		all = append(all, &w.Operators[i].Address, &w.Operators[i].EnrolAddress)
	}
	return slices.DeleteFunc(all, func(address *string) bool { return !w.IsOnHost(*address) })
}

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
