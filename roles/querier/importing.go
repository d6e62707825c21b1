package querier

import (
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/querier/report"
)

// importWarnings names the gateways that are missing from a result because they are not ready, in
// this query or in the attempt that it retries.
func importWarnings(query *fsm.Query, notAsked []report.Excluded) (warnings []string) {
	var all []report.Excluded
	for _, e := range query.Excluded() {
		all = append(all, report.Excluded{ID: trimRole(e.Path), Reason: e.Code.String()})
	}
	for _, e := range append(all, notAsked...) {
		if e.Reason == record.DeclinedImporting.Exclusion().String() {
			warnings = append(warnings, e.ID+" is still importing its history, proving it or waiting for the trusted setup, so its patients are missing from this result")
		}
	}
	return warnings
}
