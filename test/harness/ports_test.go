//go:build e2e

package harness

import "testing"

func TestTwoSuitesGetDifferentPorts(t *testing.T) {
	first := FreeBase(t)
	basesTried.Store(0) // as in another process
	if second := FreeBase(t); second == first {
		t.Errorf("both suites have the base port %d", first)
	}
}

func TestNoTwoBasesShareAPort(t *testing.T) {
	const firstEphemeral = 32_768
	baseOf := map[int]int{}
	for n := range bases {
		base := nthBase(n)
		for _, offset := range append([]int{0}, offsets...) {
			port := base + offset
			if other, isTaken := baseOf[port]; isTaken {
				t.Errorf("the bases %d and %d share the port %d", other, base, port)
			}
			if port >= firstEphemeral {
				t.Errorf("the base %d has the ephemeral port %d", base, port)
			}
			baseOf[port] = base
		}
	}
}
