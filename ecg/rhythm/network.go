package rhythm

// Network is a perceptron with one hidden layer of rectifiers, in integers. Its output is the
// logarithm of the odds of a class, in 1/measure.One.
type Network struct {
	Low, High []int16 // each input is clipped to the range that was seen in training
	Units     []Unit
	Bias      int32 // in 1/measure.One
}

// Unit is one hidden unit.
type Unit struct {
	Weights []int16 // of the inputs, in 1/WeightOne
	Bias    int32   // in 1/(WeightOne · measure.One)
	Output  int32   // its weight in the network's output, in 1/WeightOne
}

// WeightOne is a weight of 1.
const WeightOne = 1 << 10

// UnitGroup divides the number of a network's units.
const UnitGroup = 4

// maxInputs bounds the inputs of a network.
const maxInputs = 64

// Score returns the output for the inputs.
func (n *Network) Score(inputs []int16) int32 {
	var buffer [maxInputs]int32
	x := buffer[:len(n.Low)]
	for i := range x {
		x[i] = int32(min(max(inputs[i], n.Low[i]), n.High[i]))
	}
	var total int64
	for units := n.Units; len(units) >= UnitGroup; units = units[UnitGroup:] {
		total += outputOf((*[UnitGroup]Unit)(units), x)
	}
	return n.Bias + int32(total/(WeightOne*WeightOne))
}

// outputOf returns the weighted output of four units, which share one pass over the inputs.
func outputOf(u *[UnitGroup]Unit, x []int32) int64 {
	s0, s1, s2, s3 := u[0].Bias, u[1].Bias, u[2].Bias, u[3].Bias
	w0, w1, w2, w3 := u[0].Weights[:len(x)], u[1].Weights[:len(x)], u[2].Weights[:len(x)], u[3].Weights[:len(x)]
	for k, v := range x {
		s0, s1, s2, s3 = s0+v*int32(w0[k]), s1+v*int32(w1[k]), s2+v*int32(w2[k]), s3+v*int32(w3[k])
	}
	return int64(max(s0, 0))*int64(u[0].Output) + int64(max(s1, 0))*int64(u[1].Output) +
		int64(max(s2, 0))*int64(u[2].Output) + int64(max(s3, 0))*int64(u[3].Output)
}
