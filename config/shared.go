package config

import (
	"fmt"
	"slices"
)

// SharedKeysWarning is the line on what is not protected if the shared computer alone made the proof keys.
const SharedKeysWarning = "The proof keys were made on one computer, whose administrator could forge proofs."

// SharedComputerWarning returns one line on what is not protected because nodes share a computer.
// It returns "" if too few of the cluster's current servers and verifiers are listed in
// shared_computer to break a guarantee. A replacement always has a new id, and so is never listed.
func (c *Cluster) SharedComputerWarning() string {
	shared := map[string]int{}
	for _, m := range c.Members() {
		if slices.Contains(c.SharedComputer, m.Path()) {
			shared[m.Role]++
		}
	}
	const decrypts = "Its administrator can decrypt every gateway's sums."
	switch servers, verifiers := shared[RoleServer], shared[RoleVerifier]; {
	case c.SharesAllServers():
		return "All servers run on one computer. " + decrypts
	case servers > 0 && servers >= c.Decryption.Threshold:
		return fmt.Sprintf("%d of %d servers run on one computer. %s", servers, len(c.Servers), decrypts)
	case verifiers > max(c.F(), 1):
		return fmt.Sprintf("%d of %d verifiers run on one computer. The ledger does not tolerate its failure or a dishonest administrator.", verifiers, c.N())
	}
	return ""
}

// TrustsOneComputer reports whether one computer's administrator controls more nodes than the cluster
// tolerates. It also compares addresses, because cluster.yaml names a shared computer only if ward.yaml
// had the key host.
func (c *Cluster) TrustsOneComputer() bool {
	tooMany := map[string]int{RoleServer: c.Decryption.Threshold, RoleVerifier: c.N()}
	running := map[[2]string]int{}
	for _, m := range c.Members() {
		place := [2]string{m.Role, computerOf(m.Address)}
		running[place]++
		if running[place] == tooMany[m.Role] {
			return true
		}
	}
	return c.SharedComputerWarning() != ""
}

// computerOf returns the host of an address, with one name for all loopback addresses.
func computerOf(address string) string {
	if host := HostOf(address); !IsLoopbackHost(host) {
		return host
	}
	return "localhost"
}

// SharesAllServers reports whether all of the cluster's current servers run on its shared computer.
func (c *Cluster) SharesAllServers() bool {
	isElsewhere := func(s Server) bool { return !slices.Contains(c.SharedComputer, RoleServer+"/"+s.ID) }
	return len(c.Servers) > 0 && !slices.ContainsFunc(c.Servers, isElsewhere)
}

// checkSharedComputer checks that the file lists only its own servers and verifiers. It is no part
// of [Cluster.Validate], because the list outlives the nodes that the ledger replaces.
func (c *Cluster) checkSharedComputer() (ps Problems) {
	members := c.Members()
	for i, path := range c.SharedComputer {
		if !slices.ContainsFunc(members, func(m Member) bool { return m.Path() == path && (m.Role == RoleServer || m.Role == RoleVerifier) }) {
			ps.addCross(fmt.Sprintf("shared_computer[%d]", i), "shared_computer: [server/s1, verifier/v1]", "%q is not the path of a server or verifier", path)
		}
	}
	checkRepeats(&ps, "shared_computer", c.SharedComputer)
	return ps
}

// IsRestorable reports whether c is the roster of a ward whose verifiers all run on its computer. No other ledger returns from a backup.
func (c *Cluster) IsRestorable() bool {
	isElsewhere := func(v Verifier) bool { return !slices.Contains(c.SharedComputer, RoleVerifier+"/"+v.ID) }
	return len(c.SharedComputer) > 0 && !slices.ContainsFunc(c.Verifiers, isElsewhere)
}
