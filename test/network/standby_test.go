package network

import (
	"testing"

	"statnet/stat"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/wire"
)

// TestACopyAtTheStandbyIsEvicted starts a copy of gw-1 that reaches only s2, while the original is off.
func TestACopyAtTheStandbyIsEvicted(t *testing.T) {
	n := long(t, Options{Gateways: 1, Patients: 3, Verifiers: 1})
	credentials, log := n.Opened("gw-1").Credentials, &testkit.Log{}
	startCopy := func() *wire.Link {
		standby, _ := n.Cluster.StandbyOf("s1")
		link, err := wire.DialLink(wire.LinkConfig{Credentials: credentials, Server: standby.ID, Address: standby.Address, Hardware: []byte("copy"), Log: log.Logger()})
		must.OK(t, err)
		testkit.Run(t, link.Run)
		return link
	}
	n.Kill("gw-1")
	copied := startCopy()
	must.OK(t, copied.WaitAttached(testkit.Within(t, testkit.Patience)))

	n.Run("gw-1")
	testkit.Eventually(t, "s2 evicts the copy", func() bool { return log.Count("another machine runs as gateway/gw-1 at its home server s1") > 0 })
	const refusal = "gateway/gw-1 is attached to its home server s1"
	before := log.Count(refusal)
	restarted := startCopy()
	testkit.Eventually(t, "s2 refuses it after a restart", func() bool { return log.Count(refusal) > before })
	must.Equal(t, copied.Attached() || restarted.Attached(), false)
	check(t, n, ask(t, n, n.Request(stat.Mean, stat.RR)), "gw-1")
}
