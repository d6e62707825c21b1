package file

import (
	"fmt"
	"slices"
	"strings"

	"statnet/ecg/table"
	"statnet/ecg/wfdb"
)

// checked is a candidate reading of a table with its verdict.
type checked struct {
	table.Candidate
	verdict
}

// checker checks one reading of a table.
type checker func(table.Candidate, depth) (verdict, error)

// chooseReading accepts one of a table's candidate readings, or returns a *table.Ambiguity. Only the
// candidates with the strongest basis can be accepted. The warnings are in the result's facts.
func chooseReading(s *table.Survey, o Options, check checker) (checked, error) {
	first := checked{Candidate: s.Candidates[0]}
	var err error
	// A guess may fail on a row that another content explains: a negative sample is no interval.
	if first.verdict, err = check(first.Candidate, whole); err != nil && first.Basis != table.Guessed {
		return first, err
	}
	leader, rivals, doubtful := checkRivals(s.Candidates, o, first, err != nil, check)
	if err == nil && first.fits() {
		return acceptConfirmed(s, first, rivals, doubtful)
	}
	if len(rivals) > 0 && rivals[0].Basis >= first.Basis {
		return replace(s, o, first, leader, rivals[1:], check)
	}
	best, refusal := acceptUnconfirmed(s, o, first, rivals)
	switch {
	case err != nil && (refusal == nil || first.fits() || first.short || first.Options.Content == table.ECG):
		return first, err
	case first.Basis != table.Guessed || len(doubtful) == 0 || o.Final:
		return best, refusal
	case refusal != nil:
		return replace(s, o, first, checked{doubtful[0], verdict{partial: true}}, nil, check)
	case first.weight == weak: // neither fits better
		return best, s.Ambiguity(describeTie(first.Candidate, doubtful[0]), slices.Insert(doubtful, 0, first.Candidate)...)
	}
	return best, nil
}

func describeTie(a, b table.Candidate) string {
	return fmt.Sprintf("two readings fit: %s, or %s", a.Meaning, b.Meaning)
}

// maxRivals bounds the other readings that are checked once one fits.
const maxRivals = 16

// checkRivals returns the other candidates that pass the check, and those with only a weak problem. If the
// first one has an unreadable row, no other column of the same content may hide that error. leader is
// the first reading that passes, which may be the first candidate.
//
// Each rival is checked in full until two readings tie, because its last row may still decide which reading
// is accepted. No later one can undo a tie, so a glance decides whether it is offered.
func checkRivals(all []table.Candidate, o Options, first checked, unreadable bool, check checker) (leader checked, rivals, doubtful []table.Candidate) {
	found, d := !unreadable && first.fits(), settled
	if found {
		leader = first
	}
	for i, c := range all[1:] {
		same := c.Options.Content == first.Options.Content
		// The table's own warnings name the other declared columns.
		if unreadable && same || found && (c.Basis < first.Basis || same && (i >= maxRivals || c.Labelled && !conflict(first.Candidate, c))) {
			continue
		}
		besideIntervals := found && !same && c.Options.Column == first.Options.Column
		switch v, err := check(c, d); {
		case err != nil:
		case v.wide && besideIntervals && !o.Final: // a run of long intervals looks like a wide complex
		case v.fits():
			if !found {
				leader = checked{c, v}
			} else if ties(leader.Candidate, c) {
				d = glance
			}
			rivals, found = append(rivals, c), true
		case v.weight == weak:
			doubtful = append(doubtful, c)
		}
	}
	return leader, rivals, doubtful
}

// ties reports whether a rival that fits keeps a reading from being accepted without the user's decision.
func ties(best, rival table.Candidate) bool {
	return rival.Basis >= best.Basis && conflict(best, rival)
}

// replace reads best in place of the first choice, once it has been checked on the whole file. An ECG is
// checked again in any case, because the check of a rival caches no samples.
func replace(s *table.Survey, o Options, first, best checked, rivals []table.Candidate, check checker) (_ checked, err error) {
	if first.cache != nil {
		*first.cache = sampleCache{} // callers still refer to it, and two caches would exceed MaxCache
	}
	if best.partial || best.Options.Content == table.ECG {
		if best.verdict, err = check(best.Candidate, whole); err != nil {
			return best, err
		}
	}
	if first.Options.Column != best.Options.Column && !first.fits() {
		best.warn("column %s is read, and not column %s: %s", best.Options.Column, first.Options.Column, first.problem)
	}
	if !best.fits() {
		return acceptUnconfirmed(s, o, best, rivals)
	}
	if first.weight == weak {
		return acceptConfirmed(s, best, rivals, []table.Candidate{first.Candidate})
	}
	return acceptConfirmed(s, best, rivals, nil)
}

// conflict reports two readings that cannot both describe one heart. Two leads of an ECG can.
func conflict(a, b table.Candidate) bool {
	x, y := a.Options, b.Options
	if x.Column != y.Column && x.Content == y.Content {
		return x.Content != table.ECG && !a.Labelled
	}
	return x != y
}

