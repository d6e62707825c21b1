package fsm

import (
	"fmt"
	"slices"
	"strings"

	"statnet/chain/record"
)

// NotAsked is a gateway that holds patients of a query but is not asked. These patients are missing
// from the result, and the querier must be told.
type NotAsked struct {
	Path   string
	Reason string // "suspended" or "removed"
}

// NotAsked returns the gateways with patients of q that were suspended or removed when q was
// registered. Patients that a POLICY has moved to another gateway do not count as missing.
func (q *Query) NotAsked() []NotAsked {
	if q.settings == nil {
		return nil
	}
	return q.settings.notAsked(q.Patients)
}

func (cfg *settings) notAsked(patients []record.Pseudonym) []NotAsked {
	out := []NotAsked{}
	for _, path := range sortedKeys(cfg.patients) {
		if _, bad := cfg.suspended[path]; bad && len(intersect(cfg.patients[path], patients)) > 0 {
			out = append(out, NotAsked{path, "suspended"})
		}
	}
	for _, g := range cfg.cluster.Gateways {
		if g.Removed && len(intersect(pseudonyms(cfg.cluster.Name, g.Patients), cfg.orphans(patients))) > 0 {
			out = append(out, NotAsked{record.RoleGateway + "/" + g.ID, "removed"})
		}
	}
	return out
}

// orphans returns the patients that no gateway of the roster holds.
func (cfg *settings) orphans(patients []record.Pseudonym) []record.Pseudonym {
	for _, held := range cfg.patients {
		patients = subtract(patients, held)
	}
	return patients
}

// subtract returns the members of a that are not in b; both are sorted.
func subtract(a, b []record.Pseudonym) []record.Pseudonym {
	return slices.DeleteFunc(slices.Clone(a), func(p record.Pseudonym) bool { return contains(b, p) })
}

// noGatewayError returns the refusal for a query that no gateway could answer.
func (cfg *settings) noGatewayError(patients []record.Pseudonym) error {
	var why []string
	for _, g := range cfg.notAsked(patients) {
		why = append(why, fmt.Sprintf("%s is %s", g.Path, g.Reason))
	}
	if len(why) == 0 {
		return refuseByPolicy("P3", "no gateway holds a patient of the cohort")
	}
	return refuseByPolicy("P3", "no gateway answers for these patients: %s", strings.Join(why, ", "))
}
