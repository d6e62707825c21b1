package querier

import (
	"context"
	"testing"
	"time"

	"statnet/chain/disclosure"
	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// replanning is a verifier that plans a different query from the one it was given.
type replanning struct {
	*fakeCluster
	as stat.Spec
}

func (v replanning) Plan(ctx context.Context, query []byte) ([]byte, error) {
	p, err := record.DecodePayload(record.TypeQuery, query)
	if err != nil {
		return nil, err
	}
	p.(*record.Query).Params = v.as.Params()
	if query, err = record.Encode(p); err != nil {
		return nil, err
	}
	return v.fakeCluster.Plan(ctx, query)
}

// TestAPlanChangesNoSpec checks that the planning verifier cannot choose what the querier
// signs. The other verifiers compare the plan only with their own plan of the signed query, so they
// would not notice.
func TestAPlanChangesNoSpec(t *testing.T) {
	for name, tt := range map[string]struct{ asked, planned stat.Spec }{
		"another quantile": {
			stat.Spec{Statistic: stat.Quantile, Signal: stat.RR, QuantilePPM: 990_000},
			stat.Spec{Statistic: stat.Quantile, Signal: stat.RR, QuantilePPM: 500_000}},
		"fewer bins": {
			stat.Spec{Statistic: stat.Histogram, Signal: stat.RR},
			stat.Spec{Statistic: stat.Histogram, Signal: stat.RR, Bins: 2}},
	} {
		t.Run(name, func(t *testing.T) {
			w, q := fakeClusterOf(t, fsmtest.Keyed(t, fsmtest.Options{Statistics: "quantile, histogram"}))
			w.CatchUp(t, q.Ledger)
			end := q.Now().Truncate(time.Hour)
			ask := Request{Spec: tt.asked, From: end.Add(-3 * time.Hour), To: end, Timeout: time.Minute}
			honest, err := q.planQuery(t.Context(), ask, q.anyServer())
			must.OK(t, err)

			q.Verifiers = replanning{w, tt.planned}
			p, err := q.planQuery(t.Context(), ask, q.anyServer())
			if err != nil || string(p.record.Params) == string(honest.record.Params) {
				return
			}
			res, err := w.L.Post("querier/dr-a", p.record)
			if err == nil && disclosure.NewPlanner(w.L.Index).MatchesPlan(w.L.State, w.L.Query(res.Query), nil) {
				t.Errorf("she asks %q and signs %q, which honest verifiers find as planned", honest.record.Params, p.record.Params)
			}
		})
	}
}
