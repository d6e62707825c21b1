package wire

import (
	"errors"
	"fmt"
	"net"

	"statnet/config"
)

// explainLookup adds cause and remedy to the failed look-up of a name under .local. It returns any
// other error, and nil, unchanged.
func explainLookup(err error) error {
	if lookup, ok := errors.AsType[*net.DNSError](err); ok {
		if problem := config.MDNSProblem(lookup.Name); problem != "" {
			return fmt.Errorf("%w (%s; %s)", err, problem, config.MDNSAdvice)
		}
	}
	return err
}
