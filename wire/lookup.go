package wire

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"time"

	"statnet/config"
)

// lookupTimeout limits [UnresolvedHosts], however many names it looks up.
const lookupTimeout = 3 * time.Second

type lookupFunc = func(ctx context.Context, host string) ([]string, error)

// UnresolvedHosts looks up the host names among some addresses as [DialTCP] does. It returns the
// reason for each name that this machine cannot resolve within 3 s.
func UnresolvedHosts(ctx context.Context, addresses []string) map[string]error {
	return unresolvedBy(ctx, addresses, net.DefaultResolver.LookupHost, impatientResolver.LookupHost)
}

func unresolvedBy(ctx context.Context, addresses []string, patient, impatient lookupFunc) map[string]error {
	var hosts []string
	for _, address := range addresses {
		if host := config.HostOf(address); HasHostName(address) && !slices.Contains(hosts, host) {
			hosts = append(hosts, host)
		}
	}
	errs := make([]error, len(hosts))
	var lookups sync.WaitGroup
	for i, host := range hosts {
		lookups.Go(func() { errs[i] = lookUp(ctx, host, patient, impatient) })
	}
	lookups.Wait()
	failed := map[string]error{}
	for i, err := range errs {
		if err != nil && ctx.Err() == nil {
			failed[hosts[i]] = err
		}
	}
	return failed
}

// lookUp returns nil as soon as either resolver finds host, and otherwise the reason of the patient one.
func lookUp(ctx context.Context, host string, patient, impatient lookupFunc) error {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	by := func(lookup lookupFunc) func(context.Context) (io.Closer, error) {
		return func(ctx context.Context) (io.Closer, error) {
			_, err := lookup(ctx, host)
			return io.NopCloser(nil), err
		}
	}
	_, err := hedge(ctx, nameServerPatience, by(patient), by(impatient))
	if err == nil {
		return nil
	}
	reason := "no name server answers"
	if dns, ok := errors.AsType[*net.DNSError](err); ok && dns.IsNotFound {
		reason = "no such host"
	}
	if len(config.MDNSNames(host)) > 0 {
		reason += "; on Linux, statnet does not use multicast DNS"
	}
	return fmt.Errorf("this machine cannot resolve %s (%s)", host, reason)
}
