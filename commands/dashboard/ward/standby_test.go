package ward

import (
	"fmt"
	"testing"
	"time"

	"statnet/roles/node/health"
	"statnet/test/must"
)

func TestWardDoesNotBlameAGatewayForItsServer(t *testing.T) {
	var p wardPage
	p.addGateway(health.Node{Path: "gateway/gw-2", Role: "gateway", Health: "unknown: s2 is unreachable"}, nil, nil, time.Time{})
	must.Contains(t, fmt.Sprint(p.Needs), "because server s2 does not answer")
	must.Contains(t, fmt.Sprint(p.Needs), "ask the operator to start that server")
}
