package file

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"statnet/ecg/table"
)

// weight says how strongly a check speaks against a reading.
type weight int

const (
	slight     weight = iota // a lone signal has wide peaks, or is a flat line at a given rate
	weak                     // true recordings look so, too: spikes recur, or intervals repeat
	strong                   // the numbers behave like another signal
	grave                    // intervals contain QRS complexes
	impossible               // no heart gives these numbers
)

// bears returns the heaviest objection that a reading survives. It is the order of precedence: a flag
// outranks what the format or the file declares, and that outranks a guess. An objection that
// a reading survives becomes a doubt. A final result cannot carry one, so it bears less.
func bears(basis table.Basis, final bool) weight {
	switch {
	case basis == table.ByUser:
		return impossible
	case basis == table.ByFile && final:
		return strong
	case basis == table.ByFile:
		return grave
	case final:
		return slight
	}
	return weak
}

// acceptUnconfirmed handles a reading that fails the check. It is read with a doubt if it [bears] the problem.
func acceptUnconfirmed(s *table.Survey, o Options, c checked, rivals []table.Candidate) (checked, error) {
	broad := c.broad && c.problem == noQRS && c.Basis == table.Guessed
	lone := len(s.Columns) == 1 || len(s.Columns) == 2 && c.Confirmed
	flat := c.flat && o.RateHz > 0 && len(s.Columns) == 1 // no other signal can be mistaken for it
	unrivalled := lone && len(rivals) == 0
	if flat || broad && unrivalled {
		c.weight = slight
	}
	basis := c.Basis
	if c.HasUnit && !o.Final {
		basis = max(basis, table.ByFile)
	}
	unitIsOpen := c.outOfRange && (o.Content == "" || o.Unit == "")
	if c.weight > bears(basis, o.Final) || unitIsOpen {
		return c, c.refusal(s, rivals)
	}
	switch {
	case c.short:
	case broad:
		c.facts.AddDoubt(widePeaks)
	case basis == table.Guessed && !flat:
		c.facts.AddDoubt("nothing declares what these numbers are, and " + c.problem)
	default:
		c.facts.AddDoubt(c.doubt(c.Meaning))
	}
	if len(rivals) > 0 {
		c.warn("another reading passes the check: %s", rivals[0].Meaning)
	}
	return c, c.question(s)
}

// refusal asks the user to choose between a reading that failed and its rivals.
func (c *checked) refusal(s *table.Survey, rivals []table.Candidate) error {
	reasons := strings.Join(append([]string{c.problem}, c.facts.Doubts...), ", and ")
	d := s.Ambiguity(fmt.Sprintf("it could be read as %s, but %s", c.Meaning, reasons), append(rivals, c.Candidate)...)
	if c.Options.Content != table.ECG && !c.outOfRange { // the ECG without a rate is likelier than the reading that failed
		slices.SortStableFunc(d.Readings, func(a, b table.Reading) int { return cmp.Compare(rank(a, *c), rank(b, *c)) })
	}
	return d
}

// rank sorts the reading that failed behind all others.
func rank(r table.Reading, failed checked) int {
	if r == failed.Reading {
		return 1
	}
	return 0
}
