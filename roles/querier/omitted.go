package querier

import (
	"fmt"
	"slices"
	"strings"

	"statnet/chain/fsm"
	"statnet/chain/record"
)

// omissionWarnings warns of patients whose gateway committed to recordings of theirs in the
// window and answered without them. No check refuses that, as no
// proof says who had to be there; the answer is right, about fewer patients. A
// commitment hides whether there is a heartbeat in it, and without one the gateway
// must leave the patient out: so the warning names both.
//
// An answer says so itself, and verifiers compare it with what they keep.
func omissionWarnings(q *fsm.Query) (warnings []string) {
	for _, path := range q.AcceptedGateways() {
		a, missing := q.Answers[path].Record, missingPatients(q, path)
		warnings = append(warnings, describeOmissions(trimRole(path), len(a.Anew), int(a.Omitted), missing...)...)
		if a.Omitted == 0 && len(missing) > 0 && len(q.Record.Pseudonyms) > 0 { // in a cohort some wear no patch
			warnings = append(warnings, fmt.Sprintf("%s has no heartbeats in this window of %d of the patients asked for%s", trimRole(path), len(missing), listPseudonyms(len(missing), missing)))
		}
	}
	return warnings
}

// missingPatients are the patients of an accepted answer's gateway whom the question wants in it and who
// are not. Every ANSWER names those who are.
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

// maxNamed is how many patients a warning lists who may not be meant.
const maxNamed = 6

// listPseudonyms lists n patients by pseudonym, or those among whom they are if these are few: others may
// have had no patch.
func listPseudonyms(n int, among []record.Pseudonym) string {
	var ids []string
	for _, p := range among {
		ids = append(ids, fmt.Sprintf("%x", p))
	}
	switch {
	case len(ids) == 0 || n < len(ids) && len(ids) > maxNamed:
		return ""
	case n < len(ids):
		return " (among " + strings.Join(ids, " ") + ")"
	}
	return " (" + strings.Join(ids, " ") + ")"
}

func describeOmissions(gateway string, anew, omitted int, missing ...record.Pseudonym) (warnings []string) {
	if anew > 0 {
		warnings = append(warnings, fmt.Sprintf("%s began anew with %d of its patients, after a lost disk or a change of gateway or source: what was recorded of them before is missing", gateway, anew))
	}
	if omitted > 0 {
		warnings = append(warnings, fmt.Sprintf("%s left out %d of its patients%s, whom it recorded in this window: they had no usable heartbeats, it cannot read them any more, or it withholds them", gateway, omitted, listPseudonyms(omitted, missing)))
	}
	return warnings
}
