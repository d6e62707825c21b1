package zk

import (
	"fmt"
	"slices"
)

// Names of the proof systems in ledger records. The number changes whenever the circuits do, and
// is also the version of the keys' manifest.
const (
	System1 = "groth16-bn254/1"
	System2 = "groth16-bn254/2" // adds each epoch's rhythm, and profiles

	// System is the proof system of new keys.
	System = System2
)

// systems lists the proof systems by version, from 1.
var systems = []string{System1, System2}

// shape is a proof system with the size of its circuits. Production knows only those of [shapeOf].
// Unit tests use smaller ones, which have the same structure and the same Q.
type shape struct {
	version int // of the proof system

	n     int // coefficients of a polynomial
	k     int // decrypted coefficients
	beats int // beats in an epoch
}

// fullShape is the shape of new keys.
var fullShape, _ = shapeOf(System)

// shapeOf returns the full size of a proof system.
func shapeOf(system string) (shape, error) {
	if !slices.Contains(systems, system) {
		return shape{}, fmt.Errorf("proof system %.32q is unknown: %w", system, ErrKeys)
	}
	return shape{version: 1 + slices.Index(systems, system), n: 4096, k: Opened, beats: MaxBeats}, nil
}

func (sh shape) system() string { return systems[sh.version-1] }

// in returns the same size in another version of the proof system.
func (sh shape) in(version int) shape {
	sh.version = version
	return sh
}

// countsRhythm reports whether the circuits classify each epoch's rhythm, and know profiles.
func (sh shape) countsRhythm() bool { return sh.version >= 2 }
