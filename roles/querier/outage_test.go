package querier

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/roles/querier/explain"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/wire"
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

func TestOnlyAHoldSendsTheDoctorToTheOperator(t *testing.T) {
	w, q := newFakeCluster(t)
	for health, isHold := range map[string]bool{wire.HealthClockJumped: true, wire.HealthOldCopy: true, chain.QuotaUsedUp: false} {
		w.Unhealthy = []node.VerifierHealth{{ID: "v1", Health: health}}
		page := explain.Page(q.unreachableError(t.Context(), planning, errors.New("no quorum")))
		must.ContainsIf(t, page.What, "needs its operator", isHold)
	}
}

func TestARefusalNamesAWrongClockOfThisComputer(t *testing.T) {
	level.SkipIfQuick(t)
	const ten = 10 * time.Minute
	for _, tt := range []struct {
		name  string
		leads []time.Duration // over v1, v2, …; the others do not answer
		want  string
	}{
		{"ahead", []time.Duration{ten, ten, ten, ten}, "10 min ahead of"},
		{"behind", []time.Duration{-ten, -ten, -ten}, "10 min behind"},
		{"one verifier hides it", []time.Duration{ten, 0, ten}, "10 min ahead of"},
		{"right", []time.Duration{time.Minute, time.Minute, time.Minute}, ""},
		{"one verifier is wrong", []time.Duration{0, ten, 0}, ""},
		{"too few answer", []time.Duration{0, ten}, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			_, q := newFakeCluster(t)
			q.Cluster = &config.Cluster{Ledger: config.DefaultQuorum(4), Verifiers: []config.Verifier{{ID: "v1"}, {ID: "v2"}, {ID: "v3"}, {ID: "v4"}}}
			q.VerifierTime = func(_ context.Context, id string) (time.Time, error) {
				i := slices.IndexFunc(q.Cluster.Verifiers, func(v config.Verifier) bool { return v.ID == id })
				if i >= len(tt.leads) {
					return time.Time{}, errors.New("offline")
				}
				return q.Now().Add(-tt.leads[i]), nil
			}
			err := q.refusalError(registering, &fsm.Refusal{Code: fsm.Late, Text: "QUERY: not_after has passed"})
			q.nameOutage(t.Context(), nil, err)
			must.Equal(t, codeOf(err), cli.Unavailable)
			for _, text := range []string{textOf(err), explain.Page(err).Cause} {
				must.ContainsIf(t, text, "this computer's clock is "+tt.want, tt.want != "")
			}
			must.ContainsIf(t, explain.Page(err).Next, "set them automatically", tt.want != "")
		})
	}
}
