package fsm

import (
	"statnet/chain/record"
	"statnet/config"
)

// These functions are exported for known-answer tests.
var (
	Canonical = isFieldElement
	Labelled  = labelledHash
	Be64      = be64
)

// Allowed checks a query against the policy of cluster.yaml alone, without a ledger.
func Allowed(cluster *config.Cluster, querier string, q *record.Query) (Plan, error) {
	return newSettings(cluster, nil).authorise(querier, q, nil)
}

// AtLeaf returns the query registered at a leaf index, or nil.
func (s *State) AtLeaf(leaf uint64) *Query {
	for _, q := range s.d.Queries {
		if q.Leaf == leaf {
			return q
		}
	}
	return nil
}

// Packed counts the packed trends and their shapes.
func (s *State) Packed() (trends, shapes int) { return len(s.d.Packed), len(s.d.Shapes) }
