package fsm

import (
	"fmt"
	"slices"
	"strings"

	"statnet/chain/record"
)

// NotAsked is a gateway that is not asked although patients of the cohort are its
// own: they are missing from the answer, and its reader must hear so.
type NotAsked struct {
	Path   string
	Reason string // "suspended" or "removed"
}

// NotAsked lists the gateways that were suspended or removed when the question was
// registered, by path. Patients whom a POLICY has given to another gateway are
// missing from nothing.
func (q *Query) NotAsked() []NotAsked {
	if q.rules == nil {
		return nil
	}
	return q.rules.notAsked(q.Patients)
}

func (r *rules) notAsked(patients []record.Pseudonym) []NotAsked {
	out := []NotAsked{}
	for _, path := range sortedKeys(r.patients) {
		if _, bad := r.suspended[path]; bad && len(common(r.patients[path], patients)) > 0 {
			out = append(out, NotAsked{path, "suspended"})
		}
	}
	for _, g := range r.cluster.Gateways {
		if g.Removed && len(common(pseudonyms(r.cluster.Name, g.Patients), r.orphans(patients))) > 0 {
			out = append(out, NotAsked{record.RoleGateway + "/" + g.ID, "removed"})
		}
	}
	return out
}

// orphans are the patients whom no gateway of the roster holds.
func (r *rules) orphans(patients []record.Pseudonym) []record.Pseudonym {
	for _, held := range r.patients {
		patients = without(patients, held)
	}
	return patients
}

// without lists the members of a that are not in b; both are sorted.
func without(a, b []record.Pseudonym) []record.Pseudonym {
	return slices.DeleteFunc(slices.Clone(a), func(p record.Pseudonym) bool { return contains(b, p) })
}

// nobodyHolds refuses a question that no gateway could answer.
func (r *rules) nobodyHolds(patients []record.Pseudonym) error {
	var why []string
	for _, g := range r.notAsked(patients) {
		why = append(why, fmt.Sprintf("%s is %s", g.Path, g.Reason))
	}
	if len(why) == 0 {
		return policy("P3", "no gateway holds a patient of the cohort")
	}
	return policy("P3", "no gateway answers for these patients: %s", strings.Join(why, ", "))
}
