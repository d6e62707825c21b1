package querier

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/querier/explain"
	"statnet/test/level"
	"statnet/test/must"
)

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
