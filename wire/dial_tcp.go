package wire

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"time"

	"statnet/config"
)

// DialFunc opens a connection to a host:port.
type DialFunc = func(ctx context.Context, address string) (net.Conn, error)

// nameServerPatience is how long a name server may take before the next one is asked as well.
const nameServerPatience = 500 * time.Millisecond

// impatientResolver skips the name servers that do not reply at once.
var impatientResolver = &net.Resolver{PreferGo: true, Dial: dialNameServer}

// HasHostName reports whether the host of a host:port is a name, and no IP address.
func HasHostName(address string) bool {
	host := config.HostOf(address)
	_, err := netip.ParseAddr(host)
	return host != "" && err != nil
}

// DialTCP connects to a host:port. The system's resolver waits 5 s for a name server that is off, which is longer than
// many calls may take. If a name is slow, a second attempt therefore skips the name servers that do not reply at once.
// The first attempt goes on, because a slow name server may be the only one.
func DialTCP(ctx context.Context, address string) (net.Conn, error) {
	patient := func(ctx context.Context) (net.Conn, error) { return new(net.Dialer).DialContext(ctx, "tcp", address) }
	if !HasHostName(address) {
		return patient(ctx)
	}
	impatient := func(ctx context.Context) (net.Conn, error) {
		return (&net.Dialer{Resolver: impatientResolver}).DialContext(ctx, "tcp", address)
	}
	conn, err := hedge(ctx, nameServerPatience, patient, impatient)
	return conn, explainLookup(err)
}

// dialNameServer returns a connection that fails after nameServerPatience, whereupon the resolver asks the next server.
func dialNameServer(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, network, address)
	if err == nil {
		time.AfterFunc(nameServerPatience, func() { _ = conn.Close() })
	}
	return conn, err
}

// hedge calls first and, if that has not ended after delay, also second. It returns the earlier connection and closes any
// other. If neither connects, it returns the error of first.
func hedge[C io.Closer](ctx context.Context, delay time.Duration, first, second func(context.Context) (C, error)) (none C, _ error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	connected := make(chan C, 2)
	attempt := func(dial func(context.Context) (C, error)) error {
		conn, err := dial(ctx)
		if err == nil {
			connected <- conn
			cancel()
		}
		return err
	}
	secondEnded := make(chan struct{})
	timer := time.AfterFunc(delay, func() {
		defer close(secondEnded)
		_ = attempt(second)
	})
	err := attempt(first)
	if !timer.Stop() {
		<-secondEnded
	}
	if len(connected) == 0 {
		return none, err
	}
	conn := <-connected
	if len(connected) > 0 {
		_ = (<-connected).Close()
	}
	return conn, nil
}

// dialTLS connects to address and completes the TLS handshake.
func dialTLS(ctx context.Context, dial DialFunc, address string, config *tls.Config) (*tls.Conn, error) {
	raw, err := dial(ctx, address)
	if err != nil {
		return nil, err
	}
	conn := tls.Client(raw, config)
	if err := conn.HandshakeContext(ctx); err != nil {
		_ = raw.Close()
		return nil, err
	}
	return conn, nil
}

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
