package notify

import (
	"testing"

	"statnet/test/must"
)

func (h *home) stopServer() {
	h.noReports = true
	h.health["server/s1"] = "unreachable"
	h.health["gateway/gw-1"] = "unknown: s1 is unreachable"
}

func TestAMoveToTheStandbyNamesOnlyTheServer(t *testing.T) {
	h := newHome(t, outageAfter)
	h.runUntil("7:59")
	h.stopServer()
	h.runUntil("8:01")
	h.noReports = false
	delete(h.health, "gateway/gw-1")
	h.runUntil("9:00")
	must.Equal(t, h.notices.got, []string{"08:00 Daily summary. Heartbeats come from 2 straps.", "08:14 There is a fault of server s1. Tell the operator."})
}

func TestAGatewayWithoutAStandbyIsToldWithItsServer(t *testing.T) {
	h := newHome(t, outageAfter)
	h.runUntil("7:55")
	h.stopServer()
	h.runUntil("9:00")
	h.expect("08:00 Daily summary. Heartbeats come from 0 straps.",
		"08:10 A stopped server cuts off gateway gw-1 (server s1), so its residents are not watched. Tell the operator, and check the gateway's power too. There is a fault of server s1.")
	must.Equal(t, h.notices.urgent[len(h.notices.urgent)-1], true)
}
