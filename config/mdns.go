package config

import (
	"net"
	"slices"
	"strings"
)

// MDNSAdvice says what to do about a name that [MDNSNames] returns.
const MDNSAdvice = "use a DNS name or a fixed IP address, or add the name to /etc/hosts on every machine"

// MDNSNames returns the host names under .local among addresses, sorted and without repeats. An
// address may lack its port. Without cgo, Go on Linux reads /etc/hosts and asks unicast DNS only, so
// it does not find such a name even where ping does.
func MDNSNames(addresses ...string) (names []string) {
	for _, host := range addresses {
		if h, _, err := net.SplitHostPort(host); err == nil {
			host = h
		}
		if host = strings.TrimSuffix(strings.ToLower(host), "."); strings.HasSuffix(host, ".local") {
			names = append(names, host)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// MDNSProblem names the hosts under .local among addresses and says why they may not be found. It
// returns "" if there is none.
func MDNSProblem(addresses ...string) string {
	names := MDNSNames(addresses...)
	if len(names) == 0 {
		return ""
	}
	return strings.Join(names, ", ") + ": on Linux, statnet cannot look up .local names by multicast DNS"
}

// Addresses returns every address in the roster that a node dials.
func (c *Cluster) Addresses() (all []string) {
	for _, v := range c.Verifiers {
		all = append(all, v.Address, v.Raft)
	}
	for _, s := range c.Servers {
		all = append(all, s.Address)
	}
	return all
}

// Addresses returns every host and address in the ward that a node dials.
func (w *Ward) Addresses() (all []string) {
	full := w.WithDefaults()
	for _, v := range full.Verifiers {
		all = append(all, v.Address, v.Raft)
	}
	for _, s := range full.Servers {
		all = append(all, s.Address)
	}
	for _, o := range full.Operators {
		all = append(all, o.Host, o.Address, o.EnrolAddress)
	}
	return all
}
