//go:build e2e

package harness

import (
	"fmt"
	"net"
	"slices"
	"sync/atomic"
	"testing"
)

// clusters counts those of a run: no two have the same ports.
var clusters atomic.Int64

// FreeBase finds a base port for init whose range is unused: servers, verifiers and raft listen from
// base+1, base+101 and base+201. The range lies between the ports that package fleet gives to demos
// and the ephemeral ports.
func FreeBase(t testing.TB) int {
	t.Helper()
	for {
		n := int(clusters.Add(1))
		base := 30_000 + 5*(n%20) + 300*(n/20)
		if base > 32_500 {
			t.Fatal("no free ports")
		}
		if !slices.ContainsFunc([]int{1, 2, 3, 101, 102, 103, 104, 201, 202, 203, 204}, func(offset int) bool {
			l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", base+offset))
			if err == nil {
				l.Close()
			}
			return err != nil
		}) {
			return base
		}
	}
}
