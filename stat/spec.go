package stat

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Statistic names a statistic. The text is part of the signed query.
type Statistic string

// The statistics.
const (
	Count      Statistic = "count"      // accepted beats
	Sum        Statistic = "sum"        // sum of intervals or of instantaneous heart rates
	Mean       Statistic = "mean"       // mean interval; for HR beats per time
	Variance   Statistic = "variance"   // divisor N−1, with its within- and between-patient parts
	StdDev     Statistic = "stddev"     // root of Variance; SDNN for RR
	RMSSD      Statistic = "rmssd"      // root mean square of successive differences, RR only
	PNN50      Statistic = "pnn50"      // share of successive differences above 50 ms, RR only
	CV         Statistic = "cv"         // stddev/mean, RR only
	Min        Statistic = "min"        // lower edge of the lowest filled histogram bin
	Max        Statistic = "max"        // upper edge of the highest filled histogram bin
	Median     Statistic = "median"     // Quantile 0.5
	Quantile   Statistic = "quantile"   // interpolated inside a histogram bin
	Histogram  Statistic = "histogram"  // counts by bin
	Summary    Statistic = "summary"    // all of the above at once
	Arrhythmia Statistic = "arrhythmia" // HRV measures and the screening flag, RR only
	Burden     Statistic = "burden"     // irregular rhythm, pauses, fast and slow time, RR only
	Profile    Statistic = "profile"    // one to three days in cells of hours, RR only; see Cells
	Series     Statistic = "series"     // mean and stddev of one hour; see Hours
	Trend      Statistic = "course"     // trend of named patients, by epoch, RR only; see PatientTrend
	Patients   Statistic = "patients"   // figures across a cohort, each patient counted once, RR only; see PerPatient
)

// Statistics lists the statistics that defaults grant and suggest, in the order of the documentation.
// It lacks [Patients], whose result excludes all others about the same time.
func Statistics() []Statistic {
	return []Statistic{Count, Sum, Mean, Variance, StdDev, RMSSD, PNN50, CV, Min, Max, Median, Quantile,
		Histogram, Summary, Arrhythmia, Burden, Profile, Series, Trend}
}

// Signal names the series from which a statistic is computed.
type Signal string

// The signals.
const (
	RR Signal = "rr" // intervals between accepted beats, ms
	HR Signal = "hr" // heart rate, 1/min
)

// unit returns the unit of the signal's values. Appending "2" gives that of their squares.
func (s Signal) unit() string {
	if s == HR {
		return "1/min"
	}
	return "ms"
}

// Spec is the statistic of a query with its signal and parameters. The cohort and the window
// are not part of it. The zero value is invalid.
type Spec struct {
	Statistic   Statistic
	Signal      Signal
	QuantilePPM uint32 // Quantile only: 1..999,999 parts per million
	Bins        int    // Histogram only: 2..64 output bins, 0 = 64

	// Rhythm also selects burden, pauses, fast and slow time, with Summary and
	// Arrhythmia of RR; with Profile, the irregular time of each open cell.
	Rhythm bool
	Cells  uint32 // Profile only: the cells to open; bit 0 is the earliest
	Closed bool   // Profile only: some cells are closed, so no total of the window is released

	All bool // Variance and StdDev of RR only: also the sums of all intervals; see Moments

	ECG bool // Trend only: with strips of 30 s

	// Undivided omits the within-patient sums of squares, when disclosure control forbids them. A
	// variance is then not split into parts, and there is no SDNN of several patients.
	Undivided bool
}

// ErrSpec reports an invalid [Spec].
var ErrSpec = errors.New("not a query that statnet answers")

// rrOnly are defined on intervals: TF has no successive differences of rates.
var rrOnly = []Statistic{RMSSD, PNN50, CV, Arrhythmia, Burden, Profile, Trend, Patients}

// Validate reports every problem of spec at once, each with a value that works.
func (spec Spec) Validate() error {
	var errs []error
	refuse := func(wrong bool, format string, args ...any) {
		if wrong {
			errs = append(errs, fmt.Errorf(format, args...))
		}
	}
	is := func(one ...Statistic) bool { return slices.Contains(one, spec.Statistic) }
	refuse(!is(Statistics()...) && !is(Patients), "statistic %.40q: unknown; try mean", string(spec.Statistic))
	refuse(spec.Signal != RR && spec.Signal != HR, "signal %.40q: must be rr or hr", string(spec.Signal))
	refuse(spec.Signal == HR && is(rrOnly...), "signal hr: %s is defined on rr only", spec.Statistic)
	refuse(is(Quantile) && (spec.QuantilePPM < 1 || spec.QuantilePPM > 999_999), "quantile %d ppm: must lie strictly between 0 and 1, e.g. 0.9", spec.QuantilePPM)
	refuse(!is(Quantile) && spec.QuantilePPM != 0, "quantile %d ppm: only for statistic quantile", spec.QuantilePPM)
	refuse(is(Histogram) && spec.Bins != 0 && (spec.Bins < 2 || spec.Bins > NumBins), "bins %d: must be 2..64, e.g. 16", spec.Bins)
	refuse(!is(Histogram) && spec.Bins != 0, "bins %d: only for statistic histogram", spec.Bins)
	refuse(spec.Rhythm && (spec.Signal != RR || !is(Summary, Arrhythmia, Profile)), "rhythm: only with summary, arrhythmia and profile of rr")
	refuse(spec.Undivided && !spec.Divides(), "undivided: %s has no parts within and between patients", spec.Statistic)
	refuse(spec.All && !spec.OffersAll(), "all: only with variance and stddev of rr")
	refuse(spec.ECG && !is(Trend), "ecg: only with trend")
	refuse(spec.Closed && !is(Profile), "closed: only a profile has cells")
	refuse(is(Profile) != (spec.Cells != 0) || spec.Cells>>NumCells != 0, "cells %#x: a profile opens 1 to %d, no other statistic any", spec.Cells, NumCells)
	if len(errs) > 0 {
		return fmt.Errorf("%w: %w", ErrSpec, errors.Join(errs...))
	}
	return nil
}

