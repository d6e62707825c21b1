package wire

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"statnet/test/must"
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

// TestASecondAttemptOvertakesASlowOne has the times of a first name server that is off, and of a slow one that is the only one.
func TestASecondAttemptOvertakesASlowOne(t *testing.T) {
	errFirst, errSecond := errors.New("first"), errors.New("second")
	attempt := func(takes time.Duration, err error) func(context.Context) (net.Conn, error) {
		return func(ctx context.Context) (net.Conn, error) {
			select {
			case <-ctx.Done():
				return nil, ctx.Err()
			case <-time.After(takes):
			}
			if err != nil {
				return nil, err
			}
			conn, _ := net.Pipe()
			return conn, nil
		}
	}
	for name, tt := range map[string]struct {
		first, second func(context.Context) (net.Conn, error)
		takes         time.Duration
		err           error
	}{
		"a quick server":       {attempt(time.Millisecond, nil), nil, time.Millisecond, nil},
		"a quick refusal":      {attempt(time.Millisecond, errFirst), nil, time.Millisecond, errFirst},
		"a first server off":   {attempt(5*time.Second, nil), attempt(time.Second, nil), 2 * time.Second, nil},
		"a single slow server": {attempt(4*time.Second, nil), attempt(time.Second, errSecond), 4 * time.Second, nil},
		"all servers off":      {attempt(10*time.Second, errFirst), attempt(time.Second, errSecond), 10 * time.Second, errFirst},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			conn, err := hedge(t.Context(), time.Second, tt.first, tt.second)
			if !errors.Is(err, tt.err) || (conn == nil) != (err != nil) || time.Since(began) != tt.takes {
				t.Errorf("%s: %v after %v, want %v after %v", name, err, time.Since(began), tt.err, tt.takes)
			}
		})
	}
}

// TestASilentNameServerIsGivenUp reads from a connection to one, which would otherwise block for ever.
func TestASilentNameServerIsGivenUp(t *testing.T) {
	silent, err := net.ListenPacket("udp", "127.0.0.1:0")
	must.OK(t, err)
	defer silent.Close()
	conn, err := dialNameServer(t.Context(), "udp", silent.LocalAddr().String())
	must.OK(t, err)
	if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, net.ErrClosed) {
		t.Errorf("read: %v, want %v", err, net.ErrClosed)
	}
}
