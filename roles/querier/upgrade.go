package querier

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/internal/cli"
	"statnet/internal/node"
)

// olderBuilds returns the ids of the nodes that do not know this build's ledger protocol version.
func (q *Querier) olderBuilds(ctx context.Context) []string {
	if q.OlderBuilds == nil || ctx.Err() != nil {
		return nil
	}
	return q.OlderBuilds(ctx)
}

// describeTooOld returns a text that names the nodes that need an update.
func describeTooOld(ids []string) string {
	return fmt.Sprintf("too old for protocol version %d: %s", fsm.Version, node.ListIDs(ids))
}

// upgradeWarnings returns a warning that names the nodes that need an update, or none.
func (q *Querier) upgradeWarnings(ctx context.Context) []string {
	ids := q.olderBuilds(ctx)
	if len(ids) == 0 {
		return nil
	}
	return []string{describeTooOld(ids) + "; they take no part in queries until they are updated"}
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
	e, ok := errors.AsType[*cli.Error](err)
	if !ok || e.Code != cli.Unavailable && !errors.Is(err, errNoResult) {
		return
	}
	ids := q.olderBuilds(ctx)
	if strings.HasPrefix(e.Cause, chain.Updating) { // a verifier has already named some of them
		named := strings.FieldsFunc(e.Cause, func(r rune) bool { return r == ' ' || r == ',' })
		ids = slices.DeleteFunc(ids, func(id string) bool { return slices.Contains(named, id) })
		e.Next = "statnet status names the machines to update; queries resume once every verifier is updated"
	}
	if len(ids) == 0 {
		return
	}
	e.Cause += "; " + describeTooOld(ids)
	if plain, ok := errors.AsType[*PlainError](err); ok && plain.Text != "" {
		plain.Text += ". Not updated yet: " + node.ListIDs(ids)
	}
}
