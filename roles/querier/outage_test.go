package querier

import (
	"fmt"
	"testing"

	"statnet/chain"
	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/roles/querier/explain"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

func TestMissingAnswersAreExplainedByAnOutage(t *testing.T) {
	level.SkipIfQuick(t)
	full := []node.VerifierHealth{{ID: "v1", Health: chain.QuotaUsedUp}, {ID: "v2", Health: chain.QuotaUsedUp}}
	for name, tt := range map[string]struct {
		down                 []string
		unhealthy            []node.VerifierHealth
		cause, page, warning string
	}{
		"the home server":   {[]string{"s2"}, nil, "gateways get their queries from server s2", "no contact with server s2", "server s2 is unreachable"},
		"another server":    {[]string{"s1"}, nil, "no gateway answered", "No gateway", "[]"},
		"a quorum has room": {nil, full[:1], "no gateway answered", "No gateway", "[]"},
		"it has no room":    {nil, full, "the blob_quota of v1, v2 is used up", "storage for queries is full", "blob_quota of v1, v2"},
	} {
		t.Run(name, func(t *testing.T) {
			w, q := newFakeCluster(t)
			w.Down, w.Unhealthy = tt.down, tt.unhealthy
			w.OnQuery = func(id record.Hash) {
				w.Change(func(l *fsmtest.Ledger) {
					w.ends(id, record.OutcomeNoAnswers, record.Hash{}, declined(record.DeclinedNoData, "gateway/gw-1", "gateway/gw-3")(l, id))
				})
			}
			_, err := q.Run(t.Context(), lastHour(q))
			checkError(t, err, cli.Unavailable, "cause: "+tt.cause)
			must.Contains(t, explain.Page(err).What, tt.page)
			must.Contains(t, fmt.Sprint(q.outageWarnings(t.Context(), []string{"gw-2"})), tt.warning)
		})
	}
}
