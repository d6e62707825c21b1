package msm

// Term adds the point with one index, or its negative, to the sum with another.
type Term struct {
	Sum, Point int32
	Negative   bool
}

// Sums returns n sums of points. A sum without terms is the point at infinity.
func Sums[P Point](points []P, terms []Term, n int) []P {
	src := listOf(points)
	a := newAdder(src.degree)
	a.addends = make([]addend, 0, len(terms))
	for _, t := range terms {
		negative := int32(0)
		if t.Negative {
			negative = 1
		}
		a.collect(int(t.Sum), newTerm(int(t.Point), negative))
	}
	sums, out := a.sumCollected(src, n), make([]P, n)
	for i := range out {
		out[i] = decode[P](sums.at(i))
	}
	return out
}
