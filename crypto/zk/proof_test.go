package zk

import (
	"bytes"
	"encoding/binary"
	"errors"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fp"
	"github.com/consensys/gnark/frontend"

	"statnet/test/must"
)

// wellFormed encodes points of the curve that prove nothing: enough for a codec.
func wellFormed(t testing.TB, c Circuit) Proof {
	t.Helper()
	_, _, g1, g2 := bn254.Generators()
	one, two := g1.Bytes(), g2.Bytes()
	b := slices.Concat(one[:], two[:], one[:], binary.BigEndian.AppendUint32(nil, uint32(c.lists())))
	for range c.lists() + 1 {
		b = append(b, one[:]...)
	}
	_, err := decodeProof(c, b)
	must.OK(t, err)
	return b
}

func TestProofCodecRefuses(t *testing.T) {
	const pointsAt = countAt + 4
	good := wellFormed(t, KeyShare)
	infinity := new(bn254.G1Affine).Bytes()
	infinity2 := new(bn254.G2Affine).Bytes()
	put := func(at int, v ...byte) Proof {
		b := slices.Clone(good)
		copy(b[at:], v)
		return b
	}
	count := func(n uint32) Proof { return put(countAt, binary.BigEndian.AppendUint32(nil, n)...) }
	notOnCurve := func() []byte { // x = 4 has no y on y² = x³ + 3
		b := make([]byte, 32)
		b[0], b[31] = 0x80, 4
		return b
	}
	tooLarge := fp.Modulus().FillBytes(make([]byte, 32))
	tooLarge[0] |= 0x80
	for _, tt := range []struct {
		name string
		b    Proof
	}{
		{"empty", nil},
		{"a byte short", good[:len(good)-1]},
		{"a byte too long", append(slices.Clone(good), 0)},
		{"size of another circuit", wellFormed(t, Epoch)},
		{"count 0", count(0)},
		{"count 1", count(1)},
		{"count 3", count(3)},
		{"count 2^32-1", count(1<<32 - 1)},
		{"Ar at infinity", put(0, infinity[:]...)},
		{"Bs at infinity", put(32, infinity2[:]...)},
		{"Krs at infinity", put(96, infinity[:]...)},
		{"D0 at infinity", put(pointsAt, infinity[:]...)},
		{"D1 at infinity", put(pointsAt+32, infinity[:]...)},
		{"PoK at infinity", put(pointsAt+64, infinity[:]...)},
		{"point off the curve", put(0, notOnCurve()...)},
		{"G2 point outside of the subgroup", put(32, outsideSubgroup(t)...)},
		{"coordinate not below the modulus", put(0, tooLarge...)},
		{"uncompressed point", put(0, good[0]&0x3f)},
	} {
		if _, err := decodeProof(KeyShare, tt.b); !errors.Is(err, ErrEncoding) {
			t.Errorf("%s: decodeProof = %v, want %v", tt.name, err, ErrEncoding)
		}
	}
}

// outsideSubgroup returns a compressed point of the twist that is not in G2.
func outsideSubgroup(t *testing.T) []byte {
	t.Helper()
	for x := byte(1); x < 200; x++ {
		b := make([]byte, 64)
		b[0], b[63] = 0x80, x
		var p bn254.G2Affine
		err := bn254.NewDecoder(bytes.NewReader(b), bn254.NoSubgroupChecks()).Decode(&p)
		if err == nil && p.IsOnCurve() && !p.IsInSubGroup() {
			return b
		}
	}
	t.Fatal("no point outside of the subgroup found")
	return nil
}

// TestALargeCountAllocatesNothing: the library's decoder would ask for 256 GiB.
func TestALargeCountAllocatesNothing(t *testing.T) {
	b := wellFormed(t, KeyShare)
	copy(b[countAt:], []byte{0xff, 0xff, 0xff, 0xff})
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for _, c := range Circuits() {
		if _, err := decodeProof(c, b); !errors.Is(err, ErrEncoding) {
			t.Errorf("decodeProof of %s = %v", c, err)
		}
	}
	runtime.ReadMemStats(&after)
	if got := after.TotalAlloc - before.TotalAlloc; got > 1<<20 {
		t.Errorf("%d bytes allocated, at most 1 MiB", got)
	}
}

