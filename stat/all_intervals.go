package stat

// MaxAllEpochs is the longest window with the sums of all intervals: 35 days, for which a part still
// holds 16 patients. A longer one would need smaller parts than the same query without these sums.
const MaxAllEpochs = 35 * 24 * 3600 / EpochSeconds

// Moments are the sums from which the variance and the RMSSD of some intervals follow.
//
// Totals and Sums have those of all intervals: the intervals of MinRR to MaxRR in a good signal,
// whether or not the 20 % rule accepts them. A pair is two of them in succession.
type Moments struct {
	N, S1, S2 uint64 // intervals; Σ RR, ms; Σ RR², ms²
	M, D2     uint64 // pairs, in the epoch of the later beat; Σ ΔRR², ms²
}

const (
	numMoments = 5
	momentsAt  = binsAt - numMoments*valueLimbs // the first of their limbs in the plaintext
)

var momentNames = [numMoments]string{"count of all intervals", "sum of all intervals", "sum of squares of all intervals",
	"pairs of all intervals", "sum of squared differences of all intervals"}

// Fields lists the sums in the order in which they are encoded.
func (m *Moments) Fields() [numMoments]*uint64 {
	return [numMoments]*uint64{&m.N, &m.S1, &m.S2, &m.M, &m.D2}
}

// Accepted returns the moments of the accepted intervals.
func (t Totals) Accepted() Moments { return Moments{t.N, t.S1, t.S2, t.M, t.D2} }

// Added returns what All has beyond the accepted intervals: the sums of those that only the 20 % rule
// rejected, and of the pairs with one of them. All must have been counted.
func (t Totals) Added() Moments {
	return Moments{t.All.N - t.N, t.All.S1 - t.S1, t.All.S2 - t.S2, t.All.M - t.M, t.All.D2 - t.D2}
}

// AllIntervals is the part of a [Result] about all intervals. The proofs bound the sums of the rejected
// ones without seeing them, so the RMSSD need not fit the variance.
type AllIntervals struct {
	Count              uint64  `json:"count"`
	Sum                uint64  `json:"sum"`            // ms
	SumOfSquares       uint64  `json:"sum_of_squares"` // ms²
	Pairs              uint64  `json:"pairs"`
	SquaredDifferences uint64  `json:"sum_of_squared_differences"` // ms²
	Variance           Decimal `json:"variance"`                   // ms², with the divisor count − 1
	StdDev             Decimal `json:"stddev"`                     // ms; it is no SDNN, which has normal beats only
	RMSSD              Decimal `json:"rmssd"`                      // ms
}

// Bounds are the limits of a count that the sums may not determine.
type Bounds struct{ Least, Most uint64 }

// PatientsOfValue returns the number of patients that Value, Also and Parts may describe.
func (r Result) PatientsOfValue() uint64 { return r.Patients.Count - r.OnlyInAll.Least }

// Figures returns the sums with their variance and RMSSD. A figure whose divisor is 0 is absent.
func (m Moments) Figures() *AllIntervals {
	variance := sampleVariance(m.N, m.S1, m.S2)
	return &AllIntervals{Count: m.N, Sum: m.S1, SumOfSquares: m.S2, Pairs: m.M, SquaredDifferences: m.D2,
		Variance: decimal(variance), StdDev: root(variance), RMSSD: root(fraction(m.D2, m.M))}
}
