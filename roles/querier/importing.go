package querier

import (
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/report"
)

// declinedImporting excludes a gateway that has yet to read, or to commit to, its history.
const declinedImporting = record.ExcludedDeclined + record.Code(record.DeclinedImporting)

// awaitImport is the next step after a query that failed because of an import.
const awaitImport = "statnet status shows how far the import is; repeat the query when it is complete"

func isImporting(e record.Excluded) bool { return e.Code == declinedImporting }

// anyImporting reports whether a gateway declined the query because of its import.
func anyImporting(query *fsm.Query) bool { return slices.ContainsFunc(query.Excluded(), isImporting) }

// importWarnings names the gateways that are missing from a result because of their import, in
// this query or in the attempt that it retries.
func importWarnings(query *fsm.Query, notAsked []report.Excluded) (warnings []string) {
	var all []report.Excluded
	for _, e := range query.Excluded() {
		all = append(all, report.Excluded{ID: trimRole(e.Path), Reason: e.Code.String()})
	}
	for _, e := range append(all, notAsked...) {
		if e.Reason == declinedImporting.String() {
			warnings = append(warnings, e.ID+" is still importing its history, so its patients are missing from this result")
		}
	}
	return warnings
}