func FuzzProof(f *testing.F) {
	for _, c := range []Circuit{Epoch, KeySwitch} {
		f.Add(string(c), []byte(wellFormed(f, c)))
	}
	f.Add("epoch", make([]byte, EpochProofSize))
	f.Fuzz(func(t *testing.T, name string, b []byte) {
		c := KeySwitch
		if name == string(Epoch) {
			c = Epoch
		}
		p, err := decodeProof(c, b)
		if err != nil {
			if !errors.Is(err, ErrEncoding) {
				t.Errorf("decodeProof = %v, want %v", err, ErrEncoding)
			}
			return
		}
		if again, err := encodeProof(p); err != nil || !bytes.Equal(again, b) {
			t.Errorf("accepted %x, which encodes to %x (%v)", b, again, err)
		}
	})
}

// TestErrorsHoldNoWitness: the solver's own errors print values of wires.
func TestErrorsHoldNoWitness(t *testing.T) { forShapes(t, toyShapes, testErrorsHoldNoWitness) }

func testErrorsHoldNoWitness(t *testing.T, sh shape) {
	k := toyKeysIn(t, sh, Epoch)
	w := EpochWitness{Input: fits(State{}, 1, 777, Beat{RR: 1234}, Beat{RR: 1357})}
	w.Input.Rhythm, w.Input.All = true, !sh.isLegacy()
	end := applied(t, w.Old, w.Input)
	st := EpochStatement{ComOld: w.Old.Commit(), ComNew: end.Commit(), Epoch: 1}
	refused := func(name string, err error, want error) {
		t.Helper()
		if !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", name, err, want)
			return
		}
		for _, secret := range []string{"1234", "1357", "777", "123", "2591", "constraint #", "⋅"} {
			if strings.Contains(err.Error(), secret) {
				t.Errorf("%s: error %q tells %q", name, err, secret)
			}
		}
	}
	_, err := k.ProveEpoch(t.Context(), st, w)
	must.OK(t, err)

	bad := w
	bad.Input.Beats = []Beat{w.Input.Beats[0], {RR: 1357, Gap: 12345678}}
	_, err = k.ProveEpoch(t.Context(), st, bad)
	refused("beat outside of the epoch", err, ErrWitness)

	other := st
	other.ComNew = State{N: 3}.Commit()
	_, err = k.ProveEpoch(t.Context(), other, w)
	refused("another state", err, ErrWitness)

	a := epochAttempt(sh, w)
	*secondDifference(a) = 12345
	_, err = k.prove(t.Context(), st, a)
	refused("constraints that do not hold", err, ErrWitness)

	a = epochAttempt(sh, w)
	*secondDifference(a) = nil
	_, err = k.prove(t.Context(), st, a)
	refused("input that is missing", err, ErrWitness)

	_, err = Plaintext(1<<2, []State{{S1: 1234}}, []State{{S1: 1233}})
	refused("sums that decrease", err, ErrWitness)
	_, err = Plaintext(1<<3, []State{{}}, []State{{N: 1, S2: 1<<48 + 1234}})
	refused("sum too large", err, ErrTooLarge)
	_, err = ParseState(append([]byte{1}, make([]byte, StateSize-2)...))
	refused("damaged state", err, ErrEncoding)
}

// secondDifference points to the input that holds the difference of an epoch's first two intervals.
func secondDifference(a *attempt) *frontend.Variable {
	if c, ok := a.assigned.(*legacyEpochCircuit); ok {
		return &c.A[1]
	}
	return &a.assigned.(*epochCircuit).Rows.Diff[1]
}
