package stat

import (
	"errors"
	"fmt"
	"math/big"
)

// ErrNotOpened reports that the decrypted sums lack a component that the statistic needs.
var ErrNotOpened = errors.New("sums do not hold the components of this query")

// Units of results.
const (
	unitBeats = "beats"
	unitRatio = "1"
	unitMixed = "mixed" // the members of the value name their own
)

// Compute evaluates spec on decrypted sums, showing every cell. See ComputeCohort.
func Compute(spec Spec, s Sums) (Result, error) { return ComputeCohort(spec, s, 1) }

// ComputeCohort evaluates spec on the decrypted sums of a cohort query: cells that
// describe fewer than k patients are hidden as "<k". A histogram bin with fewer
// than k beats describes fewer than k patients; a cohort with 1..k−1 patients
// hides everything.
//
// A value whose divisor is 0 is absent and a note says why. ComputeCohort
// trusts s: Decode has checked it.
func ComputeCohort(spec Spec, s Sums, k uint64) (Result, error) {
	return computation{spec: spec, s: &s, k: max(k, 1), patients: s.Patients}.result()
}

// ComputeSegments is [ComputeCohort] for the sums of a known number of patients of whom some have
// several segments, as after a move. Sums.Patients then counts segments, and the within-patient squares
// are those within segments. They give neither the SDNN of several patients nor the parts of a variance.
func ComputeSegments(spec Spec, s Sums, k, patients uint64) (Result, error) {
	return computation{spec: spec, s: &s, k: max(k, 1), patients: min(s.Patients, patients), segmented: true}.result()
}

func (c computation) result() (Result, error) {
	spec, s := c.spec, c.s
	if err := spec.Validate(); err != nil {
		return Result{}, fmt.Errorf("compute: %w", err)
	}
	if need := spec.Selection(); s.Sel|SelFirstPart|need != s.Sel|SelFirstPart {
		return Result{}, fmt.Errorf("compute %s of %s: opened %04x, needs %04x: %w", spec.Statistic, spec.Signal,
			uint16(s.Sel), uint16(need), ErrNotOpened)
	}
	if spec.Statistic == Patients {
		return c.perPatient(), nil
	}
	r := Result{Statistic: spec.Statistic, Signal: spec.Signal, Unit: c.unit(),
		Beats: Cell{Count: s.N}, Patients: Cell{Count: c.patients},
		ObservedSeconds: Cell{Count: s.OBS, Closed: spec.Closed}, RejectedBeats: Cell{Count: s.REJ, Closed: spec.Closed}}
	if c.patients > 0 && c.patients < c.k {
		return c.hide(r), nil
	}
	c.fill(&r)
	r.Sums = c.opened()
	if spec.All && c.describesEnough() {
		r.AllIntervals = s.All.Figures()
	}
	c.note(&r)
	return r, nil
}

// computation holds one call's inputs; nothing in it changes.
type computation struct {
	spec Spec
	s    *Sums
	k    uint64

	patients  uint64 // with accepted beats
	segmented bool   // see [ComputeSegments]
}

// describesEnough reports whether the sums of all intervals are known to describe k patients. The sums
// count only patients with accepted beats. If there are none, one patient in bigeminy may own all
// intervals. Even honest gateways include patients without accepted beats, if they have pauses.
func (c computation) describesEnough() bool { return c.k == 1 || c.patients >= c.k }

// unit returns the unit of the value.
func (c computation) unit() string {
	switch c.spec.Statistic {
	case Count:
		return unitBeats
	case Variance:
		return c.spec.Signal.unit() + "2"
	case PNN50, CV:
		return unitRatio
	case Summary, Arrhythmia, Burden, Profile, Series:
		return unitMixed
	}
	return c.spec.Signal.unit()
}

// hide returns the result of a cohort that is too small to show anything of.
func (c computation) hide(r Result) Result {
	hidden := Cell{Below: c.k}
	r.Beats, r.Patients = Cell{Below: c.k}, hidden
	r.ObservedSeconds, r.RejectedBeats = hidden, hidden
	r.Notes = []string{fmt.Sprintf("fewer than %d patients have beats in this window: nothing is shown", c.k)}
	return r
}

