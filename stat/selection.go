package stat

import (
	"errors"
	"fmt"
)

// Value numbers of the plaintext: value j occupies coefficients 1+4j..4+4j.
const (
	valuePatients = iota // patients with at least one accepted beat
	valueN
	valueS1
	valueS2
	valueM
	valueD2
	valueNN50
	valueNIRR
	valueH1
	valueH2
	valueOBS
	valueREJ
	valueWRR
	valueWH
	valueAnalysable // from here on one bit selects all of them: SelRhythm
	valueIrregular
	valuePauses
	valueFast
	valueSlow
	numValues
)

var componentNames = [numValues]string{"patients", "count", "sum", "sum of squares", "pairs",
	"sum of squared differences", "NN50", "irregular pairs", "sum of heart rates", "sum of squared heart rates",
	"observed seconds", "rejected beats", "within-patient squares (RR)", "within-patient squares (heart rate)",
	"analysable epochs", "irregular epochs", "pauses", "fast time", "slow time"}

// Selection is the public mask of the components that a query releases. Bit j < 14 selects value j.
// Every component that is not selected is zero in the plaintext, so a query releases only the
// components that it needs. The circuits of the first proofs know bits 0 to 15.
type Selection uint64

const (
	// SelFirstPart marks a gateway's first vector for a query: coefficient 0
	// is 1 there and 0 in its later parts, so that the sum counts gateways.
	SelFirstPart Selection = 1 << 14
	// SelHistogram selects all 64 bins.
	SelHistogram Selection = 1 << 15
	// SelRhythm selects analysable and irregular epochs, pauses, fast and slow time.
	SelRhythm Selection = 1 << 16
	// SelCellRhythm selects analysable and irregular epochs of the open cells.
	SelCellRhythm Selection = 1 << 17
	// SelFigures selects the sums of the patients' figures; see [FigureSums].
	SelFigures Selection = 1 << 18
	// SelAll selects the five sums of all intervals.
	SelAll Selection = 1 << 19
	// selCells is the bit of the first of a profile's cells: bit 20 + c opens cell c.
	selCells = 20

	selPatients Selection = 1 << valuePatients
)

// ErrSelection reports a selection mask that no [Spec] produces.
var ErrSelection = errors.New("selection mask is not valid")

// LaterPart returns the mask of a gateway's second and later parts: the same
// components, without counting the gateway again.
func (s Selection) LaterPart() Selection { return s &^ SelFirstPart }

// Histogram reports whether the histogram is selected.
func (s Selection) Histogram() bool { return s&SelHistogram != 0 }

// AllIntervals reports whether the sums of all intervals are selected.
func (s Selection) AllIntervals() bool { return s&SelAll != 0 }

// Figures reports whether the sums of the patients' figures are selected.
func (s Selection) Figures() bool { return s&SelFigures != 0 }

// NeedsBins reports whether an answer follows from the histogram, released or not: its
// packed slots bound the window.
func (s Selection) NeedsBins() bool { return s&(SelHistogram|SelRhythm) != 0 }

func (s Selection) has(value int) bool {
	if value >= valueAnalysable {
		return s&SelRhythm != 0
	}
	return s>>value&1 != 0
}

// Cells is the mask of a profile's open cells; 0 for every other statistic.
func (s Selection) Cells() uint32 { return uint32(s >> selCells) }

// Validate refuses a mask without the number of patients: every answer must say
// how many people it describes, or a small cohort could not be recognised. Cells lie
// where the histogram does, and their sum would disclose the closed ones.
func (s Selection) Validate() error {
	switch {
	case s&selPatients == 0:
		return fmt.Errorf("check selection %04x: bit 0 (patients) is not set: %w", uint64(s), ErrSelection)
	case s.Cells()>>NumCells != 0 || s&SelCellRhythm != 0 && s.Cells() == 0:
		return fmt.Errorf("check selection %04x: cells that no profile has: %w", uint64(s), ErrSelection)
	case s.Cells() != 0 && s&(1<<selCells-1)&^selProfile != 0:
		return fmt.Errorf("check selection %04x: a total beside the cells: %w", uint64(s), ErrSelection)
	case s.Figures() && s&^selWithFigures != 0:
		return fmt.Errorf("check selection %04x: a pooled sum beside the patients' figures: %w", uint64(s), ErrSelection)
	}
	return nil
}

// selWithFigures holds the components of the statistic [Patients]. A pooled sum weights the patients
// differently, so its difference from their figures could isolate one of them.
const selWithFigures = SelFirstPart | selPatients | SelFigures

// selProfile holds the components that may be released together with cells.
const selProfile = SelFirstPart | SelCellRhythm | selPatients | 1<<valueOBS | 1<<valueREJ

func selectValues(values ...int) Selection {
	// Observed seconds and rejected beats belong to every answer: a number
	// without its data quality misleads.
	s := SelFirstPart
	for _, v := range append(values, valuePatients, valueN, valueOBS, valueREJ) {
		s |= 1 << v
	}
	return s
}

// Selection returns the components that spec releases: the fewest from which its
// value, parts and data quality follow. Gateways, verifiers and the querier
// derive it separately from the registered query. It returns 0, which
// Validate refuses, if spec is not valid, and for a trend, which has no sum.
func (spec Spec) Selection() Selection {
	if spec.Validate() != nil {
		return 0
	}
	return spec.components()
}

// components returns the selection of a valid spec. A statistic without a case selects nothing, so
// that a new one cannot release the sums of another.
func (spec Spec) components() Selection {
	hr := spec.Signal == HR
	moments := selectValues(valueS1, valueS2, valueWRR)
	if hr {
		moments = selectValues(valueH1, valueH2, valueWH)
	}
	if spec.Undivided {
		moments &^= 1<<valueWRR | 1<<valueWH
	}
	rhythm := Selection(0)
	if spec.Rhythm {
		rhythm = SelRhythm | 1<<valueS1
	}
	switch spec.Statistic {
	case Count:
		return selectValues()
	case Burden:
		return selectValues(valueS1) | SelRhythm
	case Sum:
		if hr {
			return selectValues(valueH1)
		}
		return selectValues(valueS1)
	case Mean:
		if hr {
			return selectValues(valueS1, valueH1)
		}
		return selectValues(valueS1)
	case Variance, StdDev:
		if spec.All {
			return moments | SelAll
		}
		return moments
	case Series:
		return moments | 1<<valueS1
	case CV:
		return selectValues(valueS1, valueS2)
	case RMSSD:
		return selectValues(valueM, valueD2)
	case PNN50:
		return selectValues(valueM, valueNN50)
	case Min, Max, Median, Quantile, Histogram:
		return selectValues() | SelHistogram
	case Summary:
		if hr {
			return moments | 1<<valueS1 | SelHistogram
		}
		return moments | selectValues(valueM, valueD2, valueNN50) | SelHistogram | rhythm
	case Profile:
		s := SelFirstPart | selPatients | Selection(spec.Cells)<<selCells
		if !spec.Closed {
			s |= 1<<valueOBS | 1<<valueREJ
		}
		if spec.Rhythm {
			s |= SelCellRhythm
		}
		return s
	case Arrhythmia:
		return moments | selectValues(valueM, valueD2, valueNN50, valueNIRR) | rhythm
	case Patients:
		return selWithFigures
	default: // Trend has no sums
		return 0
	}
}
