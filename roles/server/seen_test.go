package server

import (
	"testing"

	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/wire"
)

func TestAServerTellsAGatewayThatHasLeftFromOneThatNeverCame(t *testing.T) {
	w := newServerUnderTest(t, fsmtest.Options{Gateways: 1})
	w.ID = w.Cluster.Gateways[0].Server
	report := func(attached ...string) string {
		detail := map[string]string{}
		w.describeAbsent(attached, detail)
		return detail[wire.CommitsPrefix+"gw-1"]
	}
	must.Equal(t, report(), wire.GatewayUnseen)
	w.tasksFor("gw-1", nil)
	must.Equal(t, report("gw-1"), "")
	must.Equal(t, report(), wire.GatewayLeft)
}
