package receipt

import "testing"

// LimitAudits lowers the limits of an audit until the test ends.
func LimitAudits(t *testing.T, steps, listBytes int) {
	oldSteps, oldBytes := maxSteps, maxListBytes
	t.Cleanup(func() { maxSteps, maxListBytes = oldSteps, oldBytes })
	maxSteps, maxListBytes = steps, listBytes
}
