package zk

import (
	"slices"
	"testing"

	"github.com/consensys/gnark/constraint"

	"statnet/test/level"
)

// TestCommittedWiresAreIndependent: the challenge follows from a Pedersen commitment whose base points are
// (beta·A_j + alpha·B_j + C_j)(tau)/gamma of the committed wires j. It binds each single wire
// only if these are linearly independent: otherwise a prover shifts value between wires after
// it has seen the challenge. Peeling: a (constraint, side) in which one committed wire is left
// shows that this one is independent of the rest; take it out and go on.
func TestCommittedWiresAreIndependent(t *testing.T) {
	shapes := fullShapes
	if !level.Quick() {
		shapes = slices.Concat(toyShapes, fullShapes)
	}
	for _, sh := range shapes {
		for _, name := range Circuits() {
			c := compiledOf(t, name, sh)
			for round, list := range c.lists {
				if left := independent(c, list); left != 0 {
					t.Errorf("%s, n %d, %s, list %d: %d wires may depend on each other", sh.system(), sh.n, name, round, left)
				}
			}
		}
	}
}

func independent(c *compiled, list constraint.Groth16Commitment) int {
	in := map[int]bool{}
	for _, w := range list.PrivateCommitted {
		in[w] = true
	}
	type place struct{ at, side int }
	rows := map[place]map[int]bool{}
	places := map[int][]place{}
	it := c.r1cs.GetR1CIterator()
	for at, r := 0, it.Next(); r != nil; at, r = at+1, it.Next() {
		for side, l := range []constraint.LinearExpression{r.L, r.R, r.O} {
			for _, term := range l {
				w := int(term.VID)
				if !in[w] || term.CID == constraint.CoeffIdZero {
					continue
				}
				p := place{at, side}
				if rows[p] == nil {
					rows[p] = map[int]bool{}
				}
				rows[p][w] = true
				places[w] = append(places[w], p)
			}
		}
	}
	var queue []place
	for p, ws := range rows {
		if len(ws) == 1 {
			queue = append(queue, p)
		}
	}
	left := len(in)
	for len(queue) > 0 {
		p := queue[0]
		queue = queue[1:]
		for w := range rows[p] { // one, or none any more
			left--
			for _, q := range places[w] {
				delete(rows[q], w)
				if len(rows[q]) == 1 {
					queue = append(queue, q)
				}
			}
		}
	}
	return left
}
