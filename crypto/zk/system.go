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
	System3 = "groth16-bn254/3" // has smaller circuits, and adds all intervals and the patients' figures
)

// System is the proof system of new keys.
const System = System3

// systems lists the proof systems by version, from 1.
var systems = []string{System1, System2, System3}

// shape is a proof system with the size of its circuits. Production knows only those of [shapeOf].
// Unit tests use smaller ones, which have the same structure and the same Q.
type shape struct {
	version int // of the proof system

	n     int // coefficients of a polynomial
	k     int // decrypted coefficients
	beats int // beats in an epoch
	block int // coefficients in a block of a secret; a multiple of 5 that divides n - 1
}

// fullShape is the shape of new keys.
var fullShape, _ = shapeOf(System)

// shapeOf returns the full size of a proof system.
func shapeOf(system string) (shape, error) {
	if !slices.Contains(systems, system) {
		return shape{}, fmt.Errorf("proof system %.32q is unknown: %w", system, ErrKeys)
	}
	return shape{version: 1 + slices.Index(systems, system), n: 4096, k: Opened, beats: MaxBeats, block: 105}, nil
}

func (sh shape) system() string { return systems[sh.version-1] }

// in returns the same size in another version of the proof system.
func (sh shape) in(version int) shape {
	sh.version = version
	return sh
}

// countsRhythm reports whether the circuits classify each epoch's rhythm, and know profiles.
func (sh shape) countsRhythm() bool { return sh.version >= 2 }

// isLegacy reports whether the circuits are those of the legacy files.
func (sh shape) isLegacy() bool { return sh.version < 3 }

// windows returns the number of a secret's blocks, with one for its last coefficient.
func (sh shape) windows() int { return (sh.n-1)/sh.block + 1 }

// edge returns the number of free coefficients beside a run of an [identity].
func (sh shape) edge() int { return sh.block - 1 }
