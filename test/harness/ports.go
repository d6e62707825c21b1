//go:build e2e

package harness

import (
	"fmt"
	"net"
	"slices"
	"sync/atomic"
	"testing"
)

// offsets are those of a cluster's ports from its base: servers, verifiers, Raft and the issuer. They leave room
// for a server and a verifier that replace others.
var offsets = []int{1, 2, 3, 4, 101, 102, 103, 104, 105, 201, 202, 203, 204, 205, 301, 302}

// bases is the number of base ports. Their ranges lie between the ports that package fleet gives to demos and the
// ephemeral ports.
const bases = 60

func nthBase(n int) int { return 30_000 + 10*(n%10) + 400*(n/10) }

// basesTried counts the base ports that this process has tried, so that a cluster rarely gets the ports of an earlier one.
var basesTried atomic.Int64

// FreeBase finds a base port for init or up whose range is unused.
//
// The test listens on the base port itself until it ends. Other tests therefore avoid the range, also
// in another process, and even while no node is running.
func FreeBase(t testing.TB) int {
	t.Helper()
	for range bases {
		base := nthBase(int(basesTried.Add(1) % bases))
		reservation, err := listen(base)
		if err != nil {
			continue
		}
		t.Cleanup(func() { _ = reservation.Close() })
		if !AnyPortTaken(base) {
			return base
		}
	}
	t.Fatal("no free ports")
	return 0
}

// AnyPortTaken reports whether a port of the cluster with this base is in use.
func AnyPortTaken(base int) bool {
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
