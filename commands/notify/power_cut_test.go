package notify

import (
	"testing"

	"statnet/roles/node/clock"
)

func TestAGatewayThatRefusesItsClockIsReportedOnceWithBothTimes(t *testing.T) {
	h := newHome(t, outageAfter)
	h.runUntil("5:00")
	h.silent["patch-1"], h.silent["patch-7"] = at("5:00"), at("5:00")
	conflict := clock.Conflict{Gateway: at("2:00"), Server: at("5:00")}
	h.health["gateway/gw-1"] = conflict.Health()
	h.runUntil("5:20")
	h.expect("05:15 Gateway gw-1 (" + conflict.String() + ") records nothing, so its residents are not watched. One of the two clocks is wrong.")
	h.health["gateway/gw-1"] = clock.Conflict{Gateway: at("2:20"), Server: at("5:20")}.Health()
	h.restart()
	h.runUntil("6:00")
	h.expect()
}
