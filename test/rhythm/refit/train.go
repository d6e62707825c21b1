package main

import (
	"math"
	"math/rand/v2"
	"slices"

	"statnet/ecg/rhythm"
	"statnet/ecg/rhythm/measure"
)

// A network is the mean of several small ones, each trained with Adam on the
// logistic loss. Weight decay and noise on the inputs keep it from learning single patients.
const (
	members    = 3
	hidden     = rhythm.UnitGroup // units of each member
	draws      = 250_000          // examples that each member sees
	batch      = 50
	firstRate  = 0.01 // the learning rate falls from here to 0
	decay      = 1.5e-3
	inputNoise = 0.3 // standard deviations
)

// examples is a weighted training set.
type examples struct {
	inputs  int
	values  []int16 // of one example after the other
	classes []class
	weights []float64 // running sums
}

func (e *examples) add(in []int16, t target) {
	total := t.weight
	if n := len(e.weights); n > 0 {
		total += e.weights[n-1]
	}
	e.inputs, e.values, e.classes, e.weights = len(in), append(e.values, in...), append(e.classes, t.class), append(e.weights, total)
}

// resample draws n examples by their weights, in random order.
func (e *examples) resample(n int, random *rand.Rand) []int {
	out, step, offset := make([]int, n), e.weights[len(e.weights)-1]/float64(n), random.Float64()
	for i, k := 0, 0; i < n; i++ {
		for k < len(e.weights)-1 && e.weights[k] < (float64(i)+offset)*step {
			k++
		}
		out[i] = k
	}
	random.Shuffle(n, func(i, j int) { out[i], out[j] = out[j], out[i] })
	return out
}

// scale clips and standardises one input.
type scale struct {
	low, high       int16
	mean, deviation float64
}

func (e *examples) scales(random *rand.Rand) []scale {
	const n, tail = 20_000, 40
	out, drawn := make([]scale, e.inputs), e.resample(n, random)
	for f := range out {
		v := make([]float64, n)
		for i, k := range drawn {
			v[i] = float64(e.values[k*e.inputs+f])
		}
		slices.Sort(v)
		mean, deviation := meanAndDeviation(v)
		out[f] = scale{int16(v[tail]), int16(v[n-1-tail]), mean, max(deviation, measure.One/16)}
	}
	return out
}

// perceptron holds a row for each hidden unit: the weights of the inputs, its bias and its output
// weight. The output's bias comes last.
type perceptron []float64

func (p perceptron) unit(i, inputs int) (weights []float64, output *float64) {
	row := p[i*(inputs+2):][:inputs+2]
	return row[:inputs+1], &row[inputs+1]
}

// addGradient adds that of the loss on one example to g. The last value of x is 1, for the biases.
func (p perceptron) addGradient(g perceptron, x []float64, c class) {
	var active [hidden]float64
	score := p[len(p)-1]
	for i := range active {
		weights, output := p.unit(i, len(x)-1)
		sum := 0.0
		for k, w := range weights {
			sum += w * x[k]
		}
		active[i] = max(sum, 0)
		score += active[i] * *output
	}
	miss := 1 / (1 + math.Exp(-score))
	if c == yes {
		miss--
	}
	g[len(g)-1] += miss
	for i, a := range active {
		if a == 0 {
			continue
		}
		_, output := p.unit(i, len(x)-1)
		weights, outputGradient := g.unit(i, len(x)-1)
		*outputGradient += miss * a
		back := miss * *output
		for k := range weights {
			weights[k] += back * x[k]
		}
	}
}

func (e *examples) trainMember(scales []scale, random *rand.Rand) perceptron {
	n := hidden*(e.inputs+2) + 1
	p, g, momentum, variance := make(perceptron, n), make(perceptron, n), make([]float64, n), make([]float64, n)
	for i := range p {
		p[i] = 0.1 * random.NormFloat64()
	}
	noise := make([]float64, 1<<12)
	for i := range noise {
		noise[i] = inputNoise * random.NormFloat64()
	}
	x := append(make([]float64, e.inputs), 1)
	for seen, k := range e.resample(draws, random) {
		jitter := noise[random.IntN(len(noise)-e.inputs):]
		for f, s := range scales {
			x[f] = (float64(min(max(e.values[k*e.inputs+f], s.low), s.high))-s.mean)/s.deviation + jitter[f]
		}
		if p.addGradient(g, x, e.classes[k]); (seen+1)%batch != 0 {
			continue
		}
		rate := firstRate * (1 - float64(seen)/draws)
		for i := range p {
			d := g[i]/batch + decay*p[i]
			momentum[i], variance[i], g[i] = 0.9*momentum[i]+0.1*d, 0.99*variance[i]+0.01*d*d, 0
			if p[i] -= rate * momentum[i] / (math.Sqrt(variance[i]) + 1e-6); math.Abs(p[i]) < 1e-20 {
				p[i] = 1e-20 // subnormal numbers are slow
			}
		}
	}
	return p
}

// train fits a network and rounds it to integers, with the standardisation folded into its weights.
func (e *examples) train() (n rhythm.Network) {
	random := rand.New(rand.NewPCG(1, 2))
	scales := e.scales(random)
	for _, s := range scales {
		n.Low, n.High = append(n.Low, s.low), append(n.High, s.high)
	}
	for range members {
		p := e.trainMember(scales, random)
		n.Bias += int32(math.Round(p[len(p)-1] * measure.One / members))
		for i := range hidden {
			weights, output := p.unit(i, e.inputs)
			n.Units = append(n.Units, roundUnit(weights, *output/members, scales))
		}
	}
	return n.Packed()
}

func roundUnit(weights []float64, output float64, scales []scale) rhythm.Unit {
	u := rhythm.Unit{Output: int32(math.Round(output * rhythm.WeightOne))}
	bias := weights[len(scales)] * rhythm.WeightOne * measure.One
	for f, s := range scales {
		w := min(max(math.Round(weights[f]/s.deviation*measure.One*rhythm.WeightOne), math.MinInt16), math.MaxInt16)
		u.Weights, bias = append(u.Weights, int16(w)), bias-w*s.mean
	}
	u.Bias = int32(math.Round(bias))
	return u
}
