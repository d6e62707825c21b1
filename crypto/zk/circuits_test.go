package zk

import (
	"slices"
	"testing"

	"github.com/consensys/gnark"

	"statnet/test/level"
	"statnet/test/must"
)

// circuitSize describes a circuit of full size.
type circuitSize struct {
	c                   Circuit
	constraints, most   int
	public, secret      int
	committed0, follows int // values in list 0 and, with two rounds, in list 1
}

// circuitSizes lists the circuits of each system. docs/performance.md has the table of [System].
//
// No value of most may pass the next power of two. One constraint too many doubles the FFT domain,
// and with it much of the cost of a proof and of the trusted setup.
var circuitSizes = map[string][]circuitSize{
	System2: {
		{Epoch, 31228, 31800, 5, 14905, 14896, 0},
		{Answer4, 29437, 29500, 12, 20296, 20208, 245},
		{Answer16, 41797, 42000, 36, 21700, 21348, 245},
		{KeyShare, 18586, 19000, 3, 13408, 13408, 245},
		{KeySwitch, 41683, 42500, 7, 34142, 34142, 974},
	},
	System3: {
		{Epoch, 16129, 16384, 5, 12587, 12577, 0},
		{Answer4, 16270, 16384, 51, 9856, 9760, 245},
		{Answer16, 30250, 32768, 75, 12340, 11956, 245},
		{KeyShare, 18586, 19000, 3, 13408, 13408, 245},
		{KeySwitch, 16283, 16384, 82, 13574, 13574, 245},
	},
}

func TestCircuitsHaveTheDocumentedSize(t *testing.T) {
	forShapes(t, fullShapes, testCircuitsHaveTheDocumentedSize)
}

func testCircuitsHaveTheDocumentedSize(t *testing.T, sh shape) {
	for _, tt := range circuitSizes[sh.system()] {
		comp := compiledOf(t, tt.c, sh)
		if got := comp.r1cs.GetNbConstraints(); got != tt.constraints || got > tt.most {
			t.Errorf("%s: %d constraints, want %d, at most %d", tt.c, got, tt.constraints, tt.most)
		}
		if comp.public != tt.public || comp.secret != tt.secret {
			t.Errorf("%s: %d public and %d secret inputs, want %d and %d", tt.c, comp.public, comp.secret, tt.public, tt.secret)
		}
		if got := len(comp.lists[0].PrivateCommitted); got != tt.committed0 {
			t.Errorf("%s: list 0 has %d values, want %d", tt.c, got, tt.committed0)
		}
		if len(comp.lists) > 1 {
			if got := len(comp.lists[1].PrivateCommitted); got != tt.follows {
				t.Errorf("%s: list 1 has %d values, want %d", tt.c, got, tt.follows)
			}
		}
	}
}

// TestCircuitsArePinned fails when a circuit changes: then every key made
// before is useless, and pins.go must be changed knowingly.
func TestCircuitsArePinned(t *testing.T) {
	for _, sh := range []shape{fullSize1, fullSize2, fullSize3} {
		for _, c := range Circuits() {
			hash, err := compiledOf(t, c, sh).hash()
			must.OK(t, err)
			if got, want := hash, pinned[sh.system()][c]; got != want {
				t.Errorf("%s of %s: constraints have hash %s, pinned %s", c, sh.system(), got, want)
			}
		}
	}
}

// A release of gnark that compiles the same constraints must not invalidate the keys.
func TestHashesIgnoreTheVersionOfGnark(t *testing.T) {
	hash := func() string {
		c, err := compile(keyShareDefinition(), toyShape)
		must.OK(t, err)
		h, err := c.hash()
		must.OK(t, err)
		return h
	}
	want := hash()
	gnark.Version.Minor++
	defer func() { gnark.Version.Minor-- }()
	must.Equal(t, hash(), want)
}

func TestProveAndVerifyToy(t *testing.T) {
	circuits := provenToys
	if level.Long {
		circuits = slices.Concat(circuits, []sizedCircuit{{Answer16, toyShape}, {Answer16, legacyToy}})
	}
	forCircuits(t, circuits, func(t *testing.T, c Circuit, sh shape) { toyIn(t, c, sh) }) // makes and verifies one proof
}
