//go:build e2e

package harness

import (
	"fmt"
	"net"
	"slices"
	"sync/atomic"
	"testing"
)

// basesTried counts the base ports that this process has tried, so that no two of its clusters have the same ports.
var basesTried atomic.Int64

// FreeBase finds a base port for init whose range is unused: servers, verifiers and raft listen from
// base+1, base+101 and base+201. The range lies between the ports that package fleet gives to demos
// and the ephemeral ports.
//
// The test listens on the base port itself until it ends. A suite in another process therefore avoids
// the range, even while no node is running.
func FreeBase(t testing.TB) int {
	t.Helper()
	for {
		n := int(basesTried.Add(1))
		base := 30_000 + 5*(n%20) + 300*(n/20)
		if base > 32_500 {
			t.Fatal("no free ports")
		}
		reservation, err := listen(base)
		if err != nil {
			continue
		}
		t.Cleanup(func() { _ = reservation.Close() })
		if !AnyPortTaken(base, 1, 2, 3, 101, 102, 103, 104, 201, 202, 203, 204) {
			return base
		}
	}
}

// AnyPortTaken reports whether a port at one of the offsets from base is in use.
func AnyPortTaken(base int, offsets ...int) bool {
	return slices.ContainsFunc(offsets, func(offset int) bool {
		l, err := listen(base + offset)
		if err == nil {
			_ = l.Close()
		}
		return err != nil
	})
}

func listen(port int) (net.Listener, error) {
	return net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
}
