package zk

import (
	"math/big"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark/frontend"
)

// noise holds the terms e - Q·r of folded runs, with |e| ≤ maxError and r in [-128, 128). The two
// errors and two quotients of a folded coefficient take three lookups. With r + 128 = 16·h + l:
type noise struct {
	Low  [2][]frontend.Variable // of each lane: e + maxError - Q·l
	High []frontend.Variable    // h of the low lane + T·h of the high lane

	LowCounts, HighCounts []frontend.Variable
}

const (
	nibbleBits   = 4
	nibbleValues = 1 << nibbleBits // its square is rangeR
	errorValues  = 2*maxError + 1
)

// newNoise returns the noise of so many coefficients, counted before they are folded.
func newNoise(coefficients int) noise {
	pairs := coefficients / 2
	return noise{
		Low: [2][]frontend.Variable{blank(pairs), blank(pairs)}, High: blank(pairs),
		LowCounts: blank(errorValues * nibbleValues), HighCounts: blank(nibbleValues * nibbleValues),
	}
}

func (n *noise) checks() []rangeCheck {
	return []rangeCheck{
		{group: "errors", table: grid(errorValues, 1, nibbleValues, negQ), counts: n.LowCounts, queries: concat(n.Low[:]...)},
		{group: "quotients", table: grid(nibbleValues, 1, nibbleValues, foldT), counts: n.HighCounts, queries: n.High},
	}
}

// terms returns e - Q·r in both lanes of each folded coefficient.
func (n *noise) terms(a arithmetic) []frontend.Variable {
	shift := new(big.Int).Mul(offset(maxError, rangeR/2), new(big.Int).Add(foldT, big.NewInt(1)))
	highStep := new(big.Int).Lsh(negQ, nibbleBits)
	terms := blank(len(n.High))
	for i := range terms {
		terms[i] = a.Add(n.Low[0][i], a.Mul(n.Low[1][i], foldT), a.Mul(n.High[i], highStep), shift)
	}
	return terms
}

// assign folds each run with its own second half, as [foldedRun] does. It checks no range.
func (n *noise) assign(runs ...[]remainder) {
	at := 0
	for _, run := range runs {
		half := len(run) / 2
		for i := range half {
			var high [2]fr.Element
			for lane := range high {
				v := run[lane*half+i]
				r := v.r + rangeR/2
				n.Low[lane][at] = fromInt128(v.e.add(small(maxError)).sub(bigQ.mul(r & (nibbleValues - 1))))
				high[lane].SetInt64(r >> nibbleBits)
			}
			n.High[at] = *high[1].Mul(&high[1], &powersOfTwo[128]).Add(&high[1], &high[0])
			at++
		}
	}
}
