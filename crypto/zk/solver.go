package zk

import (
	"math/big"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark/constraint"
	"github.com/consensys/gnark/constraint/solver"
)

// solution holds the value of every wire, and the three sides of every constraint a·b = c.
type solution struct {
	wires   fr.Vector
	a, b, c fr.Vector // padded with zeros to the size of the FFT domain
}

// nativeHint replaces one of gnark's hints, and works on field elements.
type nativeHint func(in, out fr.Vector) error

var invZeroID = solver.GetHintID(solver.InvZeroHint)

// wireSolver computes the wires of a circuit level by level, as gnark's solver does. Unlike gnark's, it collects the
// divisions of a level and inverts their divisors together: every lookup query is a division.
type wireSolver struct {
	solution
	circuit *compiled
	hints   map[solver.HintID]nativeHint
	solved  []bool

	divisions []pendingDivision // of the current level
	divisors  fr.Vector

	row  constraint.R1C // buffers for decoding an instruction
	hint constraint.HintMapping
}

// pendingDivision states that side + unknown = numerator/divisor.
type pendingDivision struct {
	unknown   constraint.Term
	side      *fr.Element // the sum of the other terms, until the division is done
	numerator fr.Element
}

// solve computes all wires from the inputs; size is that of the FFT domain. If a constraint or a hint fails, the error is
// ErrWitness and no more, because wires are patient data.
func (c *compiled) solve(inputs fr.Vector, size int, hints map[solver.HintID]nativeHint) (*solution, error) {
	s := &wireSolver{circuit: c, hints: hints, solved: make([]bool, c.wires())}
	s.solution = solution{make(fr.Vector, c.wires()), make(fr.Vector, size), make(fr.Vector, size), make(fr.Vector, size)}
	widest := 0
	for _, level := range c.r1cs.Levels {
		widest = max(widest, len(level))
	}
	s.divisions, s.divisors = make([]pendingDivision, 0, widest), make(fr.Vector, 0, widest)
	s.wires[0].SetOne()
	for i := range 1 + copy(s.wires[1:], inputs) {
		s.solved[i] = true
	}
	for _, level := range c.r1cs.Levels {
		for _, i := range level {
			if err := s.execute(c.r1cs.Instructions[i]); err != nil {
				return nil, ErrWitness
			}
		}
		s.divide()
	}
	var product fr.Element
	for i := range c.r1cs.GetNbConstraints() {
		if !product.Mul(&s.a[i], &s.b[i]).Equal(&s.c[i]) {
			return nil, ErrWitness
		}
	}
	return &s.solution, nil
}

func (s *wireSolver) execute(packed constraint.PackedInstruction) error {
	instruction := packed.Unpack(&s.circuit.r1cs.System)
	switch blueprint := s.circuit.r1cs.Blueprints[packed.BlueprintID].(type) {
	case constraint.BlueprintR1C:
		blueprint.DecompressR1C(&s.row, instruction)
		s.solveRow(int(packed.ConstraintOffset))
		return nil
	case constraint.BlueprintHint:
		blueprint.DecompressHint(&s.hint, instruction)
		return s.solveHint()
	}
	return ErrWitness // the pinned circuits have no other instructions
}

// solveRow evaluates constraint i and solves it for its unknown wire. A constraint has at most one.
func (s *wireSolver) solveRow(i int) {
	a, b, c := &s.a[i], &s.b[i], &s.c[i]
	inA, inB, inC := s.evaluate(a, s.row.L), s.evaluate(b, s.row.R), s.evaluate(c, s.row.O)
	switch {
	case inA != nil:
		s.divisions, s.divisors = append(s.divisions, pendingDivision{*inA, a, *c}), append(s.divisors, *b)
	case inB != nil:
		s.divisions, s.divisors = append(s.divisions, pendingDivision{*inB, b, *c}), append(s.divisors, *a)
	case inC != nil:
		var product fr.Element
		s.complete(c, *inC, product.Mul(a, b))
	}
}

// evaluate adds the solved terms to sum, and returns the unsolved one or nil.
func (s *wireSolver) evaluate(sum *fr.Element, terms constraint.LinearExpression) (unknown *constraint.Term) {
	coefficients := s.circuit.r1cs.Coefficients
	for i, t := range terms {
		switch {
		case t.IsConstant():
			sum.Add(sum, &coefficients[t.CID])
		case !s.solved[t.VID]:
			unknown = &terms[i]
		case t.CID == constraint.CoeffIdOne:
			sum.Add(sum, &s.wires[t.VID])
		default:
			var product fr.Element
			sum.Add(sum, product.Mul(&coefficients[t.CID], &s.wires[t.VID]))
		}
	}
	return unknown
}

// complete sets the wire of the unknown term so that side + unknown = total, and side to that total.
func (s *wireSolver) complete(side *fr.Element, unknown constraint.Term, total *fr.Element) {
	wire := s.wires[unknown.VID].Sub(total, side)
	if unknown.CID != constraint.CoeffIdOne {
		wire.Div(wire, &s.circuit.r1cs.Coefficients[unknown.CID])
	}
	*side, s.solved[unknown.VID] = *total, true
}

// divide does the divisions of a level. Division by zero gives zero.
func (s *wireSolver) divide() {
	if len(s.divisions) == 0 {
		return
	}
	quotients := fr.BatchInvert(s.divisors)
	for i, d := range s.divisions {
		s.complete(d.side, d.unknown, quotients[i].Mul(&quotients[i], &d.numerator))
	}
	s.divisions, s.divisors = s.divisions[:0], s.divisors[:0]
}

func (s *wireSolver) solveHint() error {
	in, from, to := make(fr.Vector, len(s.hint.Inputs)), s.hint.OutputRange.Start, s.hint.OutputRange.End
	for i, terms := range s.hint.Inputs {
		s.evaluate(&in[i], terms)
	}
	if s.hint.HintID == invZeroID {
		s.divisions = append(s.divisions, pendingDivision{constraint.Term{CID: constraint.CoeffIdOne, VID: from}, new(fr.Element), fr.One()})
		s.divisors = append(s.divisors, in[0])
		return nil
	}
	for wire := from; wire < to; wire++ {
		s.solved[wire] = true
	}
	if native := s.hints[s.hint.HintID]; native != nil {
		return native(in, s.wires[from:to])
	}
	return callHint(solver.GetRegisteredHint(s.hint.HintID), in, s.wires[from:to])
}

// callHint calls one of gnark's hints, which work on integers.
func callHint(hint solver.Hint, in, out fr.Vector) error {
	if hint == nil {
		return ErrWitness
	}
	values := make([]*big.Int, len(in)+len(out))
	for i := range values {
		if values[i] = new(big.Int); i < len(in) {
			in[i].BigInt(values[i])
		}
	}
	err := hint(fr.Modulus(), values[:len(in)], values[len(in):])
	for i := range out {
		out[i].SetBigInt(values[len(in)+i])
	}
	return err
}
