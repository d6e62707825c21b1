package zk

import (
	"hash/fnv"
	"testing"

	"github.com/consensys/gnark/constraint/solver"

	"statnet/test/must"
)

// TestWeightsHintDoesNotDependOnItsGoPath checks that a circuit has the released id and name of the hint,
// although the function has another name, and that the solver finds the function by that id.
func TestWeightsHintDoesNotDependOnItsGoPath(t *testing.T) {
	const released = "statnet/crypto/zk.weightsHint"
	hash := fnv.New32a()
	_, err := hash.Write([]byte(released))
	must.OK(t, err)
	id, goPath := solver.HintID(hash.Sum32()), solver.GetHintName(computeWeights)
	if goPath == released {
		t.Fatalf("the function is named %s, which hides a dependence on its path", goPath)
	}

	hints := compiledOf(t, KeySwitch, legacyToy).r1cs.MHintsDependencies
	must.Equal(t, hints[id], released)
	must.Equal(t, hints[solver.GetHintID(computeWeights)], "")
	must.Equal(t, solver.GetHintName(solver.GetRegisteredHint(id)), goPath)
}
