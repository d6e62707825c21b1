package notify

import (
	"testing"
	"time"

	"statnet/roles/node/health"
	"statnet/test/must"
)

func TestUnprotectedRecordingsAreAProblemUnlessTheirDepositIsUnderWay(t *testing.T) {
	for _, isPending := range []bool{false, true} {
		c := &health.Cluster{Unprotected: []health.Unprotected{{Gateway: "gw-1", IsPending: isPending}}}
		_, isProblem := problemsIn(c, time.Time{})[noCopy+" gw-1"]
		must.Equal(t, isProblem, !isPending)
	}
}
