package zk

import "testing"

// TestHintNamesStay: the prover finds gnark's hint for masks by its Go name.
func TestHintNamesStay(t *testing.T) {
	if randomizeID == 0 {
		t.Errorf("gnark has no hint %s", randomizeName)
	}
}
