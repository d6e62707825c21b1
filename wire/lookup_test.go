package wire

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
)

// TestAFailedLookupOfALocalNameIsExplained uses a resolver that reaches no name server.
func TestAFailedLookupOfALocalNameIsExplained(t *testing.T) {
	offline := net.Dialer{Resolver: &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		return nil, errors.New("no name server")
	}}}
	for address, want := range map[string]bool{"statnet-test.local:7100": true, "statnet-test.invalid:7100": false} {
		_, err := offline.DialContext(t.Context(), "tcp", address)
		got := explainLookup(err)
		if err == nil || !errors.Is(got, err) || strings.Contains(plainText(got.Error()), "/etc/hosts on every machine") != want {
			t.Errorf("dial %s: %v, want advice: %t", address, got, want)
		}
	}
	if err := explainLookup(nil); err != nil {
		t.Errorf("no error became %v", err)
	}
}
