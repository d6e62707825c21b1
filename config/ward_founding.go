package config

import (
	"fmt"
	"net"
)

// IsFounding reports whether the file names no shared computer, so that `statnet up` founds the
// cluster together with its other machines.
func (w *Ward) IsFounding() bool { return w.Host == "" }

// checkFounderHost checks the host of a gateway, querier or officer, which only a founding reads.
func (w *Ward) checkFounderHost(ps *Problems, key, host string) {
	switch {
	case host == "":
	case !w.IsFounding():
		ps.addCross(key, "", "has no meaning in a file with a top-level host")
	case CheckAddress(net.JoinHostPort(host, "1")) != nil:
		ps.add(key, "host: a.example", "%q is not the name or address of a machine", host)
	}
}

// AccessWarning returns the line that tells a gateway's administrator how many officers decide
// about its patients. It returns "" if the cluster has no officer, so that its policy cannot change.
func (c *Cluster) AccessWarning() string {
	officers := len(c.OfficersInForce())
	if officers == 0 {
		return ""
	}
	return fmt.Sprintf("%d of %d officers can grant any querier access to this machine's patients, without asking its administrator.",
		c.Approvals.Officers, officers)
}
