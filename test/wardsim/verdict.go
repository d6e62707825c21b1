package wardsim

import (
	"slices"
	"time"

	"statnet/config"
	"statnet/roles/node/health"
)

// Judge adds to c the operator's verdict on a ward whose ledger has the given patients, by gateway id.
func Judge(c *health.Cluster, admitted map[string][]string, reported []health.Patch, now time.Time) *health.Cluster {
	roster := &config.Cluster{Operators: []config.Operator{{ID: "op-1"}}}
	for id, patients := range admitted {
		roster.Gateways = append(roster.Gateways, config.Gateway{ID: id, Patients: patients})
	}
	c.Judge(health.LastKnownRoster(roster, operator), &health.Patches{Patches: slices.Clone(reported)}, now)
	c.Patients.IsCurrent = true
	return c
}
