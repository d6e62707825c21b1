package config

import "slices"

// StandbyOf returns the server that stands in for a gateway's home server: the next one of the roster. There is
// only one, so that a gateway and a copy of its SD card meet at the same lease. A single server has none.
func (c *Cluster) StandbyOf(home string) (Server, bool) {
	i := slices.IndexFunc(c.Servers, func(s Server) bool { return s.ID == home })
	if i < 0 || len(c.Servers) == 1 {
		return Server{}, false
	}
	return c.Servers[(i+1)%len(c.Servers)], true
}
