package gateway

import (
	"context"

	"statnet/roles/gateway/control"
)

// controlServer returns a server with every operation that local commands can request.
func (g *Gateway) controlServer() *control.Server {
	s := new(control.Server)
	g.handleRecords(s)
	g.handlePatches(s)
	g.handleSnapshots(s)
	return s
}

// serveControl serves the control socket of a gateway created by [Open]. A failure is only
// logged, so that recording continues.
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
