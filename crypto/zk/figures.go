package zk

import (
	"fmt"
	"math/big"
	"slices"

	"github.com/consensys/gnark/frontend"
)

// The patients' figures count each slot once, whatever its number of beats. They take the
// coefficients of a profile's first cells:
//
//	77..81   heart rate in 0.1/min, capped at 300/min: the sum in two limbs, the squares in three
//	82..86   rejected beats in 0.01 % of all beats
//	87..91   SDNN of the accepted intervals, in 0.1 ms
//	92..96   their RMSSD, in 0.1 ms
//	97       slots with an observed second and a beat, accepted or not; these have the first two figures
//	98       those of them with a pause
//	99       slots with an analysable epoch, which have the other two figures
//	100      those of them in which at least a tenth of the analysable epochs is irregular
//
// Each figure is rounded down. A slot without a figure adds 0, so that no patient has to be omitted
// in public because of her data. Such a slot gives no cover: if only one slot has a figure, the sum is
// that patient's value, and the sum and squares of two give both values.
const (
	numFigureSums = 12
	figureBits    = 16

	// mostBeatsPerSecond caps the rate, because rejected beats and observed seconds are declared.
	mostBeatsPerSecond = 1000 / MinRR

	rateScale     = 600    // from 1/s to 0.1/min
	shareScale    = 10_000 // from 1 to 0.01 %
	varianceScale = 100    // from ms² to (0.1 ms)²
	irregularPart = 10     // a patient is irregular if one in so many analysable epochs is
)

// figureLimbs holds the number of limbs of each sum. Sixteen figures below 2^16 always fit.
var figureLimbs = [numFigureSums]int{2, 3, 2, 3, 2, 3, 2, 3, 1, 1, 1, 1}

// figureSums returns what the window adds to each sum of the patients' figures.
func (w *windowSums) figureSums() (sums [numFigureSums]uint64, err error) {
	v := &w.values
	beats, seconds := v[valueN]+v[valueREJ], v[valueOBS]
	var rate, rejected, sdnn, rmssd, observed, paused, analysable, irregular uint64
	if beats > 0 && seconds > 0 {
		rate = rateScale * min(beats, mostBeatsPerSecond*seconds) / seconds
		rejected = shareScale * v[valueREJ] / beats
		observed, paused = 1, min(v[valuePauses], 1)
	}
	if v[valueAnalysable] > 0 {
		if v[valueN] < minRhythmPairs || v[valueM] < minRhythmPairs {
			return sums, fmt.Errorf("analysable epoch with too few beats: %w", ErrWitness)
		}
		sdnn, rmssd = deviation(v[valueWithinRR], v[valueN]-1), deviation(v[valueD2], v[valueM])
		analysable = 1
		if irregularPart*v[valueIrregular] >= v[valueAnalysable] {
			irregular = 1
		}
	}
	if max(sdnn, rmssd)>>figureBits != 0 {
		return sums, fmt.Errorf("squares larger than intervals allow: %w", ErrWitness)
	}
	return [numFigureSums]uint64{rate, rate * rate, rejected, rejected * rejected, sdnn, sdnn * sdnn, rmssd, rmssd * rmssd,
		observed, paused, analysable, irregular}, nil
}

// deviation returns ⌊√(squares/n)⌋ in 0.1 ms, for squares in ms² and n > 0.
func deviation(squares, n uint64) uint64 {
	v := new(big.Int).SetUint64(squares)
	v.Mul(v, big.NewInt(varianceScale)).Div(v, new(big.Int).SetUint64(n))
	return v.Sqrt(v).Uint64()
}

// slotFigures holds the auxiliary inputs of one slot's figures.
type slotFigures struct {
	Rate, Rejected, SDNN, RMSSD quotient
	Capped, Irregular           comparison
}

func newSlotFigures() slotFigures {
	figure := func() quotient { return newQuotient(figureBits, 48) }
	return slotFigures{
		Rate: figure(), Rejected: figure(), SDNN: figure(), RMSSD: figure(),
		Capped: comparison{Distance: newNumber(40)}, Irregular: comparison{Distance: newNumber(24)},
	}
}

func (f *slotFigures) numbers() []number {
	return slices.Concat(f.Rate.numbers(), f.Rejected.numbers(), f.SDNN.numbers(), f.RMSSD.numbers(),
		[]number{f.Capped.Distance, f.Irregular.Distance})
}

// sums is [windowSums.figureSums] inside a circuit. All are 0 unless the bit selected is set.
func (f *slotFigures) sums(g gadgets, selected frontend.Variable, w *slotSums) [numFigureSums]frontend.Variable {
	unlessZero := func(bit, x frontend.Variable) frontend.Variable { return g.Mul(bit, g.Sub(1, g.IsZero(x))) }
	// ratio returns x/y, or 0/1 for a slot that lacks the figure.
	ratio := func(has, x, y frontend.Variable) (frontend.Variable, frontend.Variable) {
		return g.Mul(has, x), g.Add(g.Mul(has, g.Sub(y, 1)), 1)
	}
	beats, most := g.Add(w.n, w.rej), g.Mul(mostBeatsPerSecond, w.obs)
	observed, analysable := unlessZero(selected, g.Mul(beats, w.obs)), unlessZero(selected, w.analysable)
	capped := g.greater("cap of the heart rate", &f.Capped, beats, most)
	counted := g.Add(beats, g.Mul(capped, g.Sub(most, beats)))
	irregular := g.greater("irregular patient", &f.Irregular, g.Add(g.Mul(irregularPart, w.irregular), 1), w.analysable)

	x, y := ratio(observed, g.Mul(rateScale, counted), w.obs)
	rate := g.divide("heart rate", f.Rate, x, y)
	x, y = ratio(observed, g.Mul(shareScale, w.rej), beats)
	rejected := g.divide("rejected share", f.Rejected, x, y)
	x, y = ratio(analysable, g.Mul(varianceScale, w.withinRR), g.Sub(w.n, 1))
	sdnn := g.root("SDNN", f.SDNN, x, y)
	x, y = ratio(analysable, g.Mul(varianceScale, w.d2), w.m)
	rmssd := g.root("RMSSD", f.RMSSD, x, y)
	return [numFigureSums]frontend.Variable{
		rate, g.Mul(rate, rate), rejected, g.Mul(rejected, rejected), sdnn, g.Mul(sdnn, sdnn), rmssd, g.Mul(rmssd, rmssd),
		observed, unlessZero(observed, w.pauses), analysable, g.Mul(analysable, irregular),
	}
}
