package rhythm

import (
	"math"
	"math/rand/v2"
	"testing"

	"statnet/test/must"
)

func TestNetworksEqualTheirDefinition(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, n := range []*Network{&fitted.Artefact, &fitted.Beat, &fitted.Rhythm, &fitted.Fibrillation, &fitted.Atrial} {
		for _, u := range n.Units { // an overflow would spill into the other unit of a pair
			bound := int64(0)
			for k, w := range u.Weights {
				bound += int64(max(w, -w)) * int64(max(n.High[k], -n.Low[k]))
			}
			must.Equal(t, bound <= math.MaxInt32, true)
		}
		for range 200 {
			inputs, total := make([]int16, len(n.Low)), int64(0)
			for k := range inputs {
				inputs[k] = int16(random.IntN(4000) - 2000)
			}
			for _, u := range n.Units {
				sum := int64(u.Bias)
				for k, w := range u.Weights {
					sum += int64(w) * int64(min(max(inputs[k], n.Low[k]), n.High[k]))
				}
				total += max(sum, 0) * int64(u.Output)
			}
			must.Equal(t, n.Score(inputs), n.Bias+int32(total/(WeightOne*WeightOne)))
		}
	}
}
