package network

import (
	"testing"
	"time"

	"statnet/stat"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/wire"
)

// TestACopyAtTheStandbyIsEvicted starts a copy of gw-1 that reaches only s2, while the original is off.
func TestACopyAtTheStandbyIsEvicted(t *testing.T) {
	n := long(t, Options{Gateways: 1, Patients: 3, Verifiers: 1})
	credentials, log := n.Opened("gw-1").Credentials, &testkit.Log{}
	n.Kill("gw-1")
	standby, _ := n.Cluster.StandbyOf("s1")
	copied, err := wire.DialLink(wire.LinkConfig{Credentials: credentials, Server: standby.ID, Address: standby.Address, Hardware: []byte("copy"), Log: log.Logger(), MaxBackoff: time.Second})
	must.OK(t, err)
	testkit.Run(t, copied.Run)
	must.OK(t, copied.WaitAttached(testkit.Within(t, testkit.Patience)))

	n.Run("gw-1")
	testkit.Eventually(t, "s2 evicts the copy", func() bool { return log.Count("gateway/gw-1 is also attached to its home server s1") > 0 })
	const refusal = "gateway/gw-1 is attached to its home server s1"
	before := log.Count(refusal)
	testkit.Eventually(t, "s2 refuses it from then on", func() bool { return log.Count(refusal) > before })
	must.Equal(t, copied.Attached(), false)
	check(t, n, ask(t, n, n.Request(stat.Mean, stat.RR)), "gw-1")
}
