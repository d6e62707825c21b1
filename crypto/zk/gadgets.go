package zk

import (
	"github.com/consensys/gnark/constraint"
	"github.com/consensys/gnark/frontend"
)

// arithmetic is the part of [frontend.API] that only computes.
type arithmetic interface {
	Add(x, y frontend.Variable, more ...frontend.Variable) frontend.Variable
	Sub(x, y frontend.Variable, more ...frontend.Variable) frontend.Variable
	Mul(x, y frontend.Variable, more ...frontend.Variable) frontend.Variable
	IsZero(x frontend.Variable) frontend.Variable
}

// gadgets are the operations in which the rules of a circuit are written. The rules run twice: a
// [constrainer] compiles them, and for each proof an [assigner] sets the auxiliary inputs that they
// name. The first argument is the group of the resulting constraints.
//
// The gadgets rely on the range checks of their numbers, which the circuit's [inputList] makes. The
// caller must bound all other operands, so that no expression wraps modulo p.
type gadgets interface {
	arithmetic
	// equal requires x = y.
	equal(g group, x, y frontend.Variable)
	// product requires x·y = z.
	product(g group, x, y, z frontend.Variable)
	// decompose requires that the bits of x are those of the parts, the lowest first. With one
	// part it thus shows that x is not negative.
	decompose(g group, x frontend.Variable, parts ...number)
	// greater returns the bit [x > y].
	greater(g group, c *comparison, x, y frontend.Variable) frontend.Variable
	// divide returns ⌊x/y⌋. It cannot be satisfied unless x ≥ 0 and y > 0.
	divide(g group, q quotient, x, y frontend.Variable) frontend.Variable
	// root returns ⌊√(x/y)⌋, under the same conditions.
	root(g group, q quotient, x, y frontend.Variable) frontend.Variable
}

// group names a set of related constraints, so that a test can build a circuit without them and
// show that the attack they prevent then succeeds.
type group string

// number is an input in [0, 2^bits), as little-endian bytes.
type number struct {
	Bytes []frontend.Variable
	bits  int `gnark:"-"`
}

func newNumber(bits int) number { return number{blank((bits + 7) / 8), bits} }

func (n number) value(a arithmetic) frontend.Variable { return joinBytes(a, n.Bytes) }

// rangeQueries returns the values that must be bytes. A partial top byte must also be one after a
// shift to the left.
func (n number) rangeQueries(a arithmetic) []frontend.Variable {
	spare := 8*len(n.Bytes) - n.bits
	if spare == 0 {
		return n.Bytes
	}
	return concat(n.Bytes, vars(shifted(a, n.Bytes[len(n.Bytes)-1], spare)))
}

// comparison holds the auxiliary inputs of [x > y].
type comparison struct {
	Bit      frontend.Variable
	Distance number // x - y - 1 if Bit is set, and y - x otherwise
}

// quotient holds the auxiliary inputs of a division or a root that is rounded down. With f the
// identity or the square:
//
//	y·f(Value) + Remainder = x = y·f(Value + 1) - 1 - Slack
type quotient struct{ Value, Remainder, Slack number }

func newQuotient(valueBits, remainderBits int) quotient {
	return quotient{newNumber(valueBits), newNumber(remainderBits), newNumber(remainderBits)}
}

func (q quotient) numbers() []number { return []number{q.Value, q.Remainder, q.Slack} }

// constrainer implements [gadgets] while a circuit is compiled.
type constrainer struct {
	frontend.API
	omit      func(group) bool // nil except in tests
	blueprint constraint.BlueprintID
}

func newConstrainer(api frontend.API, omit func(group) bool) constrainer {
	return constrainer{api, omit, api.Compiler().AddBlueprint(new(constraint.BlueprintGenericR1C))}
}

func (c constrainer) omits(g group) bool { return c.omit != nil && c.omit(g) }

func (c constrainer) equal(g group, x, y frontend.Variable) {
	if !c.omits(g) {
		c.AssertIsEqual(x, y)
	}
}

// product adds its constraint directly, because gnark's API would need two.
func (c constrainer) product(g group, x, y, z frontend.Variable) {
	if c.omits(g) {
		return
	}
	row := constraint.R1C{L: c.side(x), R: c.side(y), O: c.side(z)}
	if len(row.R) > len(row.L) { // the prover multiplies the right factor in G2, which costs more
		row.L, row.R = row.R, row.L
	}
	var data []uint32
	new(constraint.BlueprintGenericR1C).CompressR1C(&row, &data)
	c.Compiler().AddInstruction(c.blueprint, data)
}

// side returns x as one side of a constraint. The addition turns a constant into an expression.
func (c constrainer) side(x frontend.Variable) constraint.LinearExpression {
	return c.Compiler().ToCanonicalVariable(c.Add(x, 0)).(constraint.LinearExpression)
}

// bit requires that x is 0 or 1.
func (c constrainer) bit(g group, x frontend.Variable) { c.product(g, x, x, x) }

func (c constrainer) decompose(g group, x frontend.Variable, parts ...number) {
	terms, at := blank(len(parts)), 0
	for i, part := range parts {
		terms[i] = shifted(c, part.value(c), at)
		at += part.bits
	}
	c.equal(g, x, sumOf(c, terms))
}

func (c constrainer) greater(g group, cmp *comparison, x, y frontend.Variable) frontend.Variable {
	c.bit("bit of a comparison", cmp.Bit)
	d := c.Sub(x, y)
	c.product(g, cmp.Bit, c.Sub(c.Mul(2, d), 1), c.Add(cmp.Distance.value(c), d))
	return cmp.Bit
}

func (c constrainer) divide(g group, q quotient, x, y frontend.Variable) frontend.Variable {
	v := q.Value.value(c)
	c.roundDown(g, q, x, y, v, 1)
	return v
}

func (c constrainer) root(g group, q quotient, x, y frontend.Variable) frontend.Variable {
	v := q.Value.value(c)
	c.roundDown(g, q, x, y, c.Mul(v, v), c.Add(v, v, 1))
	return v
}

// roundDown requires y·f ≤ x < y·(f + step).
func (c constrainer) roundDown(g group, q quotient, x, y, f, step frontend.Variable) {
	remainder := q.Remainder.value(c)
	c.product(g+" is not too large", y, f, c.Sub(x, remainder))
	c.product(g+" is not too small", y, step, c.Add(remainder, q.Slack.value(c), 1))
}
