package querier

import (
	"context"
	"errors"
	"slices"
	"strings"

	"statnet/roles/node"
	"statnet/roles/querier/failure"
)

// olderBuilds returns the ids of the nodes that are too old to take part in a query.
func (q *Querier) olderBuilds(ctx context.Context) []string {
	if q.OlderBuilds == nil || ctx.Err() != nil {
		return nil
	}
	return q.OlderBuilds(ctx)
}

// upgradeWarnings returns a warning that names the nodes that need an update, or none.
func (q *Querier) upgradeWarnings(ctx context.Context) []string {
	ids := q.olderBuilds(ctx)
	if len(ids) == 0 {
		return nil
	}
	return []string{node.DescribeTooOld(ids) + "; they take no part in queries until they are updated"}
}

// nameOlderBuilds adds the nodes that need an update to a partial result, or to the error of a
// query that lacked a node. The ledger records such nodes only as missing.
func (q *Querier) nameOlderBuilds(ctx context.Context, a *Result, err error) {
	if err == nil {
		if a.Partial() {
			for _, warning := range q.upgradeWarnings(ctx) {
				q.Log.Warn(warning) // for scripts that keep only standard error
				a.Report.Warnings = append(a.Report.Warnings, warning)
			}
		}
		return
	}
	e, ok := errors.AsType[*failure.Error](err)
	lackedNodes := failure.ClassOf(err) == failure.Unavailable || errors.Is(err, failure.ErrNoResult)
	if !ok || !lackedNodes {
		return
	}
	e.TooOld = q.olderBuilds(ctx)
	if updating, ok := e.Kind.(failure.Updating); ok { // a verifier has already named some of them
		named := strings.FieldsFunc(updating.Notice, func(r rune) bool { return r == ' ' || r == ',' })
		e.TooOld = slices.DeleteFunc(e.TooOld, func(id string) bool { return slices.Contains(named, id) })
	}
}
