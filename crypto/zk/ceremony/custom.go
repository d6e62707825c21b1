package ceremony

import (
	"maps"
	"slices"

	cs "github.com/consensys/gnark/constraint/bn254"

	"statnet/crypto/zk"
)

// NewSetting returns a setting of other circuits than those of [Full], so that tests can hold a whole
// ceremony in seconds. write puts the finished keys and their manifest into a folder.
func NewSetting(system string, circuits map[zk.Circuit]*cs.R1CS, write func(dir string, transcript Hash, keys map[zk.Circuit]zk.KeyPair) (manifest Hash, err error)) *Setting {
	s := &Setting{system: system, write: write}
	for _, name := range slices.Sorted(maps.Keys(circuits)) {
		s.circuits = append(s.circuits, circuit{name: name, ccs: circuits[name]})
	}
	return s
}
