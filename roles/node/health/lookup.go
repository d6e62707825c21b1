package health

import (
	"context"

	"statnet/roles/node"
)

// lookupFault is the detail of an unreachable node whose host name this machine cannot resolve.
const lookupFault = "lookup"

// markUnresolved looks up the names of the unreachable nodes. The error of a call would not do, because
// behind a silent name server it is only a timeout.
func (c *Cluster) markUnresolved(ctx context.Context, self *node.Node) {
	var paths []string
	for _, n := range c.Nodes {
		if n.IsUnreachable() {
			paths = append(paths, n.Path)
		}
	}
	failed := self.Unresolved(ctx, paths)
	for i, n := range c.Nodes {
		delete(n.Detail, lookupFault) // a remedy quotes it, so no node may supply it
		if err := failed[n.Path]; err != nil {
			c.Nodes[i].Detail = map[string]string{lookupFault: err.Error()}
		}
	}
}
