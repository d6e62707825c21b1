package wire

import (
	"context"
	"fmt"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"statnet/test/must"
)

func TestUnresolvedHostsAreNamedInBoundedTime(t *testing.T) {
	resolver := func(takes time.Duration, err error) lookupFunc {
		return func(ctx context.Context, _ string) ([]string, error) {
			select {
			case <-ctx.Done():
				return nil, ctx.Err()
			case <-time.After(takes):
				return nil, err
			}
		}
	}
	unknown, silent := resolver(time.Millisecond, &net.DNSError{IsNotFound: true}), resolver(time.Hour, nil)
	for _, tt := range []struct {
		name               string
		patient, impatient lookupFunc
		takes              time.Duration
		reason             string
	}{
		{"a known name", resolver(time.Millisecond, nil), silent, time.Millisecond, ""},
		{"a first server that is off", silent, resolver(time.Second, nil), nameServerPatience + time.Second, ""},
		{"a single slow server", resolver(2*time.Second, nil), unknown, 2 * time.Second, ""},
		{"an unknown name", unknown, unknown, time.Millisecond, "no such host"},
		{"no server", silent, silent, 3 * time.Second, "no name server answers"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				got := unresolvedBy(t.Context(), []string{"a.example:7100", "a.example:7200", "b.local:7000", "192.0.2.1:7000", "[fe80::1%eth0]:7000", ""}, tt.patient, tt.impatient)
				must.Equal(t, time.Since(began), tt.takes)
				want := "map[]"
				if tt.reason != "" {
					want = fmt.Sprintf("map[a.example:this machine cannot resolve a.example (%s) "+
						"b.local:this machine cannot resolve b.local (%[1]s; on Linux, statnet does not use multicast DNS)]", tt.reason)
				}
				must.Equal(t, fmt.Sprint(got), want)
			})
		})
	}
}
