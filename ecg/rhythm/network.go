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

// maxInputs bounds the inputs of a network.
const maxInputs = 64

// Score returns the output for the inputs.
func (n *Network) Score(inputs []int16) int32 {
	var buffer [maxInputs]int32
	clipped := buffer[:len(n.Low)]
	for i := range clipped {
		clipped[i] = int32(min(max(inputs[i], n.Low[i]), n.High[i]))
	}
	var total int64
	for i := range n.Units {
		u := &n.Units[i]
		sum, weights := u.Bias, u.Weights[:len(clipped)]
		for k, x := range clipped {
			sum += x * int32(weights[k])
		}
		total += int64(max(sum, 0)) * int64(u.Output)
	}
	return n.Bias + int32(total/(WeightOne*WeightOne))
}
