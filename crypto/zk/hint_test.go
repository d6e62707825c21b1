package zk

import (
	"testing"

	"github.com/consensys/gnark/constraint/solver"
)

// TestHintNamesStay: a compiled circuit refers to a hint by the hash of its Go name, so another
// name, package or module path would invalidate the keys of every ceremony.
func TestHintNamesStay(t *testing.T) {
	if got, want := solver.GetHintName(weightsHint), "statnet/crypto/zk.weightsHint"; got != want {
		t.Errorf("hint is named %q, want %q", got, want)
	}
	if randomizeID == 0 {
		t.Errorf("gnark has no hint %s", randomizeName)
	}
}
