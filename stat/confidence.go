package stat

import (
	"math"
	"math/big"
)

// Interval is a two-sided 95 % confidence interval. Its ends are absent if there are too few patients.
type Interval struct {
	Low  Decimal `json:"low"`
	High Decimal `json:"high"`
}

const confidence = 0.95

func intervalAround(centre, margin float64) Interval {
	return Interval{decimal(new(big.Rat).SetFloat64(centre - margin)), decimal(new(big.Rat).SetFloat64(centre + margin))}
}

// Interval returns the interval of the mean by Student's t, which needs two patients. It is symmetric,
// so its lower end can be negative.
func (s Spread) Interval() Interval {
	mean, _ := s.Mean.Float()
	sd, ok := s.SD.Float()
	if !ok || s.N < 2 {
		return Interval{}
	}
	return intervalAround(mean, criticalT(s.N-1)*sd/math.Sqrt(float64(s.N)))
}

// criticalT returns the t that a variable with df degrees of freedom exceeds in magnitude with the
// probability 1 − confidence. It bisects the angle atan(t/√df).
func criticalT(df uint64) float64 {
	low, high := 0.0, math.Pi/2
	for range 60 {
		if angle := (low + high) / 2; probabilityWithin(angle, df) < confidence {
			low = angle
		} else {
			high = angle
		}
	}
	return math.Sqrt(float64(df)) * math.Tan(low)
}

// probabilityWithin returns P(|T| < √df · tan angle), which is a finite series in the angle's cosine.
func probabilityWithin(angle float64, df uint64) float64 {
	sin, cos := math.Sincos(angle)
	sum, term := 0.0, math.Pow(cos, float64(df%2))
	for k := df % 2; k+2 <= df; k += 2 {
		sum += term
		term *= cos * cos * float64(k+1) / float64(k+2)
	}
	if df%2 == 0 {
		return sin * sum
	}
	return (angle + sin*sum) * 2 / math.Pi
}

// Share returns Count/N, which is absent without a patient.
func (p Proportion) Share() Decimal { return decimal(fraction(p.Count, p.N)) }

// Interval returns Wilson's interval of the share, without a continuity correction.
func (p Proportion) Interval() Interval {
	if p.N == 0 {
		return Interval{}
	}
	z, k, n := math.Sqrt2*math.Erfinv(confidence), float64(p.Count), float64(p.N)
	return intervalAround((k+z*z/2)/(n+z*z), z*math.Sqrt(k*(n-k)/n+z*z/4)/(n+z*z))
}
