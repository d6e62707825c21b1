package querier

import (
	"context"
	"slices"

	"statnet/config"
	"statnet/roles/node/health"
	"statnet/stat"
	"statnet/wire"
)

// findRedated returns whether a study's gateway may have given a patient's file another date. Her patch's report says so. If there
// is none, or one from during the import, only a live patch shows that the gateway is no study's.
func (q *Querier) findRedated(ctx context.Context) func(*stat.PatientTrend) bool {
	if q.Patches == nil || !q.beganAsResearch && !slices.ContainsFunc(q.Cluster.Policy, config.Rule.IsResearch) {
		return func(*stat.PatientTrend) bool { return false }
	}
	reports, detail := q.Patches(ctx), q.serverDetails(ctx)
	return func(c *stat.PatientTrend) bool {
		i := slices.IndexFunc(reports, func(p health.Patch) bool { return p.Patient == c.Patient && p.Gateway == c.Gateway })
		isUnknown := i < 0 || reports[i].Kind() == health.Running
		return i >= 0 && reports[i].Redated || isUnknown && c.Missing == "" && detail[wire.LivePrefix+c.Gateway] == ""
	}
}
