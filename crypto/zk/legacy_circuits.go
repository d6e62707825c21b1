package zk

import (
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark/frontend"
)

// The legacy files hold the circuits of [System1] and [System2] that later systems have replaced.
// Clusters prove with them until their next ceremony, and old receipts need them for good. Their
// constraints and the names of their fields are pinned.

// legacyDefinitions lists the circuits of [System1] and [System2], in the order of [Circuits].
func legacyDefinitions() []definition {
	return []definition{
		{name: Epoch, rounds: 1, sample: epochSample,
			empty: func(sh shape) frontend.Circuit { return newLegacyEpochCircuit(sh) }},
		{name: Answer4, rounds: 2, sample: answerSample(4),
			empty: func(sh shape) frontend.Circuit { return newLegacyAnswerCircuit(sh, 4) }},
		{name: Answer16, rounds: 2, sample: answerSample(MaxPatients),
			empty: func(sh shape) frontend.Circuit { return newLegacyAnswerCircuit(sh, MaxPatients) }},
		keyShareDefinition(),
		{name: KeySwitch, rounds: 2, sample: keySwitchSample,
			empty: func(sh shape) frontend.Circuit { return newLegacyKeySwitchCircuit(sh) }},
	}
}

// negate changes the sign of every element.
func negate(v []fr.Element) []fr.Element {
	for i := range v {
		v[i].Neg(&v[i])
	}
	return v
}