// NeedsRhythm reports whether spec needs the rhythm counts, which exist since protocol version 3.
func (spec Spec) NeedsRhythm() bool {
	return spec.Rhythm || slices.Contains([]Statistic{Burden, Profile, Trend, Patients}, spec.Statistic)
}

// OffersAll reports whether spec may also select the sums of all intervals.
func (spec Spec) OffersAll() bool {
	return spec.Signal == RR && slices.Contains([]Statistic{Variance, StdDev}, spec.Statistic)
}

// Divides reports whether spec's statistic has parts within and between patients.
func (spec Spec) Divides() bool {
	return slices.Contains([]Statistic{Variance, StdDev, Summary, Arrhythmia, Series}, spec.Statistic)
}

// maxParams bounds the input of [ParseSpec]. The longest encoding is shorter.
const maxParams = 64

// Params returns the canonical parameters of a valid spec: readable text such as "v1 rr", "v1 rr
// quantile=900000" or "v1 hr bins=16". Each [Spec] has one encoding, so equal values have equal
// bytes and digests.
func (spec Spec) Params() []byte {
	s := "v1 " + string(spec.Signal)
	if spec.QuantilePPM != 0 {
		s += " quantile=" + strconv.FormatUint(uint64(spec.QuantilePPM), 10)
	}
	if spec.Bins != 0 && spec.Bins != NumBins {
		s += " bins=" + strconv.Itoa(spec.Bins)
	}
	if spec.Rhythm {
		s += " rhythm=1"
	}
	if spec.Undivided {
		s += " undivided=1"
	}
	if spec.All {
		s += " all=1"
	}
	if spec.ECG {
		s += " ecg=1"
	}
	if spec.Closed {
		s += " closed=1"
	}
	if spec.Cells != 0 {
		s += " cells=" + strconv.FormatUint(uint64(spec.Cells), 10)
	}
	return []byte(s)
}

// ParseSpec decodes the statistic and parameters of a registered query. It accepts exactly the
// bytes that [Spec.Params] writes for a valid [Spec].
func ParseSpec(statistic string, params []byte) (Spec, error) {
	if len(params) > maxParams {
		return Spec{}, fmt.Errorf("parse query: %d bytes of parameters, at most %d: %w", len(params), maxParams, ErrSpec)
	}
	fields := strings.Split(string(params), " ")
	if len(fields) < 2 || fields[0] != "v1" {
		return Spec{}, fmt.Errorf("parse query: parameters %q do not start with a known version: %w", params, ErrSpec)
	}
	spec := Spec{Statistic: Statistic(statistic), Signal: Signal(fields[1])}
	for _, f := range fields[2:] {
		name, text, _ := strings.Cut(f, "=")
		n, err := strconv.ParseUint(text, 10, 31) // 31 bits: Bins is an int, also on 32-bit machines
		if err != nil {
			return Spec{}, fmt.Errorf("parse query: parameter %q: %w", f, ErrSpec)
		}
		switch name {
		case "quantile":
			spec.QuantilePPM = uint32(n)
		case "bins":
			spec.Bins = int(n)
		case "rhythm":
			spec.Rhythm = n == 1
		case "undivided":
			spec.Undivided = n == 1
		case "all":
			spec.All = n == 1
		case "ecg":
			spec.ECG = n == 1
		case "closed":
			spec.Closed = n == 1
		case "cells":
			spec.Cells = uint32(n)
		default:
			return Spec{}, fmt.Errorf("parse query: parameter %q is unknown: %w", name, ErrSpec)
		}
	}
	if err := spec.Validate(); err != nil {
		return Spec{}, fmt.Errorf("parse query: %w", err)
	}
	// Comparing with the one canonical encoding refuses leading zeros, repeated
	// or reordered fields and written-out defaults in a single place.
	if string(spec.Params()) != string(params) {
		return Spec{}, fmt.Errorf("parse query: parameters %q, canonical is %q: %w", params, spec.Params(), ErrSpec)
	}
	return spec, nil
}
