package zk

import (
	"math/big"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark/frontend"
)

// assigner implements [gadgets] for the prover. It computes with the inputs that are assigned
// already, and sets the auxiliary ones. It checks nothing: a false witness fails in the solver.
type assigner struct{}

// elementOf returns an assigned input or a constant as a field element. An input that is not
// assigned counts as zero here, and [compiled.witness] refuses it.
func elementOf(v frontend.Variable) (e fr.Element) {
	switch v := v.(type) {
	case fr.Element:
		return v
	case int:
		return *e.SetInt64(int64(v))
	case uint64:
		return *e.SetUint64(v)
	}
	_, _ = e.SetInterface(v)
	return e
}

// integerOf returns the integer in [0, p) that v stands for.
func integerOf(v frontend.Variable) *big.Int {
	e := elementOf(v)
	return e.BigInt(new(big.Int))
}

// isNegative reports whether v stands for a number in (-p/2, 0).
func isNegative(v frontend.Variable) bool {
	e := elementOf(v)
	return e.LexicographicallyLargest()
}

// reduceWith applies op to all operands, from the left. Pointers as op's arguments would move every operand to the heap.
func reduceWith(op func(x, y fr.Element) fr.Element, x, y frontend.Variable, more []frontend.Variable) frontend.Variable {
	result := op(elementOf(x), elementOf(y))
	for _, v := range more {
		result = op(result, elementOf(v))
	}
	return result
}

// Add implements [arithmetic].
func (assigner) Add(x, y frontend.Variable, more ...frontend.Variable) frontend.Variable {
	return reduceWith(func(x, y fr.Element) fr.Element { return *x.Add(&x, &y) }, x, y, more)
}

// Sub implements [arithmetic].
func (assigner) Sub(x, y frontend.Variable, more ...frontend.Variable) frontend.Variable {
	return reduceWith(func(x, y fr.Element) fr.Element { return *x.Sub(&x, &y) }, x, y, more)
}

// Mul implements [arithmetic].
func (assigner) Mul(x, y frontend.Variable, more ...frontend.Variable) frontend.Variable {
	return reduceWith(func(x, y fr.Element) fr.Element { return *x.Mul(&x, &y) }, x, y, more)
}

// IsZero implements [arithmetic].
func (assigner) IsZero(x frontend.Variable) frontend.Variable {
	if e := elementOf(x); e.IsZero() {
		return 1
	}
	return 0
}

func (assigner) equal(group, frontend.Variable, frontend.Variable) {}

func (assigner) product(group, frontend.Variable, frontend.Variable, frontend.Variable) {}

func (assigner) decompose(_ group, x frontend.Variable, parts ...number) {
	rest := integerOf(x)
	for _, part := range parts {
		part.set(rest)
		rest.Rsh(rest, uint(part.bits))
	}
}

func (a assigner) greater(_ group, c *comparison, x, y frontend.Variable) frontend.Variable {
	distance := a.Sub(y, x)
	c.Bit = 0
	if isNegative(distance) {
		c.Bit, distance = 1, a.Sub(x, y, 1)
	}
	c.Distance.set(distance)
	return c.Bit
}

func (a assigner) divide(_ group, q quotient, x, y frontend.Variable) frontend.Variable {
	v := floorOf(x, y)
	q.set(v, a.Sub(x, a.Mul(y, v)), y)
	return q.Value.value(a)
}

func (a assigner) root(_ group, q quotient, x, y frontend.Variable) frontend.Variable {
	v := new(big.Int).Sqrt(floorOf(x, y))
	q.set(v, a.Sub(x, a.Mul(y, v, v)), a.Mul(y, a.Add(v, v, 1)))
	return q.Value.value(a)
}

// floorOf returns ⌊x/y⌋, and 0 for y = 0.
func floorOf(x, y frontend.Variable) *big.Int {
	divisor := integerOf(y)
	if divisor.Sign() == 0 {
		return divisor
	}
	return divisor.Div(integerOf(x), divisor)
}

// set assigns the low bits of x.
func (n number) set(x frontend.Variable) {
	e := elementOf(x)
	bytes := e.Bytes() // big-endian
	for i := range n.Bytes {
		width := min(8, n.bits-8*i)
		n.Bytes[i] = int(bytes[len(bytes)-1-i]) & (1<<width - 1)
	}
}

// set assigns the quotient. The remainder must be below limit.
func (q quotient) set(value, remainder, limit frontend.Variable) {
	q.Value.set(value)
	q.Remainder.set(remainder)
	q.Slack.set(assigner{}.Sub(limit, remainder, 1))
}
