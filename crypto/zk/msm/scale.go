package msm

import "github.com/consensys/gnark-crypto/ecc/bn254/fr"

const (
	scaleWindow  = 4                      // bits of a digit
	scaleEntries = 1 << (scaleWindow - 1) // its magnitudes
)

// Scale multiplies each point by its scalar, in place and on all processors. Points of the twist must lie in G2: for others
// the result is wrong, and may reveal part of the scalar.
func Scale[P Point](points []P, scalars []fr.Element) {
	if len(scalars) != len(points) {
		panic("msm: the number of scalars differs from the number of points")
	}
	inParallel(listOf(points[:0]).degree, len(points), maxLanes, func(a *adder, from, to int) {
		l := listOf(points[from:to])
		a.scale(l, scalars[from:to])
		for i := from; i < to; i++ {
			points[i] = decode[P](l.at(i - from))
		}
	})
}

// scale multiplies at most maxLanes points in step, so that each doubling and each addition shares one inversion.
func (a *adder) scale(l list, scalars []fr.Element) {
	n, images := l.len(), 2*l.degree
	parts, length := curveMaps().split(scalars, images)
	table := a.tabulate(l, images)
	var step [maxLanes]term // term 0 is the point at infinity
	a.sum.gather(table, step[:n])
	for w := length / scaleWindow; w >= 0; w-- {
		for k := range images {
			used := false
			for j := range n {
				step[j] = 0
				if d, negative := parts[j*images+k].digit(scaleWindow, w); d != 0 {
					step[j], used = newTerm((j*images+k)*scaleEntries+int(d), negative), true
				}
			}
			if used {
				a.next.gather(table, step[:n])
				a.add(n)
			}
		}
		for i := 0; i < scaleWindow && w > 0; i++ {
			a.double(n)
		}
	}
	for j := range n {
		a.sum.store(l.at(j), j)
	}
}

// tabulate returns the point at infinity and then, for each image of each point, its first scaleEntries multiples.
func (a *adder) tabulate(l list, images int) list {
	n, maps := l.len(), curveMaps()
	table := newList(l.degree, 1+n*images*scaleEntries)
	var all [maxLanes]term
	for j := range n {
		all[j] = newTerm(j, 0)
	}
	a.sum.gather(l, all[:n])
	for d := 1; d <= scaleEntries; d++ {
		if d == 2 {
			a.double(n)
		} else if d > 2 {
			a.next.gather(l, all[:n])
			a.add(n)
		}
		for j := range n {
			at := j*images*scaleEntries + d
			a.sum.store(table.at(at), j)
			maps.setImages(table, at, scaleEntries)
		}
	}
	return table
}
