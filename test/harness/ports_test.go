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
