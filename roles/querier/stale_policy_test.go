package querier

import (
	"context"
	"testing"

	"statnet/internal/cli"
	"statnet/test/queriertest"
)

// lateFollower stands for verifiers whose leaves reach the querier only after it has asked for
// their checkpoints, as when a command plans its query before its follower has connected.
type lateFollower struct {
	*fakeCluster
	follow func()
}

func (v lateFollower) Checkpoints(ctx context.Context) [][]byte {
	v.follow()
	return v.fakeCluster.Checkpoints(ctx)
}

// TestAStalePolicyRefusesNoQuery plans a query with a ledger copy that lacks the newest policy.
func TestAStalePolicyRefusesNoQuery(t *testing.T) {
	for _, granted := range []bool{true, false} {
		w, q := newFakeCluster(t)
		want := cli.Refused
		if granted {
			w.Change(queriertest.AllowNaming)
			want = cli.OK
		}
		q.Verifiers = lateFollower{w, func() { w.CatchUp(t, q.Ledger) }}
		ask := lastHour(q)
		ask.Cohort, ask.Patients = "", []string{"p-0002"}
		if _, err := q.planQuery(t.Context(), ask, q.anyServer()); codeOf(err) != want {
			t.Errorf("granted %t: got error %v, want exit code %d", granted, err, want)
		}
	}
}
