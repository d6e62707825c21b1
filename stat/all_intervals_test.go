package stat

import (
	"testing"

	"statnet/test/must"
)

var allVariance = Spec{Statistic: Variance, Signal: RR, All: true}

// bigeminy has the intervals 500, 1100, 500 and 1100 ms, of which only the first is accepted.
func bigeminy() (t Totals) {
	t.Accept(500, 0)
	t.REJ, t.OBS, t.All = 3, 3, Moments{N: 4, S1: 3200, S2: 2 * (500*500 + 1100*1100), M: 3, D2: 3 * 600 * 600}
	return t
}

func decodedPart(t *testing.T, sel Selection, patients ...Totals) (Sums, error) {
	t.Helper()
	p, err := Encode(patients, sel)
	must.OK(t, err)
	coefficients := make([]uint32, K)
	for i, limb := range p {
		coefficients[i] = uint32(limb)
	}
	return Decode(coefficients, sel)
}

func TestAllIntervalsGiveVarianceAndRMSSD(t *testing.T) {
	sums, err := decodedPart(t, allVariance.Selection(), bigeminy(), bigeminy())
	must.OK(t, err)
	r, err := Compute(allVariance, sums)
	must.OK(t, err)
	must.Equal(t, *r.AllIntervals, AllIntervals{8, 6400, 5_840_000, 6, 2_160_000, "102857.142857", "320.71349", "600"})
	must.Equal(t, *Moments{N: 1, S1: 800, S2: 640_000}.Figures(), AllIntervals{Count: 1, Sum: 800, SumOfSquares: 640_000})
}

func TestOnlyTheParameterReleasesAllIntervals(t *testing.T) {
	for _, statistic := range Statistics() {
		for _, signal := range []Signal{RR, HR} {
			spec := Spec{Statistic: statistic, Signal: signal}
			must.Equal(t, spec.Selection().AllIntervals(), false)
			spec.All = true
			isOffered := signal == RR && (statistic == Variance || statistic == StdDev)
			must.Equal(t, spec.Selection().AllIntervals(), isOffered)
		}
	}
	sums, err := decodedPart(t, allVariance.Selection()&^SelAll, bigeminy())
	must.OK(t, err)
	must.Equal(t, sums.All, Moments{})

	must.Equal(t, string(allVariance.Params()), "v1 rr all=1")
	parsed, err := ParseSpec("variance", allVariance.Params())
	must.OK(t, err)
	must.Equal(t, parsed, allVariance)
}

func TestImpossibleSumsOfAllIntervalsAreRefused(t *testing.T) {
	for name, change := range map[string]func(*Totals){
		"not counted":           func(t *Totals) { t.All = Moments{} },
		"no rejected beats":     func(t *Totals) { t.REJ = 2 },
		"too short":             func(t *Totals) { t.All.S1, t.All.S2 = 500+599, 500*500+200*599 },
		"too large squares":     func(t *Totals) { t.All.S2 = 500*500 + 2700*3000 + 1 },
		"a negative variance":   func(t *Totals) { t.All.S2 = 4*800*800 - 1 },
		"too many pairs":        func(t *Totals) { t.All.M = 5 },
		"too large differences": func(t *Totals) { t.All.D2 = 3*2800*2800 + 1 },
	} {
		t.Run(name, func(t *testing.T) {
			totals := bigeminy()
			change(&totals)
			_, err := decodedPart(t, allVariance.Selection(), totals)
			must.Is(t, err, ErrImpossible)
		})
	}
}

// All intervals never make the parts smaller, because a query that works without them could then be refused.
func TestAllIntervalsFitFor35Days(t *testing.T) {
	must.Equal(t, PartSize(35*288, allVariance.Selection()), MaxPatients)
	must.Equal(t, PartSize(35*288+1, allVariance.Selection()), 0)
	must.Equal(t, MaxAllEpochs*MaxPatients*epochLimits[valueD2] < 1<<(limbBits*valueLimbs), true)
}

func TestAllIntervalsNeedKPatientsWithAcceptedBeats(t *testing.T) {
	pure := Totals{REJ: 4, OBS: 3, All: bigeminy().All}
	noise := Totals{REJ: 4, OBS: 3}
	for name, tt := range map[string]struct {
		patients []Totals
		k        uint64
		isShown  bool
	}{
		"a named patient in pure bigeminy": {[]Totals{pure}, 1, true},
		"she is alone beside noise":        {[]Totals{pure, noise, noise}, 3, false},
		"too few have accepted beats":      {[]Totals{bigeminy(), bigeminy(), noise}, 3, false},
		"enough have":                      {[]Totals{bigeminy(), bigeminy(), bigeminy(), pure}, 3, true},
	} {
		t.Run(name, func(t *testing.T) {
			sums, err := decodedPart(t, allVariance.Selection(), tt.patients...)
			must.OK(t, err)
			r, err := ComputeCohort(allVariance, sums, tt.k)
			must.OK(t, err)
			must.Equal(t, r.AllIntervals != nil, tt.isShown)
		})
	}
}
