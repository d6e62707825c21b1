package file

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"statnet/ecg/table"
)

// checked is a candidate reading of a table with its verdict.
type checked struct {
	table.Candidate
	verdict
}

// checker checks one reading of a table.
type checker func(table.Candidate, depth) (verdict, error)

// chooseReading accepts one of a table's candidate readings, or returns an *table.Ambiguity. Only the
// candidates with the strongest basis can be accepted. The warnings are in the result's facts.
func chooseReading(s *table.Survey, o table.Options, check checker) (checked, error) {
	first := checked{Candidate: s.Candidates[0]}
	var err error
	// A guess may fail on a row that another content explains: a negative sample is no interval.
	if first.verdict, err = check(first.Candidate, whole); err != nil && first.Basis != table.Guessed {
		return first, err
	}
	rivals := fittingRivals(s.Candidates, first, err != nil, check)
	best := first
	if err != nil || !first.fits() {
		if len(rivals) == 0 || rivals[0].Basis < first.Basis {
			if err != nil && (first.fits() || first.short || first.Options.Content == table.ECG) {
				return first, err
			}
			return acceptUnconfirmed(s, o, first, rivals)
		}
		if best, err = replace(first, rivals[0], check); err != nil {
			return best, err
		}
		if rivals = rivals[1:]; !best.fits() {
			return acceptUnconfirmed(s, o, best, rivals)
		}
	}
	return acceptConfirmed(s, best, rivals)
}

// maxRivals bounds the other readings that are checked once one fits.
const maxRivals = 16

// fittingRivals returns the other candidates that pass the check. If the first one has an
// unreadable row, no other column of the same content may hide that error.
func fittingRivals(all []table.Candidate, first checked, unreadable bool, check checker) (rivals []table.Candidate) {
	found := !unreadable && first.fits()
	for i, c := range all[1:] {
		same := c.Options.Content == first.Options.Content
		// The table's own warnings name the other declared columns.
		if unreadable && same || found && (c.Basis < first.Basis || same && (i >= maxRivals || c.Labelled && !conflict(first.Candidate, c))) {
			continue
		}
		if v, err := check(c, settled); err == nil && v.fits() {
			rivals, found = append(rivals, c), true
		}
	}
	return rivals
}

// replace checks a rival on the whole file, to be read in place of the first choice.
func replace(first checked, rival table.Candidate, check checker) (best checked, err error) {
	best.Candidate = rival
	best.verdict, err = check(rival, whole)
	if first.Options.Column != rival.Options.Column && !first.fits() {
		best.warn("column %s is read, and not column %s: %s", rival.Options.Column, first.Options.Column, first.problem)
	}
	return best, err
}

// conflict reports two readings that cannot both describe one heart. Two leads of an ECG can.
func conflict(a, b table.Candidate) bool {
	x, y := a.Options, b.Options
	if x.Column != y.Column && x.Content == y.Content {
		return x.Content != table.ECG && !a.Labelled
	}
	return x != y
}

// acceptConfirmed accepts a reading that fits, unless a conflicting one fits as well.
func acceptConfirmed(s *table.Survey, best checked, rivals []table.Candidate) (checked, error) {
	rivals = slices.DeleteFunc(rivals, func(c table.Candidate) bool { return c.Basis < best.Basis })
	if i := slices.IndexFunc(rivals, func(c table.Candidate) bool { return conflict(best.Candidate, c) }); i >= 0 {
		reason := fmt.Sprintf("two readings fit: %s, or %s", best.Meaning, rivals[i].Meaning)
		if best.Basis != table.ByUser {
			return best, s.Ambiguity(reason, slices.Insert(rivals, 0, best.Candidate)...)
		}
		best.warn("%s; the first is read", reason)
	} else if len(rivals) > 0 && !best.Labelled {
		best.warn("column %s is read, but the same kind of data is also in column %s", best.Options.Column, columnsOf(rivals))
	}
	return best, best.question(s)
}

// acceptUnconfirmed handles a reading that fails the check. The user's declaration stands. So does
// the file's, unless the numbers refute it. A lone flat line needs only a sampling rate, because it
// cannot be another signal that is mistaken for an ECG. A lone signal that may have wide complexes is read with a warning.
func acceptUnconfirmed(s *table.Survey, o table.Options, c checked, rivals []table.Candidate) (checked, error) {
	if c.broad && c.problem == noQRS && len(rivals) == 0 && (len(s.Columns) == 1 || len(s.Columns) == 2 && c.Confirmed) && c.Basis == table.Guessed {
		c.warn("nothing declares these numbers as an ECG, and their peaks are wide; they may be a pulse wave or movement")
		return c, c.question(s)
	}
	declared := c.Basis == table.ByUser || c.Basis == table.ByFile && !c.refuted || c.flat && o.RateHz > 0 && len(s.Columns) == 1
	if !declared || c.outOfRange && (o.Content == "" || o.Unit == "") {
		reason := fmt.Sprintf("it could be read as %s, but %s", c.Meaning, c.problem)
		d := s.Ambiguity(reason, append(rivals, c.Candidate)...)
		if c.Options.Content != table.ECG && !c.outOfRange { // the ECG without a rate is likelier than the reading that failed
			slices.SortStableFunc(d.Readings, func(a, b table.Reading) int { return cmp.Compare(rank(a, c), rank(b, c)) })
		}
		return c, d
	}
	if !c.short {
		c.warn("%s", c.warning(c.Meaning))
	}
	if len(rivals) > 0 {
		c.warn("another reading passes the check: %s", rivals[0].Meaning)
	}
	return c, c.question(s)
}

// rank sorts the reading that failed behind all others.
func rank(r table.Reading, failed checked) int {
	if r == failed.Reading {
		return 1
	}
	return 0
}

// question returns the ambiguity that the table itself raised when it was read to its end.
func (c *checked) question(s *table.Survey) error {
	if c.facts.Question == "" {
		return nil
	}
	return s.Ambiguity(c.facts.Question, c.Candidate)
}

var errDecimalComma = errors.New("its numbers seem to have a decimal comma, and commas separate its cells too; save it with semicolons or with decimal points")

// splitsNumbers reports whether the reading has only a part of each number. Surplus cells alone prove
// that only if the check fails and the user has declared nothing.
func (c *checked) splitsNumbers() bool {
	return c.facts.Commas == table.SplitNumbers || c.facts.Commas == table.SurplusCells && !c.fits() && !c.short && c.Basis != table.ByUser
}

// addCautions warns of what is suspect about an accepted reading, but also occurs in true recordings.
func (c *checked) addCautions() {
	if c.facts.Commas == table.SurplusCells {
		c.warn("rows have cells without a heading; if the numbers have a decimal comma, only a part of each is read")
	}
	if c.tail != "" {
		c.warn("the last %s are constant, as if the recorder had lost the signal or padded the file", c.tail)
	}
	if c.unusual != "" && c.Basis == table.Guessed && !c.facts.Timed && c.Options.Content == table.RR {
		c.warn("nothing declares these numbers as RR intervals, and %s; they may be those of another sensor", c.unusual)
	}
}

func (c *checked) warn(format string, args ...any) {
	c.facts.Warnings = append(slices.Clip(c.facts.Warnings), fmt.Sprintf(format, args...))
}

func columnsOf(candidates []table.Candidate) string {
	var columns []string
	for _, c := range candidates {
		columns = append(columns, c.Options.Column)
	}
	return strings.Join(columns, ", ")
}
