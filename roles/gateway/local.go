package gateway

import (
	"context"

	"statnet/roles/gateway/control"
)

// controlServer has every operation that local commands can ask of a running gateway.
func (g *Gateway) controlServer() *control.Server {
	s := new(control.Server)
	g.handleRecords(s)
	g.handlePatches(s)
	return s
}

// serveControl serves the control socket of a gateway that Open made. A gateway that cannot
// serve it goes on recording.
func (g *Gateway) serveControl(ctx context.Context) error {
	if g.node == nil {
		return nil
	}
	listener, err := control.Listen(g.node.Config.DataDir)
	if err == nil {
		g.node.ReloadChangedPatches() // a command may have found no socket while the store was opened
		err = g.controlServer().Serve(ctx, listener)
	}
	if err != nil {
		g.Config.Log.Warn("local commands cannot reach this gateway: the control socket failed", "err", err)
	}
	return nil
}
