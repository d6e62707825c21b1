package double

import (
	"bytes"
	"math/bits"
	"slices"

	"statnet/chain/fsm"
	"statnet/crypto/he"
	"statnet/crypto/zk"
)

// sumAt is the coefficient that holds the low limb of the sum of intervals.
const sumAt = 9

// headerSize is the length of the header of every encoded object of package he.
const headerSize = 48

// wordBits is the width of an encoded residue.
const wordBits = 53

var params = he.Std4096()

// one returns what a plaintext of 1 adds to a coefficient of a ciphertext.
func one() [2]uint64 { return params.Delta }

// huge returns 2^75. Noise of that size vanishes when the plaintext is rounded, but its product
// with the key is visible in a decrypted sum.
func huge() [2]uint64 { return [2]uint64{1 << 11, 0} }

// pair is the two polynomials of a ciphertext, or of a sum.
type pair struct{ c0, c1 zk.Residues }

func pairOf(ct *he.Ciphertext) pair {
	c0, c1 := ct.Residues()
	return pair{zk.Residues(c0), zk.Residues(c1)}
}

// DropsOne omits the last of the accepted ciphertexts from a sum.
func DropsOne(all []pair) []pair { return all[:len(all)-1] }

// DoublesOne adds the first ciphertext twice.
func DoublesOne(all []pair) []pair { return append(slices.Clone(all), all[0]) }

// encodeSum returns the encoded sum of all, under the header of the ciphertext head.
func encodeSum(head []byte, all []pair) []byte {
	sum := all[0]
	for _, p := range all[1:] {
		sum = pair{plus(sum.c0, p.c0), plus(sum.c1, p.c1)}
	}
	return encode(untruncated(head)[:headerSize], sum.c0, sum.c1)
}

// untruncated returns an accepted ciphertext in the whole encoding, with zeros for the coefficients
// that a truncated one lacks.
func untruncated(data []byte) []byte {
	const kindAt, limb = 5, wordBits * fsm.K / 8
	if he.Kind(data[kindAt]) != he.KindTruncated {
		return data
	}
	body, zeros := data[headerSize:], make([]byte, wordBits*params.N/8-limb)
	out := slices.Concat(data[:headerSize], body[:limb], zeros, body[limb:2*limb], zeros, body[2*limb:])
	out[kindAt] = byte(he.KindCiphertext)
	return out
}

// parsePairs parses encoded ciphertexts.
func parsePairs(h *he.Context, generation uint64, all [][]byte) (out []pair, err error) {
	for _, data := range all {
		ct, err := h.ParseCiphertext(generation, untruncated(data))
		if err != nil {
			return nil, err
		}
		out = append(out, pairOf(ct))
	}
	return out, nil
}

// shifted returns r with by, a number of two words, added to coefficient i.
func shifted(r zk.Residues, i int, by [2]uint64) zk.Residues {
	out := zk.Residues{Q0: slices.Clone(r.Q0), Q1: slices.Clone(r.Q1)}
	for l, v := range [][]uint64{out.Q0, out.Q1} {
		q := params.Q[l]
		v[i] = (v[i] + bits.Rem64(by[0], by[1], q)) % q
	}
	return out
}

// minus subtracts b from a, coefficient by coefficient.
func minus(a, b zk.Residues) zk.Residues {
	out := zk.Residues{Q0: slices.Clone(a.Q0), Q1: slices.Clone(a.Q1)}
	for l, v := range [][]uint64{out.Q0, out.Q1} {
		q, w := params.Q[l], [][]uint64{b.Q0, b.Q1}[l]
		for i := range v {
			v[i] = (v[i] + q - w[i]) % q
		}
	}
	return out
}

// plus adds a and b, coefficient by coefficient.
func plus(a, b zk.Residues) zk.Residues {
	zero := zk.Residues{Q0: make([]uint64, len(b.Q0)), Q1: make([]uint64, len(b.Q1))}
	return minus(a, minus(zero, b))
}

// encode appends polynomials to a header as package he does: 53 bits per residue in little-endian
// bit order, with each prime's residues padded to a whole byte.
func encode(head []byte, polys ...zk.Residues) []byte {
	out := bytes.Clone(head)
	for _, p := range polys {
		for _, v := range [][]uint64{p.Q0, p.Q1} {
			limb := make([]byte, (wordBits*len(v)+7)/8)
			for i, x := range v {
				for b := range wordBits {
					at := wordBits*i + b
					limb[at/8] |= byte(x>>b&1) << (at % 8)
				}
			}
			out = append(out, limb...)
		}
	}
	return out
}
