package server

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/wire"
)

// homes are the other servers, with the gateways attached to each. One that is not listed hangs.
type homes struct {
	Servers
	attached map[string][]string
}

func (h homes) Status(ctx context.Context, id string) (wire.NodeStatus, error) {
	if attached, isUp := h.attached[id]; isUp {
		return wire.NodeStatus{Attached: attached}, nil
	}
	<-ctx.Done()
	return wire.NodeStatus{}, ctx.Err()
}

// TestAStandbyYieldsToTheHomeServer has gw-1, gw-2 and gw-3 attached to s2, which is the home of gw-2.
func TestAStandbyYieldsToTheHomeServer(t *testing.T) {
	for name, tt := range map[string]struct {
		attached map[string][]string
		want     []string // refused, and evicted
	}{
		"the homes hang":                 {nil, nil},
		"the homes lack them":            {map[string][]string{"s1": {}, "s3": {}}, nil},
		"one is attached at home":        {map[string][]string{"s1": {"gw-1"}}, []string{"gw-1"}},
		"a server claims other gateways": {map[string][]string{"s1": {"gw-2", "gw-3"}, "s2": {"gw-2"}}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			w := newServerUnderTest(t, fsmtest.Options{})
			w.Servers = homes{attached: tt.attached}
			synctest.Test(t, func(t *testing.T) {
				var refused []string
				for _, gateway := range w.Attached() {
					if w.admitGateway(t.Context(), gateway) != nil {
						refused = append(refused, gateway)
					}
				}
				must.Equal(t, refused, tt.want)
				must.OK(t, w.watchGuests(testkit.Within(t, 15*time.Second)))
				must.Equal(t, w.evicted, tt.want)
			})
		})
	}
}