func (c computation) fill(r *Result) {
	s := c.s
	switch c.spec.Statistic {
	case Count:
		r.Value.Number = decimal(whole(s.N))
	case Sum:
		r.Value.Number = decimal(c.sum())
	case Mean:
		r.Value.Number = decimal(c.mean())
		r.Also = []Labelled{{"heart_rate", Quantity{decimal(s.heartRate()), "1/min"}}}
		if c.spec.Signal == HR {
			r.Also = []Labelled{c.instantaneous()}
		}
	case Variance:
		r.Value.Number, r.Parts = decimal(c.variance()), c.parts()
	case StdDev:
		r.Value.Number, r.Parts = root(c.variance()), c.parts()
		if c.spec.Signal == RR && c.patients > 1 {
			r.Also = []Labelled{{"sdnn", Quantity{c.sdnn(), "ms"}}}
		}
	case RMSSD:
		r.Value.Number = root(fraction(s.D2, s.M))
	case PNN50:
		r.Value.Number = decimal(fraction(s.NN50, s.M))
	case CV:
		r.Value.Number = c.cv()
	case Quantile:
		r.Quantile = decimal(big.NewRat(int64(c.spec.QuantilePPM), 1_000_000))
		c.fillLocated(r, quantile(cells(s, c.spec.Signal), c.spec.QuantilePPM))
	case Median:
		c.fillLocated(r, quantile(cells(s, c.spec.Signal), 500_000))
	case Min, Max:
		c.fillLocated(r, c.extreme(c.spec.Statistic))
	case Histogram:
		r.Value.Object = c.histogram()
	case Summary:
		r.Value.Object, r.Parts = c.summary(), c.parts()
	case Arrhythmia:
		r.Value.Object, r.Parts = c.arrhythmia(), c.parts()
	case Burden:
		r.Value.Object = c.burden()
	case Profile:
		r.Value.Object, r.OpenCells = c.profile(), c.whole()
		r.Also = r.OpenCells.figures(s.Sel&SelCellRhythm != 0)
	case Series:
		r.Value.Object, r.Parts = c.point(), c.parts()
	}
}

// moments returns n, Σx, Σx², W and the divisor that turns x into its unit: h
// is in tenths, so its sums are divided by 10 and its squares by 100.
func (c computation) moments() (n, sum, squares, w *big.Int, tenth int64) {
	n = integer(c.s.N)
	if c.spec.Signal == HR {
		return n, integer(c.s.H1), integer(c.s.H2), integer(c.s.WH), 10
	}
	return n, integer(c.s.S1), integer(c.s.S2), integer(c.s.WRR), 1
}

func (c computation) sum() *big.Rat {
	_, sum, _, _, tenth := c.moments()
	return ratio(sum, big.NewInt(tenth))
}

// mean is S1/N, and for HR the heart rate. The mean of instantaneous rates is larger by
// about a factor 1+CV² and never replaces it.
func (c computation) mean() *big.Rat {
	if c.spec.Signal == HR {
		return c.s.heartRate()
	}
	return fraction(c.s.S1, c.s.N)
}

func (c computation) instantaneous() Labelled {
	return Labelled{"mean of instantaneous heart rates", Quantity{decimal(times(fraction(c.s.H1, c.s.N), 1, 10)), "1/min"}}
}

// squaresAbout returns Σ(x−mean)² = Σx² − (Σx)²/n over all beats, nil for no
// beats.
func (c computation) squaresAbout() *big.Rat {
	n, sum, squares, _, tenth := c.moments()
	mean := ratio(new(big.Int).Mul(sum, sum), n)
	if mean == nil {
		return nil
	}
	d := new(big.Rat).Sub(new(big.Rat).SetInt(squares), mean)
	return d.Mul(d, big.NewRat(1, tenth*tenth))
}

// perFreedom divides by N−1; nil below two beats.
func (c computation) perFreedom(r *big.Rat) *big.Rat {
	if r == nil || c.s.N < 2 {
		return nil
	}
	return new(big.Rat).Quo(r, whole(c.s.N-1))
}

// variance is (N·Σx² − (Σx)²)/(N(N−1)), TF's SDNN squared.
func (c computation) variance() *big.Rat { return c.perFreedom(c.squaresAbout()) }

// parts returns the split of the variance, see Parts; nil without one.
func (c computation) parts() *Parts {
	total := c.squaresAbout()
	_, _, _, w, tenth := c.moments()
	if c.perFreedom(total) == nil || c.spec.Undivided || c.segmented && c.patients > 1 {
		return nil
	}
	inside := ratio(w, big.NewInt(tenth*tenth))
	if inside.Cmp(total) > 0 || c.segmented { // all of one patient's variance is within
		inside = total
	}
	p := Parts{Within: decimal(c.perFreedom(inside)), Unit: c.spec.Signal.unit() + "2"}
	p.Between = minus(decimal(c.variance()), p.Within)
	return &p
}

// cv = SDNN/mean = √(variance/mean²).
func (c computation) cv() Decimal {
	v, m := c.variance(), c.mean()
	if v == nil || m == nil {
		return ""
	}
	return root(v.Quo(v, m.Mul(m, m)))
}

func (c computation) fillLocated(r *Result, at *located) {
	if at == nil {
		return
	}
	if at.cell.count < c.k {
		r.Notes = append(r.Notes, fmt.Sprintf("the bin that holds this value has fewer than %d beats: hidden", c.k))
		return
	}
	r.Value.Number = decimal(at.value)
	r.Resolved = &Resolution{From: decimal(at.cell.from), To: decimal(at.cell.to),
		Width: decimal(new(big.Rat).Sub(at.cell.to, at.cell.from)), Unit: c.unit(), Rule: at.rule}
}
