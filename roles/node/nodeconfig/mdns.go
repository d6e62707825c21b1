package nodeconfig

import (
	"fmt"
	"io"

	"statnet/config"
)

// WarnMDNS writes one warning if any of the addresses has a host name under .local. It refuses
// nothing, because /etc/hosts or unicast DNS may have the name.
func WarnMDNS(w io.Writer, addresses ...string) {
	if problem := config.MDNSProblem(addresses...); problem != "" {
		fmt.Fprintf(w, "warning: %s; %s\n", problem, config.MDNSAdvice)
	}
}
