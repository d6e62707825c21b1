package rhythm

import "statnet/ecg/rhythm/measure"

// Network is a perceptron with one hidden layer of rectifiers, in integers. Its output is the
// logarithm of the odds of a class, in 1/measure.One.
type Network struct {
	Low, High []int16 // each input is clipped to the range that was seen in training
	Units     []Unit
	Bias      int32 // in 1/measure.One

	pairs [][UnitGroup / 2]int64 // the weights of each group of units, input by input; see [Network.Packed]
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
const UnitGroup = 8

// maxInputs bounds the inputs of a network.
const maxInputs = 64

// Packed returns the network prepared for [Network.Score], which multiplies an input by the weights
// of two units at once. The sum of each unit must fit 32 bits.
func (n Network) Packed() Network {
	n.pairs = nil
	for units := n.Units; len(units) >= UnitGroup; units = units[UnitGroup:] {
		for k := range n.Low {
			var row [UnitGroup / 2]int64
			for j := range row {
				row[j] = measure.Pack(int32(units[2*j].Weights[k]), int32(units[2*j+1].Weights[k]))
			}
			n.pairs = append(n.pairs, row)
		}
	}
	return n
}

// Score returns the output for the inputs. The network must come from [Network.Packed].
func (n *Network) Score(inputs []int16) int32 {
	var buffer [maxInputs]int64
	x := buffer[:len(n.Low)]
	inputs, low, high := inputs[:len(x)], n.Low[:len(x)], n.High[:len(x)]
	for i := range x {
		x[i] = min(max(int64(inputs[i]), int64(low[i])), int64(high[i]))
	}
	var total int64
	for group := range len(n.Units) / UnitGroup {
		total += outputOf((*[UnitGroup]Unit)(n.Units[group*UnitGroup:]), n.pairs[group*len(x):], x)
	}
	return n.Bias + int32(total/(WeightOne*WeightOne))
}

// outputOf returns the weighted output of a group of units, which share one pass over the inputs.
func outputOf(u *[UnitGroup]Unit, pairs [][UnitGroup / 2]int64, x []int64) (total int64) {
	var s0, s1, s2, s3 int64
	pairs = pairs[:len(x)]
	for k, v := range x {
		w := &pairs[k]
		s0, s1, s2, s3 = s0+v*w[0], s1+v*w[1], s2+v*w[2], s3+v*w[3]
	}
	for j, s := range [...]int64{s0, s1, s2, s3} {
		low, high := measure.Unpack(s)
		total += u[2*j].activate(low) + u[2*j+1].activate(high)
	}
	return total
}

// activate returns the unit's weighted output for the weighted sum of its inputs.
func (u *Unit) activate(sum int32) int64 {
	sum += u.Bias
	return int64(sum&^(sum>>31)) * int64(u.Output) // max(sum, 0), without a branch
}
