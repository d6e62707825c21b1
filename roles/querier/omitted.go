package querier

import (
	"fmt"
	"slices"
	"strings"

	"statnet/chain/fsm"
	"statnet/chain/record"
)

// omissionWarnings returns warnings about patients whom a gateway omitted from its answer although
// it had committed to their recordings in the window. No proof states which patients must be
// included, so such an answer is valid, but about fewer patients. A commitment also hides whether
// it contains a heartbeat, and a gateway must omit a patient who has none. The warning therefore
// names both explanations.
//
// The answer itself declares the number of omitted patients, and verifiers compare it with the
// commitments.
func omissionWarnings(q *fsm.Query) (warnings []string) {
	for _, path := range q.AcceptedGateways() {
		a, missing := q.Answers[path].Record, missingPatients(q, path)
		warnings = append(warnings, describeOmissions(trimRole(path), len(a.Anew), int(a.Omitted), missing...)...)
		if a.Omitted == 0 && len(missing) > 0 && len(q.Record.Pseudonyms) > 0 { // in a cohort it is normal that some wear no patch
			warnings = append(warnings, fmt.Sprintf("%s has no heartbeats in this window of %d of the patients asked for%s", trimRole(path), len(missing), listPseudonyms(len(missing), missing)))
		}
	}
	return warnings
}

// missingPatients returns the patients of an accepted gateway whom the query includes and its
// answer does not list.
func missingPatients(q *fsm.Query, gateway string) (out []record.Pseudonym) {
	held, _ := q.Held(gateway)
	in := q.Answers[gateway].Record.AllPatients()
	for _, p := range held {
		if slices.Contains(q.Patients, p) && !slices.Contains(in, p) && len(q.Record.Spans(p)) > 0 {
			out = append(out, p)
		}
	}
	return out
}

// maxCandidates is the largest number of candidates that a warning lists.
const maxCandidates = 6

// listPseudonyms returns, in parentheses, the pseudonyms of n omitted patients. If among has more
// than n, because some wore no patch, it lists them as candidates, or returns "" if they are too
// many.
func listPseudonyms(n int, among []record.Pseudonym) string {
	var ids []string
	for _, p := range among {
		ids = append(ids, fmt.Sprintf("%x", p))
	}
	switch {
	case len(ids) == 0 || n < len(ids) && len(ids) > maxCandidates:
		return ""
	case n < len(ids):
		return " (among " + strings.Join(ids, " ") + ")"
	}
	return " (" + strings.Join(ids, " ") + ")"
}

func describeOmissions(gateway string, anew, omitted int, missing ...record.Pseudonym) (warnings []string) {
	if anew > 0 {
		warnings = append(warnings, fmt.Sprintf("%s reset the commitment chains of %d of its patients, after a lost disk or a change of gateway or source: their earlier recordings are missing", gateway, anew))
	}
	if omitted > 0 {
		warnings = append(warnings, fmt.Sprintf("%s omitted %d of its patients%s, although it recorded them in this window: they had no usable heartbeats, or the gateway has lost or withholds their data", gateway, omitted, listPseudonyms(omitted, missing)))
	}
	return warnings
}
