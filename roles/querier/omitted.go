package querier

import (
	"fmt"
	"slices"
	"strings"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/querier/report"
	"statnet/stat"
)

// omissionWarnings returns warnings about patients whom a gateway omitted from its answer although
// it had committed to their recordings in the window. No proof states which patients must be
// included, so such an answer is valid, but about fewer patients. A commitment also hides whether
// it contains a heartbeat, and a gateway must omit a patient who has none. The warning therefore
// names both explanations.
//
// The answer itself declares its omissions, and verifiers compare them with the commitments. Before
// [fsm.Stays] it only counts the patients, and also those whose chains it has reset.
func omissionWarnings(q *fsm.Query, id func(record.Pseudonym) string) (warnings []string) {
	for _, path := range q.Asked {
		answer := q.Answers[path]
		if answer == nil || !answer.Stands() {
			continue
		}
		a := answer.Record
		var names, replaced []string
		for _, o := range a.Omissions {
			if o.Cause == record.CauseNoBeats && slices.Contains(a.AllPatients(), o.Patient) {
				replaced = append(replaced, id(o.Patient))
			} else if o.Cause == record.CauseNoBeats {
				names = append(names, id(o.Patient))
			}
		}
		if len(replaced) > 0 {
			warnings = append(warnings, fmt.Sprintf("%s has replaced the earlier recordings of %s by a file, and the result has only that file", trimRole(path), report.ListNames(unique(replaced))))
		}
		omitted := len(unique(names))
		if a.Omitted > 0 {
			for _, x := range q.SegmentsAt(path) {
				if !slices.Contains(a.AllPatients(), x.Patient) {
					names = append(names, id(x.Patient))
				}
			}
			omitted = int(a.Omitted)
		}
		warnings = append(warnings, describeOmissions(trimRole(path), len(a.Anew), omitted, unique(names)...)...)
	}
	return warnings
}

// absentPatientWarnings names the patients whom a query names and its result does not include, although it
// lacks nothing of them. In a cohort it is normal that some wear no patch, and in a series that some
// hours are empty.
func absentPatientWarnings(q *fsm.Query, c coverage, id func(record.Pseudonym) string) (warnings []string) {
	if q.Record.Statistic == string(stat.Series) {
		return nil
	}
	included := map[record.Pseudonym]bool{}
	for _, p := range q.IncludedPatients() {
		included[p] = true
	}
	var idle, away []string
	for _, p := range q.Record.Pseudonyms {
		if t, admitted := c[p]; !admitted {
			away = append(away, id(p))
		} else if !included[p] && len(t.missing) == 0 {
			idle = append(idle, id(p))
		}
	}
	return slices.Concat(
		sayOf(idle, "has no heartbeats in this window and is not in the result", "have no heartbeats in this window and are not in the result"),
		sayOf(away, "was not admitted in this window and is not in the result", "were not admitted in this window and are not in the result"))
}

// sayOf returns a sentence about one patient or several, or none.
func sayOf(ids []string, one, several string) []string {
	switch len(ids) {
	case 0:
		return nil
	case 1:
		return []string{ids[0] + " " + one}
	}
	return []string{report.ListNames(unique(ids)) + " " + several}
}

// maxCandidates is the largest number of candidates that a warning lists.
const maxCandidates = 6

// listOmitted returns, in parentheses, the names of n omitted patients. If ids has more than n,
// because some wore no patch, it lists them as candidates, or returns "" if they are too many.
func listOmitted(n int, ids []string) string {
	switch {
	case len(ids) == 0 || n < len(ids) && len(ids) > maxCandidates:
		return ""
	case n < len(ids):
		return " (among " + strings.Join(ids, ", ") + ")"
	}
	return " (" + strings.Join(ids, ", ") + ")"
}

func describeOmissions(gateway string, anew, omitted int, missing ...string) (warnings []string) {
	if anew > 0 {
		warnings = append(warnings, fmt.Sprintf("%s reset the commitment chains of %d of its patients, after a lost disk or a change of gateway or source: their earlier recordings are missing", gateway, anew))
	}
	if omitted > 0 {
		warnings = append(warnings, fmt.Sprintf("%s omitted %d of its patients%s, although it recorded them in this window: they had no usable heartbeats, their patch was removed, or the gateway has lost or withholds their data", gateway, omitted, listOmitted(omitted, missing)))
	}
	return warnings
}
