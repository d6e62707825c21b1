package health

import "statnet/roles/node"

// rootNotes returns the warning about a root certificate that expires soon.
func (c *Cluster) rootNotes() []string {
	if c.RootExpires.IsZero() {
		return nil
	}
	end := node.RootEnd{At: c.RootExpires}
	return []string{"WARNING: all nodes will stop, because " + end.Cause() + ".", "next for the cluster: " + end.Remedy()}
}
