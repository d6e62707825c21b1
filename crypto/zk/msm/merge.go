package msm

import (
	"math/bits"
	"slices"
	"sync"

	"github.com/consensys/gnark-crypto/ecc/bn254/fp"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

// merger holds the buffers of mergeEqualScalars, which are kept from call to call. It belongs to one goroutine.
type merger struct {
	merged   []fr.Element
	table    []slot
	distinct []scalar
	sums     []fp.Element
}

// slot is an entry of a merger's table. Position 0 marks a free slot, so the others count from 1.
type slot struct{ position, first int32 }

// idleMergers holds the mergers of [Basis.MultiExp]. Their buffers would otherwise be a third of a proof's garbage.
var idleMergers = sync.Pool{New: func() any { return new(merger) }}

// mergeEqualScalars returns the distinct scalars other than zero, and for each the sum of its points. Scalar i belongs to
// point index[i]. A lookup has a wire 1/(x-q) for every query q, but few of them differ. The next call overwrites the results.
func (m *merger) mergeEqualScalars(points list, index []int32, scalars []fr.Element) (list, []scalar) {
	merged := resize(&m.merged, points.len())
	clear(merged)
	for i, at := range index {
		merged[at].Add(&merged[at], &scalars[i])
	}
	// An open-addressing table is several times faster than a map here. The Montgomery form serves as the hash.
	table := resize(&m.table, 1<<bits.Len(uint(len(merged)*3/2)))
	clear(table)
	distinct := resize(&m.distinct, len(merged))[:0]
	a, release := borrowAdder(points.degree)
	defer release()
	a.addends = slices.Grow(a.addends, len(merged))
	for i := range merged {
		if merged[i].IsZero() {
			continue
		}
		at := int(merged[i][1]) & (len(table) - 1)
		for table[at].position != 0 && merged[table[at].first] != merged[i] {
			at = (at + 1) & (len(table) - 1)
		}
		if table[at].position == 0 {
			distinct = append(distinct, newScalar(&merged[i]))
			table[at] = slot{int32(len(distinct)), int32(i)}
		}
		a.collect(int(table[at].position-1), newTerm(i, 0))
	}
	sums := list{points.degree, resize(&m.sums, 2*points.degree*len(distinct))}
	return a.sumCollectedInto(sums, points), distinct
}
