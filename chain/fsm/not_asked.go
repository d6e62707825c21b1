package fsm

import (
	"fmt"
	"slices"
	"strings"

	"statnet/chain/record"
)

// NotAsked is a gateway that held patients of a query but is not asked. Their time there is missing
// from the result, and the querier must be told.
type NotAsked struct {
	Path   string
	Reason string // "suspended" or "removed"
}

// NotAsked returns the gateways with stays of q that were suspended or removed when q was registered.
func (q *Query) NotAsked() []NotAsked { return q.settings().notAsked(q.Record, q.Patients) }

func (cfg *settings) notAsked(q *record.Query, patients []record.Pseudonym) []NotAsked {
	out := []NotAsked{}
	for _, path := range cfg.gatewaysOf(q, patients...) {
		if _, member := cfg.homeServer[path]; !member {
			out = append(out, NotAsked{path, "removed"})
		} else if !cfg.answers(path) {
			out = append(out, NotAsked{path, "suspended"})
		}
	}
	return out
}

// SuppressedGateways returns the gateways that are not asked because the query suppresses all their stays.
func (q *Query) SuppressedGateways() []string {
	if len(q.Record.Without) == 0 {
		return nil
	}
	cfg := q.settings()
	return slices.DeleteFunc(cfg.gatewaysOf(q.Record, q.Patients...), func(path string) bool { return !cfg.answers(path) || slices.Contains(q.Asked, path) })
}

// noGatewayError returns the refusal for a query that no gateway could answer.
func (cfg *settings) noGatewayError(q *record.Query, patients []record.Pseudonym) error {
	var why []string
	for _, g := range cfg.notAsked(q, patients) {
		why = append(why, fmt.Sprintf("%s is %s", g.Path, g.Reason))
	}
	if len(why) == 0 {
		return refuseByPolicy("P3", "no gateway holds a patient of the cohort")
	}
	return refuseByPolicy("P3", "no gateway answers for these patients: %s", strings.Join(why, ", "))
}