// acceptConfirmed accepts a reading that fits, unless a conflicting one fits as well. A guess is in doubt
// if another reading of its column nearly fits.
func acceptConfirmed(s *table.Survey, best checked, rivals, doubtful []table.Candidate) (checked, error) {
	guessed := best.Basis == table.Guessed && !best.Confirmed
	if i := slices.IndexFunc(doubtful, func(c table.Candidate) bool { return c.Options.Column == best.Options.Column }); i >= 0 && guessed {
		best.facts.AddDoubt("nothing declares what these numbers are, and they may as well be " + doubtful[i].Meaning)
	}
	rivals = slices.DeleteFunc(rivals, func(c table.Candidate) bool { return c.Basis < best.Basis })
	if i := slices.IndexFunc(rivals, func(c table.Candidate) bool { return ties(best.Candidate, c) }); i >= 0 {
		reason := describeTie(best.Candidate, rivals[i])
		if best.Basis != table.ByUser {
			return best, s.Ambiguity(reason, slices.Insert(rivals, 0, best.Candidate)...)
		}
		best.warn("%s; the first is read", reason)
	} else if len(rivals) > 0 && !best.Labelled {
		best.warn("column %s is read, but the same kind of data is also in column %s", best.Options.Column, columnsOf(rivals))
	}
	return best, best.question(s)
}

// question returns the ambiguity that the table itself raised when it was read to its end.
func (c *checked) question(s *table.Survey) error {
	if c.facts.Question == "" {
		return nil
	}
	return s.Ambiguity(c.facts.Question, c.Candidate)
}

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
	if c.wide && c.Basis == table.Guessed {
		c.facts.AddDoubt(widePeaks)
	}
	if c.unusual != "" && c.fits() && c.Basis == table.Guessed && !c.facts.Timed && c.Options.Content == table.RR {
		c.facts.AddDoubt("nothing declares these numbers as RR intervals, and " + c.unusual + "; they may be those of another sensor")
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

// confirmSignal checks the chosen signal of a record. Without QRS complexes it gives way to a
// signal that has some and is declared no less, unless the user named it. Otherwise it is read with a
// doubt if it [bears] that. holter is true if the format holds nothing but ECG.
func (r *Recording) confirmSignal(holter bool) error {
	o, chosen := r.o, r.describeSignal(r.Signal)
	named := o.Column != "" || o.Signal != 0 || o.Forced && r.Signal == 0
	labelled := r.ECG.Signals[r.Signal].IsLead()
	basis := table.Guessed
	if named || o.Content != "" || o.Unit != "" {
		basis = table.ByUser
	} else if holter || labelled {
		basis = table.ByFile
	}
	v, err := r.findQRS(r.Signal)
	if v.wide && basis == table.Guessed {
		r.AddDoubt(widePeaks)
	}
	if err != nil || v.fits() || v.short {
		r.checkAmplitude(v.heightUV)
		return err
	}
	rival, found := r.signalWithQRS()
	switch {
	case found && !named && (r.ECG.Signals[rival].IsLead() || !labelled):
		r.Warnings = append(r.Warnings, fmt.Sprintf("%s is read, and not %s: %s", r.describeSignal(rival), chosen, v.problem))
		r.Signal = rival
		r.overruleHeader()
		if v, err = r.findQRS(rival); err != nil {
			return err
		}
		if v.wide && basis == table.Guessed {
			r.AddDoubt(widePeaks)
		}
		r.checkAmplitude(v.heightUV)
		return r.checkSignal()
	case v.weight > bears(basis, o.Final):
		return r.signalAmbiguity(fmt.Sprintf("record %s: %s is not labelled as an ECG, and %s", r.Name, chosen, v.problem))
	}
	r.AddDoubt(v.doubt("an ECG in " + chosen))
	if found {
		r.Warnings = append(r.Warnings, r.describeSignal(rival)+" does contain QRS complexes")
	}
	return nil
}

// signalWithQRS returns the first other signal that can be an ECG and passes the check.
func (r *Recording) signalWithQRS() (signal int, found bool) {
	for _, i := range r.PossibleLeads() {
		if i != r.Signal && r.hasQRS(i) {
			return i, true
		}
	}
	return 0, false
}

// PossibleLeads lists the signals of an ECG that are labelled as a lead, and then those without a known label.
func (r *Recording) PossibleLeads() []int {
	unlabelled := func(s wfdb.Signal) bool { return !s.IsLead() && !s.IsOther() }
	return slices.Concat(r.usableSignals(wfdb.Signal.IsLead), r.usableSignals(unlabelled))
}

func (r *Recording) hasQRS(signal int) bool {
	v, err := r.findQRS(signal)
	return err == nil && v.fits()
}

func (r *Recording) describeSignal(signal int) string {
	return fmt.Sprintf("signal %d (%s)", signal, wfdb.Printable(r.ECG.Signals[signal].Name))
}
