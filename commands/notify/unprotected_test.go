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

func TestAMachineWithoutAHeldFileCausesANotice(t *testing.T) {
	c := &health.Cluster{Nodes: []health.Node{{Path: "gateway/gw-1", Role: "gateway", Health: "ok", Detail: map[string]string{"attached_to": "s1"}}},
		Machines: &health.Machines{Unprotected: []health.UnprotectedMachine{{Machine: "v2", Nodes: []string{"verifier/v2"}}}}}
	_, isProblem := problemsIn(c, time.Time{})[noKeyCopy+" "]
	must.Equal(t, isProblem, true)
}
