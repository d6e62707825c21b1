package msm

import (
	"crypto/rand"
	"encoding/binary"
	"slices"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

// RandomWeights returns n random scalars of 128 bits. If two lists of points of prime order differ, their sums under these
// weights are equal with probability at most 2^-128, provided that the weights are unknown to the author of the lists.
func RandomWeights(n int) fr.Vector {
	const size = 16
	random, weights := make([]byte, size*n), make(fr.Vector, n)
	rand.Read(random)
	var word [fr.Bytes]byte
	for i := range weights {
		copy(word[fr.Bytes-size:], random[size*i:])
		weights[i].SetBytes(word[:])
	}
	return weights
}

// The least prime factor of the twist's cofactor is 10,069, so a sum with random weights of trialBits bits hides a point
// outside G2 with probability at most 2^-trialBits.
const (
	trialBits = 13
	trials    = 10
)

// InSubgroup reports whether all points lie in G2. It accepts a point outside G2 with probability at most 2^-130.
func InSubgroup(points []bn254.G2Affine) bool {
	_, _, ok := RandomSumInG2(points)
	return ok
}

// RandomSumInG2 is [InSubgroup], and also returns random weights of 130 bits and the sum of the points under them. The sum
// costs nothing more, because the weights of the trials are the digits of these weights.
func RandomSumInG2(points []bn254.G2Affine) (sum bn254.G2Affine, weights fr.Vector, ok bool) {
	if slices.ContainsFunc(points, func(p bn254.G2Affine) bool { return !p.IsOnCurve() }) {
		return sum, nil, false
	}
	random := make([]byte, 2*trials*len(points))
	rand.Read(random)
	digit := func(i, trial int) int {
		return int(binary.BigEndian.Uint16(random[2*(i*trials+trial):]) >> (16 - trialBits))
	}

	src, sums := listOf(points), newList(2, trials*trialBits) // the sum of a trial is at the position of its lowest bit
	inParallel(src.degree, trials, 1, func(a *adder, trial, _ int) {
		for i := range points {
			if d := digit(i, trial); d != 0 && !src.isInfinity(i) {
				a.collect(d-1, newTerm(i, 0))
			}
		}
		p := horner[bn254.G2Affine](a.sumByBit(a.sumCollected(src, 1<<trialBits), trialBits+1, 1))
		encode(sums.at(trial*trialBits), &p)
	})
	for trial := range trials {
		if p := decode[bn254.G2Affine](sums.at(trial * trialBits)); !p.IsInSubGroup() {
			return sum, nil, false
		}
	}
	weights = make(fr.Vector, len(points))
	for i := range weights {
		var words [4]uint64
		for trial := range trials {
			d, at := uint64(digit(i, trial)), trial*trialBits
			words[at/64] |= d << (at % 64)
			words[at/64+1] |= d >> (64 - at%64)
		}
		var b [fr.Bytes]byte
		for k, w := range words {
			binary.BigEndian.PutUint64(b[fr.Bytes-8*(k+1):], w)
		}
		weights[i].SetBytes(b[:])
	}
	return horner[bn254.G2Affine](sums), weights, true
}
