package samples_test

import (
	"crypto/sha256"
	"testing"

	"statnet/chain/samples"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

func TestABundleEndsAtItsCountItsSizeOrTheNewestBatch(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Proofs: true})
	all := batchesOf(epochOf(l, 1000), nil, epochOf(l, 1001), epochOf(l, 1002))
	all[2].Pack, all[3].Pack = make([]byte, samples.MaxBundle/2), make([]byte, samples.MaxBundle/2)
	x, _ := begun(t, nil)
	must.OK(t, x.AddAll(all...))
	for _, tt := range []struct{ leaf, count, want int }{{1, 0, 0}, {1, 2, 2}, {1, 9, 3}, {4, 9, 1}, {5, 9, 0}} {
		lists, packs, err := samples.DecodeBundle(x.Bundle(samples.BundleName(uint64(tt.leaf), uint16(tt.count))), tt.count)
		must.OK(t, err)
		must.Equal(t, len(lists), tt.want)
		for i, b := range all[tt.leaf-1:][:tt.want] {
			must.Equal(t, sha256.Sum256(lists[i]), sha256.Sum256(b.List))
			must.Equal(t, len(packs[i]), len(b.Pack))
		}
	}
	must.Equal(t, len(x.Bundle(sha256.Sum256(all[0].List))), 0)
	_, _, err := samples.DecodeBundle(x.Bundle(samples.BundleName(1, 2)), 1)
	must.Equal(t, err != nil, true)
}
