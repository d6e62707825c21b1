package zk

import (
	"fmt"

	"github.com/consensys/gnark/frontend"
)

// definition describes one circuit for any shape. Key loading, the trusted
// setup and the self-test iterate over definitions and name no circuit.
type definition struct {
	name Circuit
	// rounds is the number of commitments: with 1, x only (gnark's own mask
	// hides D0); with 2, gamma, then x (our masks Mask0 and Mask1 hide them).
	rounds int
	// divisionsInG1 applies [moveDivisionsToG1]. The circuits of older systems are pinned without it.
	divisionsInG1 bool
	// empty returns the circuit with every slice allocated and nothing assigned.
	// With two rounds Mask0 and Mask1 are declared last.
	empty func(sh shape) frontend.Circuit
	// sample returns a true statement with an attempt at its proof, for the
	// self-test at start and for tests.
	sample func(sh shape) (Statement, *attempt, error)
}

// attempt is the witness for one attempt to prove a statement. It must not be
// reused.
type attempt struct {
	// assigned has every secret input. Its public inputs are left unset: the
	// prover takes them from the statement.
	assigned frontend.Circuit
	// masks points to Mask0 and Mask1 in assigned, which the prover draws; nil
	// for one round.
	masks []*frontend.Variable
}

// definitions lists the circuits of the shape's proof system, in the order of [Circuits].
func (sh shape) definitions() []definition {
	if sh.isLegacy() {
		return legacyDefinitions()
	}
	return []definition{
		{name: Epoch, rounds: 1, divisionsInG1: true, sample: epochSample,
			empty: func(sh shape) frontend.Circuit { return newEpochCircuit(sh) }},
		{name: Answer4, rounds: 2, divisionsInG1: true, sample: answerSample(4),
			empty: func(sh shape) frontend.Circuit { return newAnswerCircuit(sh, 4) }},
		{name: Answer16, rounds: 2, divisionsInG1: true, sample: answerSample(MaxPatients),
			empty: func(sh shape) frontend.Circuit { return newAnswerCircuit(sh, MaxPatients) }},
		keyShareDefinition(),
		{name: KeySwitch, rounds: 2, divisionsInG1: true, sample: keySwitchSample,
			empty: func(sh shape) frontend.Circuit { return newKeySwitchCircuit(sh) }},
	}
}

func (sh shape) definitionOf(c Circuit) (definition, error) {
	for _, d := range sh.definitions() {
		if d.name == c {
			return d, nil
		}
	}
	return definition{}, fmt.Errorf("circuit %q is not one of %v: %w", string(c), Circuits(), ErrKeys)
}
