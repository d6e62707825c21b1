package querier

import (
	"cmp"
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
func omissionWarnings(q *fsm.Query, names patientNames) (warnings []string) {
	for _, path := range q.AcceptedGateways() {
		a, missing := q.Answers[path].Record, names.of(missingPatients(q, path))
		warnings = append(warnings, describeOmissions(trimRole(path), len(a.Anew), int(a.Omitted), missing...)...)
		if a.Omitted == 0 && len(q.Record.Pseudonyms) > 0 { // in a cohort it is normal that some wear no patch
			for _, patient := range missing {
				warnings = append(warnings, fmt.Sprintf("%s has no heartbeats on %s in this window and is not in the result", patient, trimRole(path)))
			}
		}
	}
	return warnings
}

// patientNames maps the hashes by which the ledger knows patients to their ids in the policy.
type patientNames map[record.Pseudonym]string

// patientNames returns the names of the admitted patients.
func (q *Querier) patientNames() patientNames {
	names := patientNames{}
	q.Ledger.View(func(s *fsm.State) {
		for _, g := range s.Cluster().Gateways {
			for _, id := range g.Patients {
				names[record.PseudonymOf(q.Cluster.Name, id)] = id
			}
		}
	})
	return names
}

// of returns the sorted names of patients.
func (n patientNames) of(patients []record.Pseudonym) (out []string) {
	for _, p := range patients {
		out = append(out, cmp.Or(n[p], "a patient who was discharged since"))
	}
	slices.Sort(out)
	return out
}

// missingPatients returns the patients of an accepted gateway whom the query includes and its
// answer does not list.
func missingPatients(q *fsm.Query, gateway string) (out []record.Pseudonym) {
	in := q.Answers[gateway].Record.AllPatients()
	for _, x := range q.SegmentsAt(gateway) {
		if !slices.Contains(in, x.Patient) {
			out = append(out, x.Patient)
		}
	}
	return slices.Compact(out)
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
		warnings = append(warnings, fmt.Sprintf("%s omitted %d of its patients%s, although it recorded them in this window: they had no usable heartbeats, or the gateway has lost or withholds their data", gateway, omitted, listOmitted(omitted, missing)))
	}
	return warnings
}
