package querier

import "statnet/config"

// sharesComputer reports whether one computer's administrator controls more nodes than the cluster
// tolerates: by the roster's own list, or because all servers or all verifiers have one host.
func sharesComputer(c *config.Cluster) bool {
	hosts := map[string]map[string]bool{config.RoleServer: {}, config.RoleVerifier: {}}
	for _, m := range c.Members() {
		if ofRole, ok := hosts[m.Role]; ok {
			ofRole[computerOf(m.Address)] = true
		}
	}
	return c.SharedComputerWarning() != "" || len(hosts[config.RoleServer]) == 1 || len(hosts[config.RoleVerifier]) == 1
}

// computerOf returns the host of an address, with one name for all loopback addresses.
func computerOf(address string) string {
	if host := config.HostOf(address); !config.IsLoopbackHost(host) {
		return host
	}
	return "localhost"
}
