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
	Course     Statistic = "course"     // trend of named patients, by epoch, RR only; see PatientCourse
)

// Statistics lists every statistic in the order of the documentation.
func Statistics() []Statistic {
	return []Statistic{Count, Sum, Mean, Variance, StdDev, RMSSD, PNN50, CV, Min, Max, Median, Quantile,
		Histogram, Summary, Arrhythmia, Burden, Profile, Series, Course}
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

// Question is the statistic of a query with its signal and parameters. The cohort and the window
// are not part of it. The zero value is invalid.
type Question struct {
	Statistic   Statistic
	Signal      Signal
	QuantilePPM uint32 // Quantile only: 1..999,999 parts per million
	Bins        int    // Histogram only: 2..64 output bins, 0 = 64

	// Rhythm also selects burden, pauses, fast and slow time, with Summary and
	// Arrhythmia of RR; with Profile, the irregular time of each open cell.
	Rhythm bool
	Cells  uint32 // Profile only: the cells to open; bit 0 is the earliest
	Closed bool   // Profile only: some cells are closed, so no total of the window is released

	ECG bool // Course only: with strips of 30 s

	// Undivided omits the within-patient sums of squares, when disclosure control forbids them. A
	// variance is then not split into parts, and there is no SDNN of several patients.
	Undivided bool
}

// ErrQuestion reports an invalid [Question].
var ErrQuestion = errors.New("not a question that statnet answers")

// rrOnly are defined on intervals: TF has no successive differences of rates.
var rrOnly = []Statistic{RMSSD, PNN50, CV, Arrhythmia, Burden, Profile, Course}

// Validate reports every problem of q at once, each with a value that works.
func (q Question) Validate() error {
	var errs []error
	refuse := func(wrong bool, format string, args ...any) {
		if wrong {
			errs = append(errs, fmt.Errorf(format, args...))
		}
	}
	is := func(one ...Statistic) bool { return slices.Contains(one, q.Statistic) }
	refuse(!is(Statistics()...), "statistic %.40q: unknown; try mean", string(q.Statistic))
	refuse(q.Signal != RR && q.Signal != HR, "signal %.40q: must be rr or hr", string(q.Signal))
	refuse(q.Signal == HR && is(rrOnly...), "signal hr: %s is defined on rr only", q.Statistic)
	refuse(is(Quantile) && (q.QuantilePPM < 1 || q.QuantilePPM > 999_999), "quantile %d ppm: must lie strictly between 0 and 1, e.g. 0.9", q.QuantilePPM)
	refuse(!is(Quantile) && q.QuantilePPM != 0, "quantile %d ppm: only for statistic quantile", q.QuantilePPM)
	refuse(is(Histogram) && q.Bins != 0 && (q.Bins < 2 || q.Bins > NumBins), "bins %d: must be 2..64, e.g. 16", q.Bins)
	refuse(!is(Histogram) && q.Bins != 0, "bins %d: only for statistic histogram", q.Bins)
	refuse(q.Rhythm && (q.Signal != RR || !is(Summary, Arrhythmia, Profile)), "rhythm: only with summary, arrhythmia and profile of rr")
	refuse(q.Undivided && !q.Divides(), "undivided: %s has no parts within and between patients", q.Statistic)
	refuse(q.ECG && !is(Course), "ecg: only with course")
	refuse(q.Closed && !is(Profile), "closed: only a profile has cells")
	refuse(is(Profile) != (q.Cells != 0) || q.Cells>>NumCells != 0, "cells %#x: a profile opens 1 to %d, no other statistic any", q.Cells, NumCells)
	if len(errs) > 0 {
		return fmt.Errorf("%w: %w", ErrQuestion, errors.Join(errs...))
	}
	return nil
}

// NeedsRhythm reports whether q needs the rhythm counts, which exist since protocol version 3.
func (q Question) NeedsRhythm() bool {
	return q.Rhythm || slices.Contains([]Statistic{Burden, Profile, Course}, q.Statistic)
}

// Divides reports whether q's statistic has parts within and between patients.
func (q Question) Divides() bool {
	return slices.Contains([]Statistic{Variance, StdDev, Summary, Arrhythmia, Series}, q.Statistic)
}

// maxParams bounds the input of [ParseQuestion]. The longest encoding is shorter.
const maxParams = 64

// Params returns the canonical parameters of a valid q: readable text such as "v1 rr", "v1 rr
// quantile=900000" or "v1 hr bins=16". Each [Question] has one encoding, so equal values have equal
// bytes and digests.
func (q Question) Params() []byte {
	s := "v1 " + string(q.Signal)
	if q.QuantilePPM != 0 {
		s += " quantile=" + strconv.FormatUint(uint64(q.QuantilePPM), 10)
	}
	if q.Bins != 0 && q.Bins != NumBins {
		s += " bins=" + strconv.Itoa(q.Bins)
	}
	if q.Rhythm {
		s += " rhythm=1"
	}
	if q.Undivided {
		s += " undivided=1"
	}
	if q.ECG {
		s += " ecg=1"
	}
	if q.Closed {
		s += " closed=1"
	}
	if q.Cells != 0 {
		s += " cells=" + strconv.FormatUint(uint64(q.Cells), 10)
	}
	return []byte(s)
}

// ParseQuestion decodes the statistic and parameters of a registered query. It accepts exactly the
// bytes that [Question.Params] writes for a valid [Question].
func ParseQuestion(statistic string, params []byte) (Question, error) {
	if len(params) > maxParams {
		return Question{}, fmt.Errorf("parse question: %d bytes of parameters, at most %d: %w", len(params), maxParams, ErrQuestion)
	}
	fields := strings.Split(string(params), " ")
	if len(fields) < 2 || fields[0] != "v1" {
		return Question{}, fmt.Errorf("parse question: parameters %q do not start with a known version: %w", params, ErrQuestion)
	}
	q := Question{Statistic: Statistic(statistic), Signal: Signal(fields[1])}
	for _, f := range fields[2:] {
		name, text, _ := strings.Cut(f, "=")
		n, err := strconv.ParseUint(text, 10, 31) // 31 bits: Bins is an int, also on 32-bit machines
		if err != nil {
			return Question{}, fmt.Errorf("parse question: parameter %q: %w", f, ErrQuestion)
		}
		switch name {
		case "quantile":
			q.QuantilePPM = uint32(n)
		case "bins":
			q.Bins = int(n)
		case "rhythm":
			q.Rhythm = n == 1
		case "undivided":
			q.Undivided = n == 1
		case "ecg":
			q.ECG = n == 1
		case "closed":
			q.Closed = n == 1
		case "cells":
			q.Cells = uint32(n)
		default:
			return Question{}, fmt.Errorf("parse question: parameter %q is unknown: %w", name, ErrQuestion)
		}
	}
	if err := q.Validate(); err != nil {
		return Question{}, fmt.Errorf("parse question: %w", err)
	}
	// Comparing with the one canonical encoding refuses leading zeros, repeated
	// or reordered fields and written-out defaults in a single place.
	if string(q.Params()) != string(params) {
		return Question{}, fmt.Errorf("parse question: parameters %q, canonical is %q: %w", params, q.Params(), ErrQuestion)
	}
	return q, nil
}
