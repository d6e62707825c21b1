package he

import (
	"math/rand/v2"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"statnet/test/property"
)

// TestSplittingChangesNoSum checks the package's central property: the decrypted sums equal the
// plaintext sums for any split of data over gateways, any split of ciphertexts over servers, and any
// order.
func TestSplittingChangesNoSum(t *testing.T) {
	c := tiny(t, 16)
	nets := []*network{
		newNetwork(t, c, 1, 1, 1), newNetwork(t, c, 1, 3, 2), newNetwork(t, c, 1, 3, 3), newNetwork(t, c, 1, 5, 3),
	}
	property.Check(t, func(rt *rapid.T) {
		net := rapid.SampledFrom(nets).Draw(rt, "network")
		k := rapid.IntRange(1, 16).Draw(rt, "k")
		value := rapid.Uint16Range(0, 1<<LimbBits-1)
		rows := rapid.SliceOfN(rapid.SliceOfN(value, k, k), 1, 6).Draw(rt, "rows")
		want := make([]uint32, k)
		var cts [][]byte
		for _, m := range rows {
			for i, v := range m {
				want[i] += uint32(v)
			}
			cts = append(cts, net.encrypt(t, m...))
		}
		com := net.crs.Committee
		active := rapid.SampledFrom(subsets(com.N, com.T)).Draw(rt, "active")
		q := net.ask(t, "q", k, active, rapid.Permutation(cts).Draw(rt, "order of the list")...)
		shares := rapid.Permutation(q.shares(t)).Draw(rt, "order of shares")
		got, err := q.key.Decrypt(com, q.dec, q.prefix, shares)
		if err != nil {
			rt.Fatal(err)
		}
		if !slices.Equal(got, want) {
			rt.Fatalf("opened %v, want %v", got, want)
		}
	})
}

// TestSumHashesIgnoreOrder checks that adding the same ciphertexts in any order gives the same hashes,
// and that adding different ones does not.
func TestSumHashesIgnoreOrder(t *testing.T) {
	c := tiny(t, 16)
	net := newNetwork(t, c, 1, 3, 2)
	var cts [][]byte
	for i := range 5 {
		cts = append(cts, net.encrypt(t, uint16(i)))
	}
	digest := func(cts [][]byte) Digest {
		c0, c1 := net.sum(t, 4, cts...).Hashes()
		return hashFields("", c0[:], c1[:])
	}
	want := digest(cts)
	r := rand.New(rand.NewPCG(3, 3))
	for range 10 {
		r.Shuffle(len(cts), func(i, j int) { cts[i], cts[j] = cts[j], cts[i] })
		if got := digest(cts); got != want {
			t.Error("the order of additions changes the hashes")
		}
	}
	if digest(cts[:4]) == want {
		t.Error("a dropped ciphertext leaves the hashes as they were")
	}
}
